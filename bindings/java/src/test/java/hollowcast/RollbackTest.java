package hollowcast;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A class follows a version that lacks some of its fields, or require refuses that version (semantics 38). */
class RollbackTest extends Fixture {
    static final class Item {
        double unitPrice = 9.5;
        boolean isSold = true;
        Integer rank = 0;
        String title = "untitled";
        List<String> tags = new ArrayList<>(List.of("new"));
        Optional<String> colour = Optional.of("white");
        String note;

        List<Object> values() {
            return Arrays.asList(unitPrice, isSold, rank, title, tags, colour.orElse(null), note);
        }
    }

    private static final List<Object> INITIAL = new Item().values();
    private static final String FULL = "{'id':1,'unit_price':19.5,'is_sold':false,'rank':3,'title':'Teapot',"
            + "'tags':['tea'],'colour':'red','note':'old','box':{'width':1,'depth':2}}";
    private static final List<Object> STORED = List.of(19.5, false, 3, "Teapot", List.of("tea"), "red", "old");

    private void publish(String records, String... options) throws Exception {
        run("publish", Stream.concat(Stream.of(file(records)), Stream.of(options)).toArray(String[]::new));
    }

    private void upsert(String records) throws Exception {
        run("publish", "--upsert", file(records), "--allow-missing");
    }

    private String file(String records) throws Exception {
        Files.writeString(folder.resolve("in.jsonl"), records.replace('\'', '"'));
        return "Item=in.jsonl";
    }

    private void grow() throws Exception {
        publish("{'id':1,'box':{'width':1}}", "--key=id");
        publish(FULL);
    }

    private static Item item(Consumer consumer, int id) {
        return consumer.state().table(Item.class).get(id);
    }

    private String refusal(Class<?> type) {
        return assertThrows(HollowcastException.class, () -> dataset.open(builder -> builder.require(type)))
                .getMessage();
    }

    @Test
    void requireRefusesARollbackThatEmptiesAPrimitive() throws Exception {
        record Item(double unitPrice) { }

        grow();
        Consumer consumer = dataset.open(builder -> builder.require(Item.class));
        run("rollback", "1");
        contains("Item.unitPrice cannot be null, but the version does not populate Item.unit_price, so declare it as"
                + " Double", assertThrows(HollowcastException.class, consumer::refresh));
        assertEquals(new Item(19.5), consumer.state().table(Item.class).get(1));
    }

    @Test
    void aNestedPrimitiveCountsAndSoDoesAnInitialZero() throws Exception {
        record Box(int depth) { }
        final class Item {
            Box box;
            long rank;
        }

        grow();
        run("rollback", "1");
        String refusal = refusal(Item.class);
        contains("does not populate Item.Box.depth, so declare it as Integer;", refusal);
        contains("does not populate Item.rank, so declare it as Long, or give it an initial value", refusal);
    }

    @Test
    void requireAcceptsAVersionWithReadableRecords() throws Exception {
        record Size(int cm) { }
        record Item(double price, Size size) { }

        publish("{'id':1,'price':2.5}", "--key=id");
        publish("{'id':1,'price':2.5,'size':{'cm':3}}");
        Consumer consumer = dataset.open(builder -> builder.require(Item.class));
        run("rollback", "1");
        consumer.refresh();
        assertEquals(new Item(2.5, null), consumer.state().table(Item.class).get(1));
        run("unpin", "3");
        upsert("{'id':2}");
        consumer.refresh();
        contains("Item.price", consumer.state().unfilledFields());
        assertEquals(new Item(2.5, null), consumer.state().table(Item.class).get(1));
        publish("{'id':1,'price':null,'size':{'cm':3}}\n{'id':2,'price':null,'size':{'cm':3}}");
        consumer.refresh();
        rejects("Item.price: the value is null", () -> consumer.state().table(Item.class).get(1));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void initialValuesStandInForFieldsThatAreMissingOrUnfilled(boolean isPacked) throws Exception {
        grow();
        Consumer consumer = open(isPacked, builder -> builder.require(Item.class));
        assertEquals(STORED, item(consumer, 1).values());
        consumer.pin(1);
        assertEquals(INITIAL, item(consumer, 1).values());
        consumer.unpin();
        assertEquals(STORED, item(consumer, 1).values());
        // These versions have the same schema.
        run("rollback", "1");
        consumer.refresh();
        assertEquals(INITIAL, item(consumer, 1).values());
        assertNotSame(item(consumer, 1).tags, item(consumer, 1).tags);
        run("unpin", "latest");
        publish(FULL + "\n" + FULL.replace("'id':1", "'id':2").replace("'Teapot'", "null") + "\n{'id':3}");
        consumer.refresh();
        assertNull(item(consumer, 2).title);
        rejects("the value is null", () -> item(consumer, 3));
        upsert("{'id':4}");
        consumer.refresh();
        assertEquals(STORED, item(consumer, 1).values());
        assertEquals(INITIAL, item(consumer, 4).values());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void initialValuesReplaceTheDefaultsOfTheSchema(boolean isPacked) throws Exception {
        String fields = "quota @1 :Int32; limit @2 :Int8 = -3; unit @3 :Text = \"kg\";";
        publishRows("", Stream.of("{'id':1}"), "--packed");
        publishRows(fields, Stream.of("{'id':1,'quota':0,'limit':-3,'unit':'g'}"));
        Consumer consumer = open(isPacked, builder -> builder.require(Row.class));
        assertEquals("0 -3 g", consumer.state().table(Row.class).get(1).toString());
        run("rollback", "1");
        consumer.refresh();
        assertEquals("100 7 lb", consumer.state().table(Row.class).get(1).toString());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void requireTakesNoDefaultOfTheSchemaForAValue(boolean isPacked) throws Exception {
        record Row(int stock) { }

        publishRows("", Stream.of("{'id':1}"), "--packed");
        publishRows("stock @1 :Int32 = 4;", Stream.of("{'id':1,'stock':5}"));
        List<Consumer> consumers = List.of(open(isPacked, builder -> builder.require(Row.class)),
                open(isPacked, builder -> builder.require("Row", Map.of("stock", "Int32"))));
        run("rollback", "1");
        for (Consumer consumer : consumers) {
            contains("does not populate Row.stock", assertThrows(HollowcastException.class, consumer::refresh));
            assertEquals(new Row(5), consumer.state().table(Row.class).get(1));
        }
    }

    static final class Row {
        int quota = 100;
        Long limit = 7L;
        String unit = "lb";

        @Override
        public String toString() {
            return quota + " " + limit + " " + unit;
        }
    }
}
