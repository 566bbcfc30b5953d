package hollowcast;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Compares loops and filters with {@code hollowcast export}, in a history that the property seed chooses. */
class ScanModelTest extends Fixture {
    private static final long SEED = Long.getLong("seed", 1);
    private static final int RECORDS = 1500;
    private static final int VERSIONS = 14;
    private static final int SCHEMA_CHANGE = 3;
    private static final String FIELDS = """
            small @1 :Int16; maybe :group { union { none @2 :Void; value @3 :Int64; } } huge @4 :UInt64;
            wide @5 :Int64; price :group { union { none @6 :Void; value @7 :Float64; } } score @8 :Float32;
            odd @9 :Float64; flag @10 :Bool = true; size @11 :Size; country @12 :Text; name @13 :Text;
            maker @14 :Maker; either :union { count @15 :UInt8; note @16 :Text; } filler @17 :Text;
            enum Size { small @0; medium @1; large @2; }
            struct Maker { age @0 :Int8; city @1 :Text; }
            """;
    private static final String ADDED =
            "late @18 :Int8 = 7; later :group { union { none @19 :Void; value @20 :Bool; } }";

    /** How export spells the values of a field, and how a program reads them. */
    private enum Kind {
        INTEGER(BigInteger::new, (record, field) -> BigInteger.valueOf(record.getLong(field))),
        UNSIGNED(BigInteger::new, (record, field) -> new BigInteger(Long.toUnsignedString(record.getLong(field)))),
        DOUBLE(Double::valueOf, Struct::getDouble),
        FLOAT(Float::valueOf, (record, field) -> (float) record.getDouble(field)),
        BOOL(Boolean::valueOf, Struct::getBoolean),
        TEXT(text -> text, Struct::getString);

        private final Function<String, Object> parse;
        private final BiFunction<Struct, String, Object> read;

        Kind(Function<String, Object> parse, BiFunction<Struct, String, Object> read) {
            this.parse = parse;
            this.read = read;
        }
    }

    record Priced(int id, Double price, boolean flag) { }

    private final Map<String, Kind> kinds = new TreeMap<>(Map.ofEntries(Map.entry("small", Kind.INTEGER),
            Map.entry("maybe", Kind.INTEGER), Map.entry("huge", Kind.UNSIGNED), Map.entry("wide", Kind.INTEGER),
            Map.entry("price", Kind.DOUBLE), Map.entry("score", Kind.FLOAT), Map.entry("odd", Kind.DOUBLE),
            Map.entry("flag", Kind.BOOL), Map.entry("size", Kind.TEXT), Map.entry("country", Kind.TEXT),
            Map.entry("name", Kind.TEXT), Map.entry("maker.age", Kind.INTEGER), Map.entry("maker.city", Kind.TEXT),
            Map.entry("either.count", Kind.INTEGER), Map.entry("either.note", Kind.TEXT)));
    private final Random random = new Random(SEED);
    private final Map<Integer, String> records = new TreeMap<>();

    @Test
    @Timeout(600)
    void loopsAndFiltersAgreeWithExport() throws Exception {
        IntStream.range(0, RECORDS).forEach(id -> records.put(id, record(id, "")));
        publishRows(FIELDS, records.values().stream(), "--packed");
        Consumer packed = open(true, builder -> builder);
        Consumer plain = open(false, builder -> builder);
        ByteBuffer firstBase = baseOf(packed);
        for (int version = 1; version <= VERSIONS; version++) {
            List<Map<String, Object>> exported = export();
            for (Consumer consumer : List.of(packed, plain)) {
                consumer.refresh();
                compare(exported, consumer.state());
            }
            assertEquals(0, plain.status().columnBytes());
            publish(version);
        }
        until(() -> baseOf(packed) != firstBase);
        packed.refresh();
        State compacted = packed.state();
        assertNotNull(compacted.table("Row").parts[0].packed());
        compare(export(), compacted);
        assertTrue(compacted.columnBytes() > 10 * RECORDS, "few fields have columns");
    }

    private static ByteBuffer baseOf(Consumer consumer) {
        return consumer.state().table("Row").parts[0].file();
    }

    /** Changes so many records that a consumer compacts the table at some time. */
    private void publish(int version) throws Exception {
        if (version == SCHEMA_CHANGE) {
            kinds.putAll(Map.of("late", Kind.INTEGER, "later", Kind.BOOL));
        }
        for (int change = 0; change < RECORDS / 20; change++) {
            int id = random.nextInt(RECORDS + RECORDS / 4);
            if (change % 4 == 0) {
                records.remove(id);
            } else {
                records.put(id, record(id, version < SCHEMA_CHANGE ? ""
                        : "'late':%d,'later':%s,".formatted(random.nextInt(9), orNull(random.nextBoolean()))));
            }
        }
        publishRows(FIELDS + (version < SCHEMA_CHANGE ? "" : ADDED), records.values().stream());
    }

