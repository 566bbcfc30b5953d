package hollowcast;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class PackedTest extends Fixture {
    private static final Path SAMPLE = Path.of("../../integration/corpus/sample-packed").toAbsolutePath();

    private final Mappings mappings = new Mappings(new Collector());

    record Maker(String city) { }

    record Node(int weight, List<Node> below) { }

    record Whole(long id, double price, String name, Maker maker, Node tree, List<Boolean> flags,
            List<List<String>> words, byte[] bytes, String country) { }

    @Test
    void theSampleHasItsInput() throws Exception {
        Table items = read(SAMPLE).table("Item");
        assertNotNull(items.parts[0].packed());
        assertEquals(40, items.stream().toList().size());
        for (String line : Files.readAllLines(SAMPLE.resolve("records.jsonl"))) {
            var expected = (Map<?, ?>) Json.parse(line);
            Struct record = items.getMany((Long) expected.get("id")).get(0);
            assertEquals(expected, Json.parse(Json.of(record)));
            for (String name : List.of("id", "price", "name", "maker", "tree", "flags", "words", "bytes")) {
                assertEquals(expected.get(name), Json.parse(Json.of(record.get(name, Object.class))));
            }
            Object note = ((Map<?, ?>) expected.get("either")).get("note");
            assertEquals(note, record.getString("either.note"));
            assertEquals(note == null, record.isNull("either.note"));
            assertEquals(expected.get("name"), record.getString("name"));
            assertEquals(expected.get("country"), record.getString("country"));
            assertEquals(((Map<?, ?>) expected.get("maker")).get("city"), record.getString("maker.city"));
        }
        assertNull(items.get(0));
    }

    @Test
    void fieldsCanBeReadInAnyOrderAndAgain() throws Exception {
        var random = new Random(2);
        for (Struct record : read(SAMPLE).table("Item")) {
            Struct plain = record.unpacked();
            random.ints(60, 0, record.layout.slots.size()).mapToObj(record.layout.slots::get).forEach(slot -> {
                assertEquals(Json.of(plain.get(slot, Object.class)), Json.of(record.get(slot, Object.class)));
                if (slot.type().kind() == ValueType.Kind.LIST) {
                    assertEquals(plain.getList(slot, Object.class), record.getList(slot, Object.class));
                }
            });
        }
    }

    @Test
    void aPackedTextEqualsOnlyItsOwnBytes() throws Exception {
        Table items = read(SAMPLE).table("Item");
        Slot name = items.layout.get("name");
        for (String line : Files.readAllLines(SAMPLE.resolve("records.jsonl"))) {
            var expected = (Map<?, ?>) Json.parse(line);
            Struct record = items.get(expected.get("id"));
            byte[] text = ((String) expected.get("name")).getBytes(StandardCharsets.UTF_8);
            for (int length = 0; length <= text.length + Long.BYTES; length++) {
                assertEquals(length == text.length, record.hasText(name, Arrays.copyOf(text, length), 0), line);
            }
            for (int at = 0; at < text.length; at++) {
                byte[] changed = text.clone();
                changed[at] ^= (byte) 0x80;
                assertFalse(record.hasText(name, changed, 0), line);
            }
        }
    }

    @Test
    void randomFieldsAreReadIntoClasses() throws Exception {
        Table items = read(SAMPLE).table("Item");
        var random = new Random(3);
        for (int round = 0; round < 60; round++) {
            var fields = new RandomFields(items.layout, random);
            fields.compare(items, fields.of(items));
        }
    }

    /** The writer's samples have every kind of pointer and code, each beside the plain rows. */
    @Test
    void packedRowsHaveTheWordsOfPlainOnes() throws Exception {
        List<Path> paths;
        try (Stream<Path> all = Files.list(Path.of("../../tests/golden/packed-1"))) {
            paths = all.filter(path -> path.toString().endsWith(".packed")).toList();
        }
        assertFalse(paths.isEmpty());
        for (Path path : paths) {
            ByteBuffer file = bytesOf(path);
            ByteBuffer plain = bytesOf(Path.of(path.toString().replaceFirst("packed$", "rows")));
            int shape = file.getInt(24);
            var section = new PackedRows(file, 8, file.getInt(20), shape, 1, null, null);
            for (int row = 0; row < file.getInt(20); row++) {
                Struct found = new Unpacker(section, section.positionOf(row), null)
                        .record(new Layout("Row", null));
                assertSameWords(plain, 40 + row * Struct.bytesOf(shape), found.file, 0, shape);
            }
        }
    }

    /** The rows have one header, of which the table of the field sees only the first three bits. */
    @Test
    void aHeaderIsRememberedOnlyIfItsCellHasAllOfIt() {
        long text = (long) PackedCursor.TEXT << 29;
        // Any count of 16 bits follows a tag of 1, and a tag of 0 stands for a count of 5.
        PackedRows section = sectionWith(new long[] {text | 5, 1, text, 1 | 16 << 8}, 8 << 1 | 1, 16 << 1 | 1, 0);
        for (int pass = 0; pass < 2; pass++) {
            assertHeader(section, 0, text | 8, 17 + 2 * 8);
            assertHeader(section, 64, text | 16, 17 + 2 * 16);
            assertHeader(section, 128, text | 5, 1 + 2 * 5);
        }
        assertEquals(1, Arrays.stream(section.fields[1].knownHeaders()).filter(entry -> entry != 0).count());
    }

    @Test
    void aHeaderIsRememberedOnlyIfItsNumbersFitACell() {
        long text = (long) PackedCursor.TEXT << 29;
        long shared = (long) PackedCursor.SHARED << 29;
        // Each has a header, the bits that it passes, and whether it is remembered.
        for (long[] one : new long[][] {
            {0, 0, 1}, {text | 1023, 2046, 1}, {text | 1024, 2048, 0}, {shared | (1 << 18) - 1, 0, 1},
            {shared | 1 << 18, 0, 0}, {(long) PackedCursor.STRUCT << 29 | 1L << 32, 0, 0},
        }) {
            PackedRows section = sectionWith(new long[] {one[0], 0}, 0);
            assertHeader(section, 0, one[0], one[1]);
            assertHeader(section, 0, one[0], one[1]);
            assertEquals(one[2] == 1, section.fields[1].knownHeaders()[0] != 0);
        }
    }

    /** Returns a section without slots. Its one pointer has tokens of two bits, and a header that repeats some bins. */
    private static PackedRows sectionWith(long[] bins, long... rows) {
        LongStream code = IntStream.range(0, 16).mapToLong(at -> bins[at % bins.length]);
        long[] words = Stream.of(LongStream.of(4L << 32, 1, 1 << 16, 36 | 4L << 32, rows.length),
                LongStream.of(1L << 32, 0), LongStream.of(new long[16]), LongStream.of(0, 2L << 32), code,
                LongStream.of(new long[4]), LongStream.of(rows), LongStream.of(0, 0))
                .flatMapToLong(area -> area).toArray();
        return new PackedRows(bufferOf(words), 0, 0, 1 << 16, 1, null, null);
    }

    private static void assertHeader(PackedRows section, long start, long header, long bits) {
        var cursor = new PackedCursor(section, start);
        assertEquals(header, cursor.header(section.fields[1]));
        assertEquals(start + bits, cursor.bit);
    }

    @Test
    @Timeout(value = 7, unit = TimeUnit.DAYS) // For the suite fuzz-readers. Each round has a deadline of its own.
    void damageGivesAnErrorOrAWrongValue() throws Exception {
        run(new ProcessBuilder("cp", "-R", SAMPLE + "/.", "."));
        State sound = read(folder);
        Path path = folder.resolve(nameOf(sound, sound.table("Item").parts[0]));
        byte[] section = Files.readAllBytes(path);
        var random = new Random(Long.getLong("seed", 1));
        int opened = 0;
        int errors = 0;
        for (int round = 0; round < Integer.getInteger("rounds", 400); round++) {
            byte[] damaged = section.clone();
            for (int flips = round % 8; flips >= 0; flips--) {
                int change = round % 3 == 2 ? random.nextInt(256) : 1 << random.nextInt(8);
                damaged[random.nextInt(damaged.length)] ^= (byte) change;
            }
            Files.write(path, damaged, StandardOpenOption.WRITE);
            int first = round % 36;
            OptionalInt found = assertTimeoutPreemptively(Duration.ofMinutes(2), () -> countErrors(first, random));
            if (found.isPresent()) {
                opened++;
                errors += found.getAsInt();
            }
        }
        assertTrue(opened > 40 && errors > 0, opened + " sections, " + errors + " errors");
    }

    /** Counts the errors in a few records of the damaged sample. The result is empty if it cannot be opened. */
    private OptionalInt countErrors(int first, Random random) throws Exception {
        State state;
        try {
            state = read(folder);
        } catch (RuntimeException refused) {
            return OptionalInt.empty();
        }
        Table items = state.table("Item");
        var fields = new RandomFields(items.layout, random);
        int errors = 0;
        // A damaged code can make each row as large as the format allows, so a few must do.
        // The stream has no size, because damage can change the number of rows.
        for (Struct record : StreamSupport.stream(items.spliterator(), false).skip(first).limit(4).toList()) {
            errors += countDamage(() -> state.read(record, Whole.class));
            errors += countDamage(() -> Json.of(fields.read(record)));
            errors += countDamage(() -> {
                for (Slot slot : record.layout.slots) {
                    record.isNull(slot.name());
                    String.valueOf(record.get(slot, Object.class));
                }
                String.valueOf(record.getList("words", Object.class));
                List.of(Json.of(record), record.hashCode(), record.toMap(), "" + record.getString("country"),
                        "" + record.getString("name"), items.getMany(record.getLong("id")).size());
            });
        }
        // The sample has a number as its key, so a text stands in for one.
        RecordReader<Whole> reader = items.layout.reader.readers(state, items.layout, Whole.class).get();
        Part shard = items.parts[0];
        for (Slot key : List.of(items.layout.get("country"), items.layout.get("name"))) {
            errors += countDamage(() -> reader.readIfText(shard, shard.positionOf(first), key, Keys.indexed("Germany"),
                    0, "Germany"));
        }
        errors += countDamage(() -> items.where("price", 1, null).iterator().hasNext());
        errors += countDamage(() -> items.where("country", "Germany").iterator().hasNext());
        return OptionalInt.of(errors);
    }

    /** Returns 1 if a read reports damage, and 0 if it succeeds. Any other failure ends the test. */
    private static int countDamage(Runnable read) {
        try {
            read.run();
            return 0;
        } catch (HollowcastException damage) {
            assertEquals(HollowcastException.Kind.CORRUPT, damage.kind());
            return 1;
        }
    }

    @Test
    void unsafePointersAreRefused() throws Exception {
        ValueType tree = read(SAMPLE).table("Item").layout.get("tree").type();
        long node = 1L << 32 | 1L << 48;
        long nodes = 1 | 7L << 32;
        check(tree, node, 0, nodes | 2L << 35, 1 << 2 | node, 0, 0);
        assertEquals(new Node(0, List.of(new Node(0, null))),
                decodeShared(node, 0, nodes | 2L << 35, 1 << 2 | node, 0, 0));
        // A loop, many empty structs, a list that is too long, a struct before the start, and a list without its tag.
        for (long[] words : new long[][] {
            {node, 0, nodes | 2L << 35, 1 << 2 | node, 0, nodes | 2L << 35 | 0xFFFFFFF4L}, {node, 0, nodes, 1 << 30},
            {node, 0, nodes | 2L << 35, 2 << 2 | node, 0, 0}, {node | 0xFFFFFF00L, 0, 0}, {node, 0, nodes | 2L << 35},
        }) {
            assertThrows(HollowcastException.class, () -> check(tree, words));
            assertThrows(HollowcastException.class, () -> decodeShared(words));
        }
    }

    @Test
    void plainRowsLeaveMemoryThoughTheProgramKeepsThem() throws Exception {
        publishPlain(IntStream.range(0, 3000)
                .mapToObj(id -> "{\"id\": " + id + ", \"title\": \"Solaris " + id + "\"}").toArray(String[]::new));
        var told = new CopyOnWriteArrayList<State>();
        try (Consumer consumer = Consumer.builder(dataset.url()).stateDirectory(disk()).packed(true)
                .forceCollections(false).onChange((old, next) -> told.add(next)).start()) {
            until(() -> consumer.status().packing().equals(Optional.of("packed")));
            assertEquals("packed", consumer.status().toMap().get("packing"));
            assertEquals(1, told.size());
            State plain = told.get(0);
            State packed = consumer.state();
            assertNull(plain.table("Movie").parts[0].packed());
            assertNotNull(packed.table("Movie").parts[0].packed());
            assertUnloaded(plain);
            assertEquals("Solaris 7", title(plain, 7));
            assertEquals(plain.table("Movie").get(7), packed.table("Movie").get(7));
            assertEquals(0, packed.changesSince(plain, "Movie").stream().count());

            Files.writeString(folder.resolve("new.jsonl"), "{\"id\": 7, \"title\": \"Stalker\"}");
            run("publish", "--upsert=Movie=new.jsonl");
            consumer.refresh();
            assertEquals("Stalker", title(consumer.state(), 7));
            assertEquals(1, new Difference(packed, consumer.state(), "Movie").candidates().stream().count());
            assertUnloaded(plain);
        }
    }

    @Test
    void anOldPackedBaseLeavesMemoryThoughTheProgramKeepsIt() throws Exception {
        IntFunction<String[]> movies = turn -> IntStream.range(0, 20_000)
                .mapToObj(id -> "{\"id\": " + id + ", \"title\": \"Solaris " + id + ", in the cut of the year " + turn
                        + " with all scenes\"}").toArray(String[]::new);
        publishPlain(movies.apply(1972));
        try (Consumer consumer = Consumer.builder(dataset.url()).stateDirectory(disk()).packed(true)
                .forceCollections(false).start()) {
            until(() -> consumer.status().packing().equals(Optional.of("packed")));
            State first = consumer.state();
            String title = title(first, 7);
            publishPlain(movies.apply(2002));
            consumer.refresh();
            until(() -> consumer.state().table("Movie").parts[0].file() != first.table("Movie").parts[0].file());
            // Its answer comes after the state was taken.
            consumer.refresh();
            assertUnloaded(first);
            assertEquals(title, title(first, 7));
        }
    }

    record Teapot(long id, String name) { }

    @Test
    void packedSnapshotsGivePackedRowsUnlessTheProgramChooses() throws Exception {
        String url = folder.resolve("teapots").toString();
        Producer.builder(url).stateDirectory(folder.resolve("producer")).key(Teapot.class, "id").packedSnapshots(true)
                .onWarning(warnings::add).build().runCycle(cycle -> cycle.add(new Teapot(7, "Delft")));
        try (Consumer packed = Consumer.builder(url).stateDirectory(disk().resolve("a")).start();
                Consumer plain = Consumer.builder(url).stateDirectory(disk().resolve("b")).packed(false).start()) {
            assertNotNull(packed.state().table("Teapot").parts[0].packed());
            assertNull(plain.state().table("Teapot").parts[0].packed());
            assertEquals("Delft", packed.state().table("Teapot").get(7).getString("name"));
        }
    }

    @Test
    void plainSnapshotsGivePlainRows() throws Exception {
        builder().key(Teapot.class, "id").packedSnapshots(false).build()
                .runCycle(cycle -> cycle.add(new Teapot(7, "Delft")));
        assertEquals(Optional.empty(), dataset.open().status().packing());
    }

    private void publishPlain(String... movies) throws Exception {
        Files.write(folder.resolve("movies.jsonl"), List.of(movies));
        run("publish", "movies.jsonl", "--type=Movie", "--key=id", "--packed=false");
    }

    private static void assertUnloaded(State old) throws IOException {
        Path maps = Path.of("/proc/self/smaps");
        if (Files.exists(maps)) {
            var found = Pattern.compile("(?s)" + nameOf(old, old.table("Movie").parts[0]) + ".*?Rss: +(\\d+)")
                    .matcher(Files.readString(maps));
            assertTrue(found.find());
            assertEquals("0", found.group(1));
        }
    }

    private static String nameOf(State state, Part part) {
        return state.files.keySet().stream().filter(name -> state.files.get(name) == part.file()).findAny().get();
    }

    private static void check(ValueType type, long... words) {
        ByteBuffer file = bufferOf(words);
        new PointerCheck(file).value(type, Values.target(file, 0), 0);
    }

    /** Reads some words as a tree that packed rows share. */
    private Object decodeShared(long... words) throws IOException {
        Table items = read(SAMPLE).table("Item");
        Slot tree = items.layout.get("tree");
        Reading reading = new Planner(items.layout.reader, null).value(JavaType.of(Node.class), tree, tree.type(), "");
        ByteBuffer file = bufferOf(words);
        return new PlainDecoder(file, new Unpacker(items.parts[0].packed(), 0, null), null)
                .read(ValuePlan.of(tree, tree.type(), reading), Values.target(file, 0), 0);
    }

    private static ByteBuffer bufferOf(long... words) {
        ByteBuffer file = ByteBuffer.allocate(8 * words.length).order(ByteOrder.LITTLE_ENDIAN);
        file.asLongBuffer().put(words);
        return file;
    }

    private State read(Path from) throws IOException {
        List<Line> view = Files.readAllLines(from.resolve("view.txt")).stream().map(Line::parse).toList();
        assertNull(ViewReader.obstacle(view, false));
        return ViewReader.read(view, null, from, mappings,
                new ClassReader(Converters.NONE, false, new FieldWatch()));
    }

    private static ByteBuffer bytesOf(Path path) throws IOException {
        return ByteBuffer.wrap(Files.readAllBytes(path)).order(ByteOrder.LITTLE_ENDIAN);
    }

    /** Compares two structs of the same size without a schema. */
    private static void assertSameWords(ByteBuffer one, int inOne, ByteBuffer other, int inOther, int shape) {
        assertEquals(one.slice(inOne, 8 * (char) shape), other.slice(inOther, 8 * (char) shape));
        for (int at = 8 * (char) shape; at < Struct.bytesOf(shape); at += 8) {
            long pointer = one.getLong(inOne + at);
            assertEquals(pointer & ~0xFFFFFFFCL, other.getLong(inOther + at) & ~0xFFFFFFFCL);
            assertEquals(pointer == 0, other.getLong(inOther + at) == 0);
            int first = (int) Values.target(one, inOne + at);
            int second = (int) Values.target(other, inOther + at);
            int size = (int) (pointer >>> 32);
            long count = pointer == 0 ? 0 : 1;
            if ((pointer & 1) == 1 && (size & 7) == 7) {
                assertEquals(one.getLong(first), other.getLong(second));
                count = one.getInt(first) >>> 2;
                size = one.getInt(first + 4);
                first += 8;
                second += 8;
            } else if ((pointer & 1) == 1) {
                count = ((pointer >>> 35) * new int[] {0, 1, 8, 16, 32, 64, 64}[size & 7] + 63) / 64;
                size = (size & 7) == 6 ? 1 << 16 : 1;
            }
            for (int index = 0; index < count; index++) {
                int step = index * Struct.bytesOf(size);
                assertSameWords(one, first + step, other, second + step, size);
            }
        }
    }
}
