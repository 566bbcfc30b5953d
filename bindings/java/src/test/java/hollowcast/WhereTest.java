package hollowcast;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.time.Duration;
import java.time.LocalDate;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class WhereTest extends Fixture {
    private static final String FIELDS = """
            stock @1 :Int8; serial @2 :UInt64; unitPrice @3 :Float32; size @4 :Size; title @5 :Text = "untitled";
            exact @6 :Text $H.logical("decimal"); wait @7 :Int64 $H.logical("duration(ms)");
            day @8 :Text $H.logical("date"); tags @9 :List(Text); sold @10 :Bool;
            enum Size { small @0; extraLarge @1; }
            """;
    private static final AtomicInteger BUILT = new AtomicInteger();

    enum Size { SMALL, EXTRA_LARGE }

    record Row(int id, Optional<String> colour) {
        Row {
            BUILT.incrementAndGet();
        }
    }

    private State state(boolean isPacked) throws Exception {
        publishRows(FIELDS, Stream.of(
                "{'id':1,'stock':-128,'serial':0,'unitPrice':0.1,'title':'Aa','exact':'-Infinity','wait':1000,"
                        + "'size':'small','sold':false}",
                "{'id':2,'stock':0,'serial':9223372036854775808,'unitPrice':0.2,'title':'BB','exact':'9.50',"
                        + "'size':'small','wait':0,'sold':false}",
                "{'id':3,'stock':1,'serial':18446744073709551615,'size':'extraLarge','title':'?','exact':'10',"
                        + "'unitPrice':0,'wait':0,'sold':false}",
                "{'id':4,'stock':127,'serial':5,'title':'\ufffd','exact':'NaN','day':'2026-03-04','sold':true,"
                        + "'unitPrice':0,'size':'small','wait':0}",
                "{'id':5,'stock':2,'serial':6,'wait':1500,'unitPrice':0,'size':'small','sold':false}"), "--packed");
        return open(isPacked, builder -> builder).state();
    }

    private static void finds(Records found, Integer... ids) {
        assertEquals(List.of(ids), found.stream().map(record -> record.getInt("id")).sorted().toList());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anyNumberIsABound(boolean isPacked) throws Exception {
        Table rows = state(isPacked).table("Row");
        finds(rows.where("stock", 0, 2), 2, 3);
        finds(rows.where("stock", 2, 0));
        finds(rows.where("stock", -0.5, 1.5), 2, 3);
        finds(rows.where("stock", 0.5f, new BigDecimal("2.01")), 3, 5);
        finds(rows.where("stock", new BigDecimal("1e-999999999"), new BigDecimal("1e999999999")), 3, 4, 5);
        finds(rows.where("stock", Double.NEGATIVE_INFINITY, -127), 1);
        finds(rows.where("stock", Long.MIN_VALUE, Long.MAX_VALUE), 1, 2, 3, 4, 5);
        finds(rows.where("stock", 128, null));
        finds(rows.where("stock", 1.0), 3);
        finds(rows.where("stock", 1.5));
        finds(rows.where("stock", 257));
        finds(rows.where("serial", 6, null), 2, 3, 5);
        finds(rows.where("serial", -1, 6), 1, 4);
        finds(rows.where("serial", -1L), 3);
        finds(rows.where("serial", -1));
        finds(rows.where("serial", Long.MIN_VALUE, BigInteger.TWO.pow(64)), 2, 3);
        finds(rows.where("unitPrice", 0.1), 1);
        finds(rows.where("unit_price", 0.1, 0.2), 1);
        finds(rows.where("unitPrice", -0.0), 3, 4, 5);
        finds(rows.where("exact", 9.5), 2);
        finds(rows.where("exact", new BigDecimal("9.5"), 10), 2);
        finds(rows.where("exact", null, 11), 1, 2, 3);
        finds(rows.where("wait", Duration.ofSeconds(1), Duration.ofMillis(1500)), 1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void valuesHaveTheClassesOfAProgram(boolean isPacked) throws Exception {
        Table rows = state(isPacked).table("Row");
        finds(rows.where("size", Size.EXTRA_LARGE), 3);
        finds(rows.where("size", "extraLarge"), 3);
        finds(rows.where("size", "unknown"));
        finds(rows.where("sold", true), 4);
        finds(rows.where("day", LocalDate.of(2026, 3, 4)), 4);
        // These two have the same hash.
        finds(rows.where("title", "Aa"), 1);
        finds(rows.where("title", "BB"), 2);
        finds(rows.where("title", "\ud800"));
        finds(rows.where("title", "untitled"), 5);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anUnsetTextMatchesItsDefault(boolean isPacked) throws Exception {
        publishRows("""
                unit @1 :Text = "kg"; rate @2 :Text = "1.5" $H.logical("decimal"); box @3 :Box;
                pay :union { free @4 :Void; currency @5 :Text = "EUR"; } struct Box { unit @0 :Text = "cm"; }
                """, Stream.of("{'id':1,'box':{}}", "{'id':2,'unit':'kg','rate':'2','pay':{'currency':'EUR'}}",
                "{'id':3,'unit':'g','rate':'1.5','box':{'unit':'in'}}"), "--packed");
        Table rows = open(isPacked, builder -> builder).state().table("Row");
        finds(rows.where("unit", "g"), 3);
        finds(rows.where("unit", "kg"), 1, 2);
        finds(rows.where("rate", 1.5), 1, 3);
        finds(rows.where("rate", 1, 2), 1, 3);
        finds(rows.where("box.unit", "cm"), 1);
        finds(rows.where("pay.currency", "EUR"), 2);
        Struct unset = rows.get(1);
        assertEquals(List.of(false, true), List.of(unset.isNull("unit"), unset.isNull("pay.currency")));
        assertEquals("kg", unset.toMap().get("unit"));
        assertTrue(Json.of(unset).contains("\"box\":{\"unit\":\"cm\"}"), Json.of(unset));
    }

    @Test
    void mistakesAreExplained() throws Exception {
        State state = state(true);
        Table rows = state.table("Row");
        rejects("Row has no field stok; its fields are [id, stock,", () -> rows.where("stok", 1));
        rejects("Row has no field stok", () -> state.table(Row.class).where("stok", 1, 2));
        rejects("Row.stock is Int8, which cannot be searched for the String 1", () -> rows.where("stock", "1"));
        rejects("Row.unitPrice is Float32, which cannot be searched", () -> rows.where("unitPrice", "1", null));
        rejects("Row.title is Text, which cannot be searched for the Integer 1", () -> rows.where("title", 1));
        rejects("Row.sold is Bool, which cannot be searched for the Double", () -> rows.where("sold", 1.0));
        rejects("Row.exact is decimal, which cannot be searched", () -> rows.where("exact", "ten"));
        rejects("Row.title is Text, but where needs a number for a range", () -> rows.where("title", "a", "b"));
        rejects("where needs a number for a range", () -> rows.where("size", 0, 1));
        rejects("Row.tags is List(Text), but where needs a number, a string", () -> rows.where("tags", "a"));
        rejects("where never finds null", () -> rows.where("title", null));
        rejects("Row.stock cannot be compared with NaN", () -> rows.where("stock", Double.NaN, null));
        rejects("Row.unitPrice cannot be compared with NaN", () -> rows.where("unitPrice", Float.NaN));
    }

    @Test
    void aFieldOfTheClassThatTheVersionLacksMatchesNothing() throws Exception {
        State state = state(true);
        assertEquals(0, state.table(Row.class).where("colour", "red").stream().count());
        assertEquals(0, state.table(Row.class).where("colour", null, null).stream().count());
        rejects("Row has no field colour", () -> state.table("Row").where("colour", "red"));
    }

    @Test
    void onlyTheMatchesBecomeObjects() throws Exception {
        publishRows("stock @1 :Int16;",
                IntStream.range(0, 500).mapToObj(id -> "{'id':" + id + ",'stock':" + id + "}"), "--packed");
        Results<Row> found = open(true, builder -> builder).state().table(Row.class).where("stock", 70, 73);
        BUILT.set(0);
        assertEquals(List.of(70, 71, 72), found.stream().map(Row::id).sorted().toList());
        assertEquals(3, BUILT.get());
        assertEquals(3, found.stream().count());
    }
}