    /** The filler makes room for all columns. The fields wide and odd can have none. */
    private String record(int id, String added) {
        byte[] filler = new byte[100];
        random.nextBytes(filler);
        return "{" + added + """
                'id':%d,'small':%d,'maybe':%s,'huge':%s,'wide':%d,'price':%s,'score':%s,'odd':%s,'flag':%s,\
                'size':'%s','country':%s,'name':%s,'maker':%s,'either':%s,'filler':'%s'}""".formatted(id,
                random.nextInt(-300, 300), orNull(Long.MIN_VALUE + random.nextInt(5000)),
                Long.toUnsignedString(Long.MAX_VALUE + random.nextInt(-40, 40)), random.nextLong(),
                orNull(BigDecimal.valueOf(random.nextInt(-900, 9000), random.nextInt(3))),
                BigDecimal.valueOf(random.nextInt(-50, 50), 1),
                oneOf("0.0", "-0.0", "'NaN'", "'Infinity'", "'-Infinity'", "1.5", random.nextGaussian()),
                random.nextBoolean(), oneOf("small", "medium", "large"), orNull(oneOf("'DE'", "'Türkiye'", "''")),
                orNull("'n" + random.nextInt(RECORDS) + "'"),
                orNull("{'age':%d,'city':%s}".formatted(random.nextInt(-9, 9), orNull(oneOf("'Delft'", "'Ulm'")))),
                oneOf("{'count':" + random.nextInt(256) + "}", "{'note':'sold'}", "{'note':null}"),
                Base64.getEncoder().encodeToString(filler));
    }

    private Object oneOf(Object... values) {
        return values[random.nextInt(values.length)];
    }

    private Object orNull(Object value) {
        return random.nextInt(5) == 0 ? null : value;
    }

    /** Returns the values of each record by the names of {@link #kinds}, and its id. */
    private List<Map<String, Object>> export() throws Exception {
        run("export", "--out=export.jsonl", "--force");
        var all = new ArrayList<Map<String, Object>>();
        for (String line : Files.readAllLines(folder.resolve("export.jsonl"))) {
            // As texts, numbers keep their sign and all their digits.
            var members = (Map<?, ?>) Json.parse(line.replaceAll("\":(-?\\d[^,}]*)", "\":\"$1\""));
            var values = new HashMap<String, Object>(Map.of("id", Integer.valueOf((String) members.get("id"))));
            kinds.forEach((field, kind) -> {
                Object value = members;
                for (String step : field.split("\\.")) {
                    value = value == null ? null : ((Map<?, ?>) value).get(step);
                }
                values.put(field, value == null ? null : kind.parse.apply(value.toString()));
            });
            all.add(values);
        }
        assertEquals(records.size(), all.size());
        return all;
    }

    private void compare(List<Map<String, Object>> exported, State state) {
        Table table = state.table("Row");
        kinds.forEach((field, kind) -> {
            String place = field + " in version " + state.version() + " of the seed " + SEED;
            // Either may be the one that builds the column.
            boolean filtersFirst = random.nextBoolean();
            if (filtersFirst) {
                compareFilters(exported, state, field, place);
            }
            var found = new HashMap<Integer, Object>();
            for (Struct record : table) {
                Object value = record.isNull(field) ? null : kind.read.apply(record, field);
                assertEquals(value == null, record.get(field, Object.class) == null, place);
                found.put(record.getInt("id"), value);
            }
            assertEquals(exported.size(), found.size(), place);
            exported.forEach(values -> assertEquals(values.get(field), found.get(values.get("id")), place));
            if (!filtersFirst) {
                compareFilters(exported, state, field, place);
            }
        });
        assertEquals(exported.stream().map(ScanModelTest::priced).collect(Collectors.toSet()),
                state.table("Row", Priced.class).stream().collect(Collectors.toSet()));
    }

    private void compareFilters(List<Map<String, Object>> exported, State state, String field, String place) {
        List<Object> values = exported.stream().map(all -> all.get(field))
                .filter(value -> value != null && !value.equals(Double.NaN)).toList();
        TypedTable<Priced> typed = state.table("Row", Priced.class);
        for (int round = 0; round < 3 && !values.isEmpty(); round++) {
            Object value = oneOf(values.toArray());
            List<Priced> expected = matching(exported, field, other -> Objects.equals(order(other, value), 0));
            assertEquals(expected, sorted(typed.where(field, value)), place + " is " + value);
            assertEquals(expected.size(), state.table("Row").where(field, value).stream().count(), place);
            if (value instanceof Number) {
                Object from = orNull(value);
                Object to = orNull(oneOf(values.toArray()));
                assertEquals(matching(exported, field, other -> !other.equals(Double.NaN)
                        && (from == null || order(other, from) >= 0) && (to == null || order(other, to) < 0)),
                        sorted(typed.where(field, from, to)), place + " from " + from + " to " + to);
            }
        }
    }

    /** Compares as Java's operators do, so both zeros are equal. Returns null for values without an order. */
    private static Integer order(Object one, Object other) {
        if (one instanceof BigInteger number) {
            return number.compareTo((BigInteger) other);
        } else if (one instanceof Number number) {
            return Double.compare(number.doubleValue() + 0.0, ((Number) other).doubleValue() + 0.0);
        }
        return one.equals(other) ? 0 : null;
    }

    private static List<Priced> matching(List<Map<String, Object>> exported, String field, Predicate<Object> test) {
        return sorted(exported.stream().filter(values -> values.get(field) != null && test.test(values.get(field)))
                .map(ScanModelTest::priced).toList()::iterator);
    }

    private static List<Priced> sorted(Results<Priced> found) {
        return found.stream().sorted(Comparator.comparingInt(Priced::id)).toList();
    }

    private static Priced priced(Map<String, Object> values) {
        return new Priced((Integer) values.get("id"), (Double) values.get("price"), (Boolean) values.get("flag"));
    }
}
