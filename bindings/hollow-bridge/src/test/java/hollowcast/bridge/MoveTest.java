package hollowcast.bridge;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.netflix.hollow.api.producer.HollowProducer;
import com.netflix.hollow.core.write.objectmapper.HollowInline;
import com.netflix.hollow.core.write.objectmapper.HollowPrimaryKey;
import com.netflix.hollow.core.write.objectmapper.HollowTransient;
import com.netflix.hollow.core.write.objectmapper.HollowTypeName;
import hollowcast.HollowcastException;
import hollowcast.PrimaryKey;
import hollowcast.Producer;
import hollowcast.ProducerBuilder;
import hollowcast.bridge.SameAnswersTest.Actor;
import hollowcast.bridge.SameAnswersTest.Movie;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Timestamp;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.MonthDay;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Currency;
import java.util.Date;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;

/** The producer takes over from the bridge. Hollow and a stored sample decide what the records must be. */
class MoveTest extends Fixture {
    private static final String CLASS_PATH = System.getProperty("java.class.path");

    enum Planet {
        MARS(0.38);

        final double gravity;

        Planet(double gravity) {
            this.gravity = gravity;
        }
    }

    static class Base {
        private long inherited = Long.MIN_VALUE;
        transient int cache = 1;
    }

    static class Weighted {
        float weight;
        String unit;

        Weighted(float weight, String unit) {
            this.weight = weight;
            this.unit = unit;
        }
    }

    static class Wrapper {
        @HollowInline
        String value = "wrapped";
    }

    @HollowTypeName(name = "odd_one")
    @HollowPrimaryKey(fields = {"uuid.leastSigBits", "number", "owner"})
    static class Odd extends Base {
        int number = Integer.MIN_VALUE;
        MappingTest.Owner owner = new MappingTest.Owner();
        @HollowTypeName(name = "Buyer")
        MappingTest.Owner buyer = new MappingTest.Owner();
        @HollowTransient
        Thread ignored;
        byte tiny = Byte.MIN_VALUE;
        char letter;
        Short boxed = Short.MIN_VALUE;
        @HollowInline
        Short inline = Short.MIN_VALUE;
        @HollowInline
        Double inlineNaN = Double.NaN;
        Double boxedNaN = Double.NaN;
        char[] letters = {'a', 'é'};
        Planet planet = Planet.MARS;
        Wrapper wrapper = new Wrapper();
        Date date = new Date(86_400_000);
        UUID uuid = new UUID(1, -2);
        Instant at = Instant.ofEpochSecond(5, 6);
        Duration span = Duration.ofMillis(-1500);
        LocalDateTime local = LocalDateTime.of(2026, 3, 4, 0, 6, 7, 8);
        OffsetDateTime offset = OffsetDateTime.parse("2026-03-04T05:06:07+01:00");
        Currency currency = Currency.getInstance("EUR");
        URI link = URI.create("urn:isbn:1");
        Year year = Year.of(2026);
        YearMonth month = YearMonth.of(2026, 3);
        MonthDay annual = MonthDay.of(3, 4);
        Period period = Period.of(1, 2, 3);
        OffsetTime opens = OffsetTime.parse("05:06:07+01:00");
        List<Short> shorts = List.of(Short.MIN_VALUE, (short) 1);
        Set<Weighted> weights = Set.of(new Weighted(0.7f, "名"), new Weighted(0.7f, "\uD83C\uDFAC"),
                new Weighted(0.69999f, "g"), new Weighted(1e10f, "g"), new Weighted(1e10f, "g"));
        @HollowTypeName(name = "Prices")
        Map<String, Float> prices = Map.of("b", Float.NaN, "a", 0.1f);
        List<Map<Date, Set<Long>>> nested = List.of(Map.of(new Date(1), Set.of(10L, 9L, 8L, -1L, 700L)));
    }

    @HollowPrimaryKey(fields = "id")
    static class Annotated {
        int id = 1;
        Date at = new Date(5);
    }

    @PrimaryKey("id")
    record Plain(int id, Date at) { }

    abstract static class Shape {
        int corners = 3;
    }

    @HollowPrimaryKey(fields = "id")
    static class Lossy {
        int id = 1;
        char letter;
        Planet planet = Planet.MARS;
        Locale locale = Locale.UK;
        ZoneId zone = ZoneId.of("Asia/Tokyo");
        Timestamp at = new Timestamp(1234);

        List<Object> values() {
            return List.of(letter, planet, locale, zone, at);
        }
    }

    @HollowPrimaryKey(fields = "id")
    static class Drawn {
        int id = 1;
        Shape shape = new Shape() { };
    }

    @Test
    void theProducerAddsTheValuesThatHollowLoses() throws Exception {
        produce(producer(), new Lossy(), new Drawn());
        bridge().catchUp();
        contains(assertThrows(IllegalArgumentException.class, () -> newest().table(Lossy.class).get(1)).getMessage(),
                "Lossy.locale: Hollow has not stored");
        var lossy = new Lossy();
        lossy.locale = Locale.JAPAN;
        lossy.zone = ZoneId.of("Europe/Oslo");
        lossy.at = new Timestamp(-5678);
        assertEquals(2, ours().build().runCycle(cycle -> List.of(new Drawn(), lossy).forEach(cycle::add)));
        assertEquals(lossy.values(), newest().table(Lossy.class).get(1).values());
    }

