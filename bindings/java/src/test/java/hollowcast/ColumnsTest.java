package hollowcast;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.HexFormat;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ColumnsTest extends Fixture {
    private static final int RECORDS = 1000;
    private static final String FIELDS = """
            filler @1 :Text; year @2 :UInt16; size @3 :Size; country @4 :Text; name @5 :Text;
            price :group { union { none @6 :Void; value @7 :Float64; } }
            enum Size { small @0; large @1; }
            """;

    enum Size { SMALL, LARGE }

    record Row(Size size) { }

    record Dated(int id, int year) { }

    record Named(int year, String name) { }

    /** Each record gets a filler of 64 random bytes, which makes room for columns. */
    private static Stream<String> rows(IntFunction<String> members) {
        var random = new Random(1);
        return IntStream.range(0, RECORDS).mapToObj(id -> {
            byte[] filler = new byte[64];
            random.nextBytes(filler);
            return "{'id':" + id + ",'filler':'" + HexFormat.of().formatHex(filler) + "'," + members.apply(id) + "}";
        });
    }

    private static Stream<String> movies(int firstYear) {
        return rows(id -> "'year':%d,'size':'%s','country':'c%d','name':'n%d','price':%s".formatted(
                id == 0 ? firstYear : 1900 + id % 100, id % 2 == 0 ? "small" : "large", id % 5, id,
                id == 3 ? null : id + ".25"));
    }

    private Consumer openMovies() throws Exception {
        publishRows(FIELDS, movies(1900), "--packed");
        return open(true, builder -> builder.hashIndex("name", "Row", "name").sortedIndex("year", "Row", "year")
                .require(Row.class));
    }

    private static PackedRows sectionOf(State state) {
        return state.table("Row").parts[0].packed();
    }

    /** Returns the column of a field if it has been built. It counts as one read. */
    private static Column built(State state, String field) {
        PackedRows section = sectionOf(state);
        return section.columns.forLoop(section, state.table("Row").layout.get(field));
    }

    private static long years(Records records) {
        return records.stream().mapToLong(record -> record.getInt("year")).sum();
    }

    @Test
    void onlyScansBuildColumns() throws Exception {
        Consumer consumer = openMovies();
        State state = consumer.state();
        for (int id = 0; id < RECORDS; id++) {
            assertEquals(1900 + id % 100, state.table("Row").get(id).getInt("year"));
            assertEquals(1900 + id % 100, state.table("Row", Dated.class).get(id).year());
            assertEquals(1900 + id % 100, state.index("name").get("n" + id).getInt("year"));
        }
        assertEquals(1_949_500, years(state.index("year").startingWith()));
        state.changesSince(null, "Row").forEach(change -> change.after().getInt("year"));
        state.table("Row").forEach(Struct::toMap);
        state.table("Row", Named.class).forEach(Named::year);
        state.table("Row").stream().limit(RECORDS / Columns.READS_SHARE).forEach(record -> record.getInt("year"));
        assertEquals(0, consumer.status().columnBytes());

        assertEquals(1_949_500, years(state.table("Row")));
        // A hundred years and null need 7 bits.
        assertEquals(RECORDS * 7 / 8.0, consumer.status().columnBytes(), 100);
    }

    @Test
    void eachGetterUsesAColumn() throws Exception {
        State state = openMovies().state();
        Table table = state.table("Row");
        assertEquals(500, table.stream().filter(record -> record.get("size", Size.class) == Size.LARGE).count());
        assertEquals(200, table.stream().filter(record -> record.getString("country").equals("c2")).count());
        List<Struct> free = table.stream().filter(record -> record.isNull("price")).toList();
        assertThrows(NoSuchElementException.class, () -> free.get(0).getDouble("price"));
        assertEquals(1_949_500, state.table("Row", Dated.class).stream().mapToInt(Dated::year).sum());
        for (String field : List.of("size", "country", "price", "id", "year")) {
            assertNotNull(built(state, field), field);
        }

        // Texts that do not repeat help only a filter, which stores their hashes.
        long bytes = state.columnBytes();
        assertEquals(1, table.stream().filter(record -> record.getString("name").equals("n7")).count());
        assertEquals(bytes, state.columnBytes());
        assertEquals(7, table.where("name", "n7").iterator().next().getInt("id"));
        assertEquals(2 * RECORDS, state.columnBytes() - bytes, 200);
    }

    @Test
    void aRowThatIsReadAnywayGetsNoColumns() throws Exception {
        State state = openMovies().state();
        state.table("Row").forEach(record -> List.of(record.getString("name"), record.getInt("year")));
        assertEquals(0, state.columnBytes());
    }

    @Test
    void floatsGetAColumnOnlyIfItHasTheirBits() throws Exception {
        List<String> exact = List.of("0.07", "-1234.567", "0.000001", "4e6");
        List<String> others = List.of("-0.0", "'NaN'", "'Infinity'", "0.30000000000000004", "1e-16", "1e300", "5e9");
        List<String> values = Stream.concat(exact.stream(), others.stream()).toList();
        publishRows("filler @1 :Text;" + joined(values.size(), "", at -> "f%d @%d :Float64;".formatted(at, at + 2)),
                rows(id -> joined(values.size(), ",", at -> "'f" + at + "':" + (id == 500 ? values.get(at) : id % 7))),
                "--packed");
        State state = open(true, builder -> builder).state();
        for (int at = 0; at < values.size(); at++) {
            String field = "f" + at;
            double rare = Double.parseDouble(values.get(at).replace("'", ""));
            state.table("Row").where(field, 1).iterator().hasNext();
            assertEquals(at < exact.size(), built(state, field) != null, values.get(at));
            for (Struct record : state.table("Row")) {
                assertEquals(record.getInt("id") == 500 ? rare : record.getInt("id") % 7, record.getDouble(field));
            }
        }
    }

    private static String joined(int count, String separator, IntFunction<String> text) {
        return IntStream.range(0, count).mapToObj(text).collect(Collectors.joining(separator));
    }

    @Test
    void threadsStayWithinAQuarterOfTheShard() throws Exception {
        int fields = 24;
        publishRows("filler @1 :Text;" + joined(fields, "", at -> "n%d @%d :UInt32;".formatted(at, at + 2)),
                rows(id -> joined(fields, ",", at -> "'n" + at + "':" + (id * 4_000_000L + at))), "--packed");
        State state = open(true, builder -> builder).state();
        Table table = state.table("Row");
        IntStream.range(0, 2 * fields).parallel().map(turn -> turn / 2).forEach(at -> {
            assertEquals(RECORDS / 2, table.where("n" + at, 2_000_000_000L, null).stream().count());
            assertEquals(499_500 * 4_000_000L + RECORDS * at,
                    table.stream().mapToLong(record -> record.getLong("n" + at)).sum());
        });
        long quarter = table.parts[0].file().capacity() / 4;
        long bytes = state.columnBytes();
        assertTrue(bytes <= quarter && bytes > quarter - 5 * RECORDS, bytes + " of " + quarter);
    }

    @Test
    void columnsWaitForRoomInTheHeap() throws Exception {
        Table table = openMovies().state().table("Row");
        PackedRows section = table.parts[0].packed();
        Slot year = table.layout.get("year");
        var heap = new HeapShare(RECORDS);
        var earlier = new Columns(table.layout, Integer.MAX_VALUE, heap);
        var later = new Columns(table.layout, Integer.MAX_VALUE, heap);
        assertNotNull(earlier.values(section, year));
        assertNull(later.values(section, year));
        assertEquals(RECORDS - earlier.bytes(), heap.room());
        earlier = null;
        until(() -> {
            System.gc();
            return later.values(section, year) != null;
        });
    }

    @Test
    void laterVersionsKeepColumnsUntilTheShardIsReplaced() throws Exception {
        Consumer consumer = openMovies();
        years(consumer.state().table("Row"));
        var column = new WeakReference<>(built(consumer.state(), "year"));
        assertNotNull(column.get());

        publishRows(FIELDS, movies(1901));
        consumer.refresh();
        assertSame(column.get(), built(consumer.state(), "year"));
        assertEquals(1_949_501, years(consumer.state().table("Row")));

        publishRows("added @8 :Int8 = 3;" + FIELDS, movies(1902));
        consumer.refresh();
        assertSame(column.get(), built(consumer.state(), "year"));
        // No record has the new field, so its default is no value.
        assertEquals(0, consumer.state().table("Row").where("added", 3).stream().count());

        // A replaced type gets a new base.
        publishRows("added @8 :Int8 = 3;" + FIELDS.replace("UInt16", "UInt32"), movies(1903), "--drop-type=Row");
        consumer.refresh();
        assertEquals(0, consumer.status().columnBytes());
        until(() -> {
            System.gc();
            return column.get() == null;
        });
    }

    @Test
    void statusAndMetricsCountColumns() throws Exception {
        Consumer consumer = openMovies();
        until(() -> residentBytes(consumer) > 0);
        // Without an agent, only the columns change.
        consumer.close();
        double before = residentBytes(consumer);
        years(consumer.state().table("Row"));
        long bytes = consumer.status().columnBytes();
        assertTrue(bytes > 0);
        assertEquals(before + bytes, residentBytes(consumer));
        assertEquals(bytes, consumer.status().toMap().get("columnBytes"));
    }

    private static double residentBytes(Consumer consumer) {
        return consumer.metrics().stream().filter(sample -> sample.name().equals("hollowcast_dataset_resident_bytes"))
                .mapToDouble(Metrics.Sample::value).sum();
    }

    @Test
    void damageLeavesNoColumnAndFailsTheScan() throws Exception {
        Table table = openMovies().state().table("Row");
        Part shard = table.parts[0];
        ByteBuffer file = ByteBuffer.allocate(shard.file().capacity()).order(ByteOrder.LITTLE_ENDIAN)
                .put(0, shard.file(), 0, shard.file().capacity());
        var columns = new Columns(table.layout, file.capacity(), HeapShare.OF_PROCESS);
        var section = new PackedRows(file, shard.first(), shard.count(), shard.packed().shape, 1, columns, null);
        // The word before a shared text has its length.
        int text = new String(file.array(), ISO_8859_1).indexOf("c2\0\0\0\0\0\0");
        file.putInt(text - Integer.BYTES, Integer.MAX_VALUE);
        Part[] parts = {new Part(file, table.layout, shard.first(), 0, shard.count(), null, 2, null, null, 0, section)};

        var all = new Scan(parts, Filter.ALL);
        for (int row = 0; row < shard.count(); row++) {
            String country = shard.record(row).getString("country");
            Struct record = all.next();
            if (country.equals("c2")) {
                fails(HollowcastException.Kind.CORRUPT, () -> record.getString("country"));
            } else {
                assertEquals(country, record.getString("country"));
            }
        }
        fails(HollowcastException.Kind.CORRUPT,
                () -> new Scan(parts, Filter.equalTo(table.layout.get("country"), "none")).hasNext());
        assertEquals(0, columns.bytes());
    }
}
