package hollowcast;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.List;
import java.util.logging.Logger;
import java.util.stream.Stream;
import kotlin.Metadata;
import kotlin.ULong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Fields of Kotlin classes get their stored values, or the read fails. */
class KotlinTest extends Fixture {
    private final Logger logger = Logger.getLogger("hollowcast");

    // The fields and the annotation that Kotlin 2.3 compiles this class to, as `javap -p -v` shows them:
    //
    // class Rule(val id: Long, private val timeout: Duration, val count: UInt, val unit: String = "kg",
    //            val note: String?) {
    //     @Transient val hits = 1
    // }
    private static final String DECLARATIONS =
        "\0\52\12\2\30\2\12\2\20\0\12\0\12\2\20\11\12\0\12\2\30\2\12\0\12\2\30\2\12\0\12\2\20\16\12\2\10\15\12"
        + "\2\20\10\12\0\30\0\62\2\60\1\102\63\22\6\20\2\32\2\60\3\22\6\20\4\32\2\60\5\22\6\20\6\32\2\60\7\22\10"
        + "\10\2\20\10\32\2\60\11\22\10\20\12\32\4\30\1\60\11\242\6\4\10\13\20\14\122\21\20\2\32\2\60\3\242\6\10"
        + "\12\0\32\4\10\15\20\16\122\20\20\4\32\2\60\5\130\202\4\242\6\4\12\2\20\17\122\23\20\6\32\2\60\7\242"
        + "\6\12\12\2\20\22\32\4\10\20\20\21\122\21\20\10\32\2\60\11\242\6\10\12\0\32\4\10\23\20\24\122\23\20\12"
        + "\32\4\30\1\60\11\242\6\10\12\0\32\4\10\25\20\24\122\24\20\26\32\2\60\27\130\206\104\242\6\10\12\0\32"
        + "\4\10\30\20\21";

    @Metadata(d1 = DECLARATIONS,
        d2 = {
            "LRule;", "", "id", "", "timeout", "Lkotlin/time/Duration;", "count", "Lkotlin/UInt;", "unit", "", "note",
            "<init>", "(JJILjava/lang/String;Ljava/lang/String;Lkotlin/jvm/internal/DefaultConstructorMarker;)V",
            "getId", "()J", "J", "getCount-pVg5ArA", "()I", "I", "getUnit", "()Ljava/lang/String;", "getNote", "hits",
            "", "getHits"})
    static final class Rule {
        long id;
        long timeout;
        int count;
        String unit;
        String note;
        transient int hits = 1;

        Rule(long id, long timeout, String unit) {
            this.id = id;
            this.timeout = timeout;
            this.unit = unit;
        }
    }

    // The same class with a ULong, of whose names only those of the properties and their types matter.
    @Metadata(d1 = DECLARATIONS,
        d2 = {
            "", "", "id", "", "timeout", "", "count", "Lkotlin/ULong;", "unit", "", "note", "", "", "", "", "", "", "",
            "", "", "", "", "hits", ""})
    static final class Counter {
        long count;
        List<ULong> counts;
        String unit = "kg";
    }

    @Metadata(d1 = DECLARATIONS,
        d2 = {
            "", "", "id", "", "timeout", "", "count", "Lkotlin/UInt;", "unit", "", "note", "", "", "", "", "", "", "",
            "", "", "", "", "hits", ""})
    record Unsigned(long id, int count) { }

    @Metadata(d1 = DECLARATIONS,
        d2 = {
            "", "", "id", "", "timeout", "", "count", "", "unit", "", "note", "", "", "", "", "", "", "", "", "", "",
            "", "hits", ""})
    static final class Plain {
        String unit;
        String note;
        transient int hits = 1;

        Plain(String unit) {
            this.unit = unit;
        }
    }

    @Metadata(d1 = "of a later compiler", d2 = { })
    record Later(long id) { }

    @BeforeEach
    void listen() {
        logger.setFilter(entry -> !warnings.add(entry.getMessage()));
    }

    @AfterEach
    void stopListening() {
        logger.setFilter(null);
    }

    @Test
    void durationsAndUnsignedNumbersAreRefused() {
        rejects("Rule.timeout holds a kotlin.time.Duration",
                () -> dataset.publish(Rule.class, "id", List.of(new Rule(1, 60, "kg"))));
        rejects("Unsigned.count holds a kotlin.UInt",
                () -> dataset.publish(Unsigned.class, "id", List.of(new Unsigned(1, 2))));
        State state = dataset.publish("Rule", "id", "{\"id\": 1, \"timeout\": 2, \"count\": 3}").open().state();
        rejects("declare it as java.time.Duration", () -> state.table(Rule.class));
        rejects("Unsigned.count holds a kotlin.UInt", () -> state.table("Rule", Unsigned.class));
    }

    @Test
    void aPropertyThatIsNotNullableIsNeeded() throws Exception {
        dataset.publish("Plain", "id", "{\"id\": 1}");
        rejects("Plain.unit is not among the fields", () -> dataset.open().state().table(Plain.class));
        dataset.publish("Plain", "id", "{\"id\": 1, \"unit\": \"g\"}", "{\"id\": 2}");
        Consumer consumer = dataset.open(builder -> builder.require(Plain.class));
        TypedTable<Plain> table = consumer.state().table(Plain.class);
        assertEquals("g", table.get(1).unit);
        assertNull(table.get(1).note);
        rejects("Plain.unit: the value is null; declare the field as nullable", () -> table.get(2));
        contains("Plain.hits is null or 0 instead of its default", warnings);
        run("rollback", "1");
        contains("does not populate Plain.unit", assertThrows(HollowcastException.class, consumer::refresh));
    }

    @Test
    void aULongKeepsItsBitsAndAConstructorItsDefault() throws Exception {
        publishRows("count @1 :UInt64; counts @2 :List(UInt64);",
                Stream.of("{'id':1,'count':18446744073709551615,'counts':[9223372036854775808]}"));
        Counter counter = dataset.open().state().table("Row", Counter.class).get(1);
        assertEquals(-1, counter.count);
        assertEquals("[9223372036854775808]", counter.counts.toString());
        assertEquals("kg", counter.unit);
        assertEquals(List.of(), warnings);
    }

    @Test
    void unknownMetadataIsRefused() {
        State state = movies().open().state();
        rejects("cannot read the Kotlin metadata of " + Later.class.getName(),
                () -> state.table("Movie", Later.class).get(1));
    }
}
