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
    void optionalFieldsAreNullAndListedAfterARollback() throws Exception {
        Consumer consumer = dataset.open(builder -> builder.require(Item.class).hashIndex("rank", "Item", "rank"));
        run("rollback", "1");
        consumer.refresh();
        consumer.refresh();
        assertEquals(List.of("Item.Size.cm", "Item.daily_quota", "Item.rank", "Item.size"),
                consumer.state().unfilledFields());
        assertEquals(List.of("Item.daily_quota", "Item.rank"), consumer.status().toMap().get("unfilledFields"));
        contains("hollowcast_dataset_unfilled_fields", Metrics.text(consumer));
        assertEquals(new Item(1, null), consumer.state().table(Item.class).get(1));
        assertEquals(List.of(), warnings);
        consumer.pin(2);
        assertEquals(List.of(), consumer.status().unfilledFields());
    }

    @Test
    void aFieldIsUnfilledWhileTheSchemaLacksIt() {
        Consumer consumer = dataset.open(builder -> builder.require(Item.class).pinned(1));
        assertEquals(List.of("Item.dailyQuota"), consumer.status().unfilledFields());
        assertEquals(new Item(1, null), consumer.state().table(Item.class).get(1));
        assertEquals(List.of(), warnings);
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

        publish("{\"id\": 1, \"daily_quota\": 500, \"DailyQuota\": 7}", "--allow-missing=*");
        State state = dataset.open().state();
        rejects("dailyQuota matches several fields of Item, [daily_quota, DailyQuota]", () -> state.table(Item.class));
        assertEquals(new Exact(500L), state.table("Item", Exact.class).get(1));
    }

    @Test
    void aGroupInAClassIsRefused() throws Exception {
        record Box(int width) { }
        record Row(Optional<Box> box) { }

        publishRows("box :group { width @1 :Int32; }", Stream.of("{'id':1,'box':{'width':2}}"), "--new-type");
        rejects("Row.box is a group in Row", () -> dataset.open().state().table(Row.class));
    }

    @Test
    void fieldsThatAreRequiredByNameMustBePopulated() throws Exception {
        Consumer flat = dataset.open(builder -> builder.require("Item", Map.of("rank", "Int64?")));
        Consumer nested = dataset.open(builder -> builder.require("Item", Map.of("size.cm", "Int64")));
        run("rollback", "1");
        contains("does not populate Item.rank", assertThrows(HollowcastException.class, flat::refresh));
        contains("does not populate Item.size.cm", assertThrows(HollowcastException.class, nested::refresh));
    }

    @Test
    void anotherKeyIsRefused() throws Exception {
        Consumer consumer = dataset.open(builder -> builder.require("Item", Map.of("rank", "Int64")));
        publish("{\"id\": 2, \"rank\": 1}", "--drop-type=Item", "--key=rank");
        contains("from (id) to (rank)", assertThrows(HollowcastException.class, consumer::refresh));
        contains("key Item id\n", consumer.state().keyLines());
    }
}
