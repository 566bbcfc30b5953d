package hollowcast;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.logging.Logger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A program is told of the fields that it names and its version does not fill. */
class UnfilledTest extends Fixture {
    private final Logger logger = Logger.getLogger("hollowcast");

    record Item(long id, Long dailyQuota) { }

    /** Version 1 has only the key, and version 2 all fields. */
    @BeforeEach
    void grow() throws Exception {
        publish("{\"id\": 1}", "--key=id");
        publish("{\"id\": 1, \"daily_quota\": 500, \"rank\": 2, \"size\": {\"cm\": 3}}", "--new-column");
        logger.setFilter(entry -> !warnings.add(entry.getMessage()));
    }

    @AfterEach
    void stopListening() {
        logger.setFilter(null);
    }

    private void publish(String record, String... options) throws Exception {
        Files.writeString(folder.resolve("in.jsonl"), record);
        run("publish", Stream.concat(Stream.of("Item=in.jsonl"),
                Stream.of(options)).toArray(String[]::new));
    }

    @Test
    void eachNamedFieldIsLoggedOnceAfterARollback() throws Exception {
        Consumer consumer = dataset.open(builder -> builder.require(Item.class).hashIndex("rank", "Item", "rank"));
        run("rollback", "1");
        consumer.refresh();
        consumer.refresh();
        assertEquals(List.of("Item.Size.cm", "Item.daily_quota", "Item.rank", "Item.size"),
                consumer.state().unfilledFields());
        assertEquals(List.of("Item.daily_quota", "Item.rank"), consumer.status().toMap().get("unfilledFields"));
        contains("hollowcast_dataset_unfilled_fields", Metrics.text(consumer));
        assertEquals(2, warnings.size(), warnings::toString);
        contains("version 3 no longer writes Item.rank", warnings);
        consumer.pin(2);
        assertEquals(List.of(), consumer.status().unfilledFields());
    }

    @Test
    void aFieldIsUnfilledWhileTheSchemaLacksIt() {
        Consumer consumer = dataset.open(builder -> builder.require(Item.class).pinned(1));
        assertEquals(List.of("Item.dailyQuota"), consumer.status().unfilledFields());
        assertEquals(1, warnings.size(), warnings::toString);
        consumer.unpin();
        assertEquals(List.of(), consumer.status().unfilledFields());
        consumer.pin(1);
        assertEquals(List.of("Item.daily_quota"), consumer.status().unfilledFields());
    }

    @Test
    void generatedCodeNamesItsFieldsUnlessTheyWereUnfilled() throws Exception {
        run("rollback", "1");
        Consumer consumer = dataset.open(builder -> builder.accept(Expectation.of("""
                table Item Item id
                struct Item
                field daily_quota Int64 optional
                field rank Int64 optional - - - unfilled
                """)));
        assertEquals(List.of("Item.daily_quota"), consumer.status().unfilledFields());
        consumer.state().table("Item").get(1).get(Field.of("rank"), Long.class);
        assertEquals(List.of("Item.daily_quota", "Item.rank"), consumer.status().unfilledFields());
    }

    @Test
    void aNameThatMatchesSeveralFieldsIsRefused() throws Exception {
        record Exact(Long daily_quota) { }

        publish("{\"id\": 1, \"daily_quota\": 500, \"DailyQuota\": 7}", "--allow-missing");
        State state = dataset.open().state();
        rejects("dailyQuota matches several fields of Item, [daily_quota, DailyQuota]", () -> state.table(Item.class));
        assertEquals(new Exact(500L), state.table("Item", Exact.class).get(1));
    }

    @Test
    void aGroupInAClassGetsAWarning() throws Exception {
        record Box(int width) { }
        record Row(Optional<Box> box) { }

        publishRows("box :group { width @1 :Int32; }", Stream.of("{'id':1,'box':{'width':2}}"), "--new-type");
        assertEquals(new Row(Optional.empty()), dataset.open().state().table(Row.class).get(1));
        contains("a group cannot be read into a class", warnings);
    }

    @Test
    void anotherKeyIsRefused() throws Exception {
        Consumer consumer = dataset.open(builder -> builder.require("Item", Map.of("rank", "Int64")));
        publish("{\"id\": 2, \"rank\": 1}", "--drop-type=Item", "--key=rank");
        contains("from (id) to (rank)", assertThrows(HollowcastException.class, consumer::refresh));
        contains("key Item id\n", consumer.state().keyLines());
    }
}