    @Test
    void theProducerContinuesWhatTheBridgeHasPublished() throws Exception {
        List<Object> objects = objects();
        produce(producer(), objects.toArray());
        bridge().catchUp();
        continues(objects, 1);
    }

    /** The sample is what the bridge of commit 80de5a93 has published for {@link #objects}. Neither may change. */
    @Test
    void bothContinueAStoredDatasetOfTheBridge() throws Exception {
        run("cp", "-R", Path.of("src/test/bridged").toAbsolutePath().toString(), url());
        List<Object> objects = objects();
        HollowProducer hollow = producer();
        produce(hollow, objects.toArray());
        assertEquals(1, ours().build().runCycle(cycle -> objects.forEach(cycle::add)));

        ((Movie) objects.get(0)).title = "bridged";
        produce(hollow, objects.toArray());
        bridge().catchUp();
        assertOneChangeByADelta(2, "bridged");
        continues(objects, 2);
    }

    @Test
    void classesMayLoseTheAnnotationsOfHollow() throws Exception {
        produce(producer(), new Annotated());
        bridge().catchUp();
        ProducerBuilder builder = ours().typeName(Plain.class, "Annotated");
        Object same = new Plain(1, new Date(5));
        contains(assertThrows(HollowcastException.class, () -> builder.build().runCycle(cycle -> cycle.add(same)))
                .getMessage(), "likeHollow(true)");
        assertEquals(1, builder.likeHollow(true).build().runCycle(cycle -> cycle.add(same)));
    }

    @Test
    void theServiceOfThePageAnswersTheSameBeforeAndAfter() throws Exception {
        var programs = Pattern.compile("(?s)\n```java\n(.*?\nclass (\\w+).*?)```")
                .matcher(Files.readString(Path.of("../../docs/from-hollow.md")));
        while (programs.find()) {
            Files.writeString(folder.resolve(programs.group(2) + ".java"), programs.group(1));
        }
        compile(folder);
        contains(run("java", "-cp", ".:" + CLASS_PATH, "Before"), "Stalker (1979)\n");
        run("java", "-cp", CLASS_PATH, "hollowcast.bridge.Main", "blobs", "movies", "--once");
        assertEquals("Stalker (1979)\n", run("java", "-cp", ".:" + CLASS_PATH, "After"));
        assertEquals(1, run(program(), "versions", "movies", "--json").split("\"restores\":").length - 1);
    }

    private void continues(List<Object> objects, long version) throws Exception {
        Producer producer = ours().types(Movie.class).build();
        assertEquals(version, producer.runCycle(cycle -> objects.parallelStream().forEach(cycle::add)));
        var movie = (Movie) objects.get(0);
        movie.title = "complete";
        producer.runCycle(cycle -> objects.forEach(cycle::add));
        assertOneChangeByADelta(version + 1, "complete");
        movie.title = "incremental";
        ours().build().runIncrementalCycle(changes -> changes.addOrModify(movie));
        assertOneChangeByADelta(version + 2, "incremental");
    }

    private void assertOneChangeByADelta(long version, String title) throws Exception {
        assertEquals(version, newest().version());
        assertEquals(title, newest().table("Movie").get(0).getString("title"));
        String newest = run(program(), "versions", url(), "--json").split("\"restores\":")[0];
        assertEquals(List.of("\"changed\":1"), Pattern.compile("\"(added|removed|changed)\":[1-9]\\d*").matcher(newest)
                .results().map(count -> count.group()).toList(), newest);
        assertTrue(Pattern.compile("\"delta\":\\d").matcher(newest).find(), newest);
    }

    private static List<Object> objects() {
        var random = new SameAnswersTest();
        List<Actor> actors = IntStream.range(0, 30).mapToObj(random::actor).toList();
        var objects = new ArrayList<Object>(IntStream.range(0, 200).mapToObj(id -> random.movie(id, actors)).toList());
        objects.addAll(List.of(new Odd(), new MappingTest.Card(), new MappingTest.Measurements(),
                new MappingTest.Measurements(), "alone"));
        return objects;
    }

    private ProducerBuilder ours() {
        return Producer.builder(url()).stateDirectory(folder.resolve("state"));
    }

    private static String program() {
        return System.getenv().getOrDefault("HOLLOWCAST_PROGRAM", "hollowcast");
    }

    private static void compile(Path sources) throws Exception {
        try (Stream<Path> files = Files.walk(sources)) {
            Stream<String> options = Stream.of("-proc:none", "-cp", CLASS_PATH, "-d", sources.toString());
            assertEquals(0, ToolProvider.getSystemJavaCompiler().run(null, null, null, Stream.concat(options,
                    files.map(Path::toString).filter(name -> name.endsWith(".java"))).toArray(String[]::new)));
        }
    }

    private String run(String... command) throws Exception {
        Path output = folder.resolve("output");
        var builder = new ProcessBuilder(command).directory(folder.toFile()).redirectErrorStream(true);
        builder.environment().put("HOLLOWCAST_STATE_DIR", "state");
        Process process = builder.redirectOutput(output.toFile()).start();
        try {
            assertEquals(0, process.waitFor(), Files.readString(output));
            return Files.readString(output);
        } finally {
            process.destroyForcibly();
        }
    }
}
