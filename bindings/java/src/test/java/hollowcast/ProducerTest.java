package hollowcast;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import hollowcast.HollowcastException.Kind;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Date;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ProducerTest extends Fixture {
    private final Random random = new Random(11);

    enum Size {
        SMALL(1), LARGE(2) { };

        final int weight;

        Size(int weight) {
            this.weight = weight;
        }
    }

    record Point(double x, Integer floor) { }

    @PrimaryKey("id")
    record Sample(UUID id, byte tiny, char letter, int small, long large, Long boxed, float single, double twice,
            boolean flag, String text, Size size, Optional<String> note, Instant at, Date old, LocalDate day,
            LocalTime time, LocalDateTime local, Duration span, BigDecimal price, Point point, List<Instant> moments,
            Set<String> tags, Set<Point> points, Map<LocalDate, Integer> counts) { }

    @PrimaryKey("name")
    record Arrayed(String name, byte[] bytes, int[] numbers, List<? extends Point> points) { }

    @PrimaryKey({"shop", "day"})
    record Sale(String shop, LocalDate day, Person clerk) { }

    @PrimaryKey("id")
    abstract static class Entity<K> {
        static int instances;
        private K id;
        transient Thread owner = Thread.currentThread();
    }

    static final class Person extends Entity<Long> {
        private final String name;
        private Person manager;

        Person(long id, String name) {
            ((Entity<Long>) this).id = id;
            this.name = name;
        }
    }

    record Item(int id, String title) { }

    record Wider(Double price, int id) { }

    record Changed(int id, long title) { }

    record Holder<T>(T value) { }

    record Vague(int id, Runnable task) { }

    record Foreign(int id, Thread thread) { }

    @PrimaryKey({"number", "price", "id", "at", "name"})
    record Keyed(long number, BigDecimal price, UUID id, Instant at, String name) { }

    @PrimaryKey("id")
    record Mapped(int id, Map<String, Integer> counts, Map<Size, Map<String, Point>> places,
            List<Map<String, String>> rows, Map<Integer, String> years) { }

    @PrimaryKey("id")
    record Titled(int id, Map<String, String> titles) { }

    interface HibernateProxy { }

    static class Maker {
        int founded;
    }

    static final class LazyMaker extends Maker implements HibernateProxy { }

    @PrimaryKey("id")
    record Made(int id, Maker maker, List<Maker> others) { }

    /** Ends in the middle of a cycle, or waits there for the end of its input. */
    static final class Unfinished {
        private Unfinished() { }

        public static void main(String[] arguments) {
            Producer.builder(arguments[0]).build().runCycle(cycle -> {
                cycle.add(new Made(1, null, null));
                System.out.println();
                System.in.read();
                Runtime.getRuntime().halt(0);
            });
        }
    }

    @Test
    void seededObjectsReturnEqual() {
        List<Sample> samples = IntStream.range(0, 500).mapToObj(number -> sample()).toList();
        Table table = dataset.publish(samples).open().state().table("Sample");
        assertEquals(samples.size(), table.size());
        samples.forEach(sample -> assertEquals(sample, read(table.get(sample.id))));

        Struct found = dataset.publish(List.of(new Arrayed("", new byte[] {0, -1}, new int[] {3, 1}, List.of())))
                .open().state().table("Arrayed").get("");
        assertArrayEquals(new byte[] {0, -1}, found.get("bytes", byte[].class));
        assertEquals(List.of(3, 1), found.getList("numbers", Integer.class));
    }

    @Test
    void threadsAddSeveralTypesAndSharedObjectsBecomeRecords() {
        List<Person> people = IntStream.range(0, 3000).mapToObj(id -> new Person(id, "No. " + id)).toList();
        IntStream.range(0, 3000).forEach(id -> people.get(id).manager = people.get((id + 1) % 3000));
        Producer producer = builder().key(Item.class, "id").build();
        assertEquals(1, producer.runCycle(cycle -> {
            IntStream.range(0, 2000).parallel().forEach(number -> cycle.add(number % 2 == 0 ? new Item(number, "Tea")
                    : new Sale("Ulm", LocalDate.ofEpochDay(number), people.get(number % 7))));
            cycle.tag("source", "a=b c");
            cycle.message("--first");
        }));
        State state = dataset.open().state();
        assertEquals(Map.of("Item", 1000L, "Person", 3000L, "Sale", 1000L),
                state.types().stream().collect(Collectors.toMap(type -> type, type -> state.table(type).size())));
        assertEquals(Map.of("id", 2L, "name", "No. 2", "manager", 3L),
                state.follow(state.table("Sale").get("Ulm", LocalDate.ofEpochDay(9)), "clerk").toMap());
        assertEquals(Map.of("source", "a=b c"), state.tags());

        producer.runCycle(cycle -> {
            cycle.add(new Item(1, "Tea"));
            cycle.arguments("--allow-shrink", "--allow-empty");
        });
        assertEquals(0, dataset.open().state().table("Person").size());
    }

    @Test
    void theLastChangeOfAKeyCounts() {
        Producer producer = builder().build();
        LocalDate day = LocalDate.of(2026, 3, 4);
        List<String> shops = List.of("", "a,\"b\"\n", "kept", "back", "gone");
        producer.runCycle(cycle -> shops.forEach(shop -> cycle.add(new Sale(shop, day, new Person(1, "old")))));
        assertEquals(1, producer.runIncrementalCycle(changes -> { }));
        assertEquals(2, builder().build().runIncrementalCycle(changes -> {
            changes.deleteByKey(Sale.class, "", day);
            changes.delete(new Sale(shops.get(1), day, null));
            changes.deleteByKey(Sale.class, "back", day);
            changes.add(new Person(1, "new"));
            changes.addOrModify(new Sale("back", day, new Person(1, "old")));
            changes.add(new Sale("gone", day, new Person(2, "implied")));
            changes.deleteByKey(Sale.class, "gone", day);
            changes.deleteByKey(Person.class, 77);
        }));
        State state = dataset.open().state();
        assertEquals(List.of("back", "kept"), column(state.table("Sale"), "shop"));
        assertEquals(List.of("implied", "new"), column(state.table("Person"), "name"));
        rejects("[shop, day]", () -> producer.runIncrementalCycle(changes -> changes.deleteByKey(Sale.class, "a")));
    }

    @Test
    void aKeyIsTheSameInEachSpelling() {
        var id = new UUID(-1, -1);
        var back = new Keyed(1, BigDecimal.TEN, id, Instant.EPOCH, "a");
        Producer producer = builder().build();
        producer.runCycle(cycle -> List.of("a", "b", "c")
                .forEach(name -> cycle.add(new Keyed(1, BigDecimal.TEN, id, Instant.EPOCH, name))));
        producer.runIncrementalCycle(changes -> {
            changes.deleteByKey(Keyed.class, "1", 10, id.toString().toUpperCase(Locale.ROOT),
                    "1970-01-01T01:00:00+01:00", "a");
            changes.add(back);
            changes.deleteByKey(Keyed.class, BigDecimal.ONE, "10.0", id, new Date(0), 'b');
        });
        assertEquals(List.of("a", "c"), column(dataset.open().state().table("Keyed"), "name"));
        rejects("Keyed.number cannot be 1.5", () -> producer.runIncrementalCycle(
                changes -> changes.deleteByKey(Keyed.class, 1.5, 10, id, Instant.EPOCH, "a")));
    }

    @Test
    void aProxyIsNotStoredAsAnEmptyObject() {
        rejects("Hibernate.unproxy", () -> dataset.publish(List.of(new Made(1, new LazyMaker(), null))));
        rejects("Made.others", () -> dataset.publish(List.of(new Made(1, null, List.of(new LazyMaker())))));
        rejects("is a proxy", () -> builder().key(LazyMaker.class, "founded").types(LazyMaker.class).build());
        assertEquals(1, dataset.publish(List.of(new Made(1, new Maker() { }, null))).open().state().version());
    }

    @Test
    void theFilesOfAnEndedProcessAreDeletedButNotThoseOfARunningOne() throws Exception {
        Path temporary = Files.createDirectory(folder.resolve("temporary"));
        var processes = new ArrayList<Process>();
        try {
            for (int expected : List.of(1, 2, 2)) {
                processes.add(java("-Djava.io.tmpdir=" + temporary, Unfinished.class.getName(), dataset.url()).start());
                assertEquals('\n', processes.get(processes.size() - 1).getInputStream().read());
                assertEquals(expected, temporary.toFile().list().length);
                if (processes.size() == 2) {
                    processes.get(0).destroyForcibly().waitFor();
                }
            }
        } finally {
            processes.forEach(Process::destroyForcibly);
        }
    }

    @Test
    void aReplacedKeyCountsAsRemoved() {
        Producer producer = builder().key(Item.class, "id").maxRemoved("0").build();
        producer.runCycle(cycle -> cycle.add(new Item(1, "Tea")));
        var refused = assertThrows(RefusedException.class,
                () -> producer.runCycle(cycle -> cycle.add(new Item(2, "Tea"))));
        assertEquals("max removed", refused.findings().get(0).check());
    }

    @Test
    void aFailedCyclePublishesNothing() {
        Producer producer = builder().key(Item.class, "id").require("title!=bad")
                .minCount("Item", 2).build();
        Producer.Populator<Cycle> good = cycle -> IntStream.of(1, 2).forEach(id -> cycle.add(new Item(id, "Tea")));
        producer.runCycle(good);
        var refused = assertThrows(RefusedException.class,
                () -> producer.runCycle(cycle -> cycle.add(new Item(1, "bad"))));
        assertEquals(List.of("minimum count", "require"),
                refused.findings().stream().map(RefusedException.Finding::check).sorted().toList());
        contains("Item", refused.findings().get(0).message());

        var failure = new IOException("the database is gone");
        assertSame(failure, assertThrows(HollowcastException.class, () -> producer.runCycle(cycle -> {
            cycle.add(new Item(3, "Cup"));
            throw failure;
        })).getCause());
        rejects("Item.title: the text has half of a surrogate pair", () -> producer.runCycle(cycle -> {
            good.populate(cycle);
            assertThrows(IllegalArgumentException.class, () -> cycle.add(new Item(3, "\uDFAC\uD83C")));
        }));
        fails(Kind.INVALID, () -> producer.runCycle(cycle -> {
            good.populate(cycle);
            cycle.add(new Item(1, "the same key"));
        }));
        var escaped = new ArrayList<Cycle>();
        assertEquals(1, producer.runCycle(cycle -> {
            good.populate(cycle);
            escaped.add(cycle);
        }));
        assertThrows(IllegalStateException.class, () -> escaped.get(0).add(new Item(4, "late")));
        fails(Kind.UNAVAILABLE, () -> builder().key(Item.class, "id").program(folder.resolve("absent")).build()
                .runCycle(good));
    }

    @Test
    void fieldsComeAndGoButAChangedOneNeedsConsent() {
        dataset.publish(Item.class, "id", List.of(new Item(1, "Tea")));
        builder().key(Wider.class, "id").typeName(Wider.class, "Item").allowMissing("title").build()
                .runIncrementalCycle(changes -> changes.add(new Wider(1.5, 2)));
        Table items = dataset.open().state().table("Item");
        assertEquals(Map.of("id", 1L, "title", "Tea"), items.get(1).toMap());
        assertEquals(Map.of("id", 2L, "price", 1.5), items.get(2).toMap());

        ProducerBuilder changed = builder().key(Changed.class, "id").typeName(Changed.class, "Item");
        Producer.Populator<Cycle> records = cycle -> cycle.add(new Changed(1, 5));
        contains("title", assertThrows(HollowcastException.class, () -> changed.build().runCycle(records)));
        changed.arguments("--accept-break").build().runCycle(records);
        assertEquals(5, dataset.open().state().table("Item").get(1).getLong("title"));
        assertNull(dataset.publish(Changed.class, "id", List.of()).open().state().table("Changed").get(1));
    }

    @Test
    void mapsWithTextKeysAreObjects() throws Exception {
        var counts = new HashMap<>(Map.of("b\"", 1, "", 2));
        counts.put("a", null);
        Struct found = dataset.publish(List.of(new Mapped(1, counts, Map.of(Size.LARGE, Map.of("x", new Point(1.5, 2))),
                List.of(Map.of("k", "v"), Map.of()), Map.of(7, "c")))).open().state().table("Mapped").get(1);
        assertEquals("""
                {"id":1,"counts":{"":2,"a":null,"b\\"":1},"places":{"LARGE":{"x":{"x":1.5,"floor":2}}},\
                "rows":[{"k":"v"},{}],"years":[{"key":7,"value":"c"}]}""", Json.of(found));
        assertEquals(Json.of(found) + "\n", run("export"));
    }

    @Test
    void aMapContinuesThatOfGoUnlessItIsLikeHollow() throws Exception {
        Files.writeString(folder.resolve("declared"), """
                table Titled Titled id
                struct Titled.TitlesEntry
                field key Text optional
                field value Text required - - -
                struct Titled
                field id Int32 required - - -
                field titles List(Struct(Titled.TitlesEntry)) required map - -
                """);
        Files.writeString(folder.resolve("go.jsonl"), "{\"id\":1,\"titles\":{\"de\":\"Tee\"}}");
        run("publish", "Titled=go.jsonl", "--declare=declared");
        var tea = new Titled(1, Map.of("en", "Tea"));
        assertEquals(2, builder().build().runIncrementalCycle(changes -> changes.add(tea)));
        assertEquals(tea.titles, dataset.open().state().table("Titled").get(1).get("titles", Object.class));

        builder().likeHollow(true).typeName(Titled.class, "Bridged").arguments("--keep-type=Titled").build()
                .runCycle(cycle -> cycle.add(tea));
        contains("\"titles\":[{\"key\":\"en\",\"value\":\"Tea\"}]", run("export", "--type=Bridged"));
    }

    @Test
    void aColumnIsNotIgnored() {
        rejects("--column has no effect", () -> builder().arguments("--column", "price=decimal(9,2)"));
        rejects("--column has no effect",
                () -> builder().build().runCycle(cycle -> cycle.arguments("--column=a=Text")));
    }

    @Test
    void errorsNameClassAndField() {
        rejects("$Item has no key", () -> builder().types(Item.class).build());
        rejects("key of Item has the field di", () -> builder().types(Item.class).key(Item.class, "di").build());
        rejects("$Holder.value has the type T", () -> builder().types(Holder.class).build());
        rejects("$Vague.task is a java.lang.Runnable", () -> builder().types(Vague.class).build());
        rejects("$Foreign.thread is a java.lang.Thread", () -> builder().types(Foreign.class).build());
        rejects("both be called Item",
                () -> builder().types(Item.class, Wider.class).typeName(Wider.class, "Item").build());
        rejects("Sale.shop: a key", () -> dataset.publish(List.of(new Sale(null, LocalDate.EPOCH, null))));
        rejects("Arrayed.points: an element",
                () -> dataset.publish(List.of(new Arrayed("a", null, null, Arrays.asList((Point) null)))));
    }

    private static List<String> column(Table table, String field) {
        return table.stream().map(record -> record.getString(field)).sorted().toList();
    }

    private Sample sample() {
        var counts = new HashMap<LocalDate, Integer>();
        random.ints(random.nextInt(3), -9999, 9999).forEach(day -> counts.put(LocalDate.ofEpochDay(day), any(day)));
        return new Sample(new UUID(random.nextLong(), random.nextLong()), pick(Byte.MIN_VALUE, (byte) 7),
                pick('\0', '\uFFFF'), pick(Integer.MIN_VALUE, random.nextInt()),
                pick(Long.MIN_VALUE, (long) Integer.MIN_VALUE, random.nextLong()), any(Long.MIN_VALUE, 0L),
                pick(Float.intBitsToFloat(random.nextInt()), 7.038531e-26f, -0f, Float.NaN),
                pick(Double.longBitsToDouble(random.nextLong()), Double.NEGATIVE_INFINITY, Double.NaN),
                random.nextBoolean(), any(text()), any(Size.values()), Optional.ofNullable(any(text())),
                any(moment(), Instant.MAX), any(Date.from(moment())), any(LocalDate.ofEpochDay(random.nextInt(99_999))),
                any(LocalTime.NOON, LocalTime.MAX), any(LocalDateTime.ofInstant(moment(), ZoneOffset.UTC)),
                any(Duration.ofNanos(random.nextLong())),
                any(BigDecimal.valueOf(random.nextLong() | 1, random.nextInt(30))), any(point()),
                any(List.of(), List.of(moment(), moment())), any(Set.of("", "b" + text())),
                any(Set.of(point(), point())), any(counts));
    }

    @SuppressWarnings("unchecked")
    private static Sample read(Struct found) {
        Map<LocalDate, Integer> counts = found.isNull("counts") ? null : new HashMap<>();
        if (counts != null) {
            ((Map<LocalDate, Long>) found.get("counts", Map.class))
                    .forEach((day, count) -> counts.put(day, count == null ? null : count.intValue()));
        }
        return new Sample(found.get("id", UUID.class), (byte) found.getInt("tiny"), (char) found.getInt("letter"),
                found.getInt("small"), found.getLong("large"), found.get("boxed", Long.class),
                found.get("single", Float.class), found.getDouble("twice"), found.getBoolean("flag"),
                found.getString("text"), found.isNull("size") ? null : Size.valueOf(found.getString("size")),
                Optional.ofNullable(found.getString("note")), found.get("at", Instant.class),
                found.isNull("old") ? null : Date.from(found.get("old", Instant.class)),
                found.get("day", LocalDate.class), found.get("time", LocalTime.class),
                found.get("local", LocalDateTime.class), found.get("span", Duration.class),
                found.get("price", BigDecimal.class), point(found.get("point", Struct.class)),
                found.isNull("moments") ? null : found.getList("moments", Instant.class),
                found.isNull("tags") ? null : Set.copyOf(found.getList("tags", String.class)),
                found.isNull("points") ? null : found.getList("points", Struct.class).stream()
                        .map(ProducerTest::point).collect(Collectors.toSet()), counts);
    }

    private static Point point(Struct found) {
        return found == null ? null : new Point(found.getDouble("x"), found.get("floor", Integer.class));
    }

    private Point point() {
        return new Point(random.nextDouble(), any(random.nextInt()));
    }

    private Instant moment() {
        return Instant.ofEpochSecond(random.nextInt(), pick(0, random.nextInt(1_000_000_000)));
    }

    private String text() {
        return pick("", "null", "Größe 名", "\"\\\n\0 and on", "\uD83C\uDFAC\uD83C\uDFAC");
    }

    /** Returns one of the values, or null. */
    @SafeVarargs
    private <T> T any(T... values) {
        return random.nextInt(5) == 0 ? null : values[random.nextInt(values.length)];
    }

    @SafeVarargs
    private <T> T pick(T... values) {
        return values[random.nextInt(values.length)];
    }
}
