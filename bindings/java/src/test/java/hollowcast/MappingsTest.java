package hollowcast;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.lang.ref.Reference;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class MappingsTest extends Fixture {
    private static final long SECOND = 1_000_000_000L;

    private final Collector collector = new Collector();
    private final long now = System.nanoTime();

    @Test
    void theOldMappingsOfAllConsumersForceOneCollectionAMinute() throws Exception {
        Path path = sparse("large", 33 << 20);
        ByteBuffer first = new Mappings(collector).map(path, 33 << 20);
        assertFalse(collector.collectIfMuch(now));
        ByteBuffer second = new Mappings(collector).map(path, 33 << 20);
        assertEquals(List.of(true, false, true, false), IntStream.of(0, 59, 100, 300)
                .mapToObj(seconds -> collector.collectIfMuch(now + seconds * SECOND)).toList());
        Reference.reachabilityFence(List.of(first, second));
    }

    @Test
    void theNumberOfMappingsCountsForTheProcess() throws Exception {
        Path path = sparse("small", 8);
        var kept = new ArrayList<ByteBuffer>();
        while (kept.size() < 10_000) {
            kept.add(new Mappings(collector).map(path, 8));
        }
        assertFalse(collector.collectIfMuch(now));
        kept.add(new Mappings(collector).map(path, 8));
        assertTrue(collector.collectIfMuch(now));
        Reference.reachabilityFence(kept);
    }

    @Test
    void theLimitOfMappingsHastensCollectionsAndIsNamed() throws Exception {
        Path path = sparse("small", 8);
        var limited = new Collector(80);
        var kept = new ArrayList<ByteBuffer>();
        while (kept.size() < 70) {
            kept.add(new Mappings(limited).map(path, 8));
        }
        String message = assertThrows(IOException.class, () -> new Mappings(limited).map(path, 8)).getMessage();
        assertTrue(message.contains("80 mappings") && message.contains("vm.max_map_count"), message);
        assertTrue(limited.collectIfMuch(now));
        kept.clear();
        assertTrue(limited.collectIfMuch(now + 30 * SECOND));
        assertEquals(8, new Mappings(limited).map(path, 8).capacity());
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void aReleaseEndsWhenTheFilesAreUnmapped() throws Exception {
        Path path = sparse("old", 1 << 16);
        var kept = new ArrayList<ByteBuffer>();
        while (kept.size() < 2000) {
            kept.add(new Mappings(collector).map(path, 1 << 16));
        }
        // Those who ask together share a collection, and one that frees nothing is repeated ever more rarely.
        assertEquals(List.of(true, false, true, false), IntStream.of(0, 0, 20, 21)
                .mapToObj(seconds -> collector.release(now + seconds * SECOND)).toList());
        kept.clear();
        assertTrue(collector.release(now + 100 * SECOND));
        assertFalse(Files.readString(Path.of("/proc/self/maps")).contains(path.toString()));
        assertFalse(collector.release(now + 1000 * SECOND));
    }

    @Test
    void aMappingIsUsedAgainOnlyForTheSameWholeFile() throws Exception {
        var mappings = new Mappings(collector);
        Path path = sparse("file", 8192);
        ByteBuffer first = mappings.map(path, 8192);
        assertSame(first, mappings.map(path, 8192));
        sparse("file", 100);
        assertThrows(IOException.class, () -> mappings.map(path, 8192));
        Files.delete(path);
        assertNotSame(first, mappings.map(sparse("file", 8192), 8192));
        assertEquals(2 * 8192, mappings.usage().bytes());
    }

    @ParameterizedTest
    @ValueSource(strings = {"rm -f \"$0\"", "chmod u+w \"$0\"; : > \"$0\"", "cp \"$0\" new; chmod u+w \"$0\"; "
        + ": > \"$0\"; mv -f new \"$0\""})
    void damagedFilesHealWithTheNextVersion(String damage) throws Exception {
        String[] records = IntStream.range(0, 2000)
                .mapToObj(id -> "{\"id\": " + id + ", \"title\": \"No. " + id + "\"}").toArray(String[]::new);
        Consumer consumer = dataset.publish("Movie", "id", records).open(builder -> builder.onFailure(failure -> { }));
        run(new ProcessBuilder("find", "state/segments", "-type", "f", "-exec", "sh", "-c", damage, "{}", ";"));
        run("set", "5", "title=Five");
        until(() -> refreshes(consumer));
        State state = consumer.state();
        assertEquals(List.of("Five", "No. 1999"), List.of(title(state, 5), title(state, 1999)));
    }

    @ParameterizedTest
    @CsvSource({
        "-Xss1m, true, false, 1 collections; full$",
        "-Xss1m, false, false, 0 collections; full; old versions .* forceCollections.false.",
        "-Xss1m, true, true, 1 collections; full; old versions .* the program still refers",
        "-XX:+DisableExplicitGC, true, false, 0 collections; full; old versions .* -XX:.DisableExplicitGC",
    })
    void aFullDiskForcesACollectionOrTellsWhyNot(String option, boolean isAllowed, boolean keeps, String expected)
            throws Exception {
        movies().publish("Movie", "id", SOLARIS.replace("Solaris", "Solyaris"));
        // This agent has no room for the way back to version 2.
        Path agent = script("agent", """
                exec 3>&1
                while read -r line; do case $line in
                    *' pin 2') echo "${line%% *} release" >&3;;
                    *' released') echo "${line%% *} error unavailable full" >&3;;
                    *) echo "$line";;
                esac; done | "$HOLLOWCAST_PROGRAM" "$@\"""");
        String output = run(java(option, "-Xmn200m", "-Xlog:gc:gc.log", Full.class.getName(), dataset.url(), "" + agent,
                "" + isAllowed, "" + keeps));
        long count = Files.readAllLines(folder.resolve("gc.log")).stream().filter(line -> line.contains("System.gc"))
                .count();
        String found = count + " collections; " + output.lines().reduce((first, second) -> second).orElseThrow();
        assertTrue(found.matches(expected + ".*"), found);
    }

    /** Retires a version, and asks for one that does not fit. Another consumer allows collections. */
    static final class Full {
        public static void main(String[] arguments) {
            try (Consumer other = Consumer.builder(arguments[0]).stateDirectory(Path.of("other")).start();
                    Consumer consumer = Consumer.builder(arguments[0]).agent(Path.of(arguments[1]))
                            .stateDirectory(Path.of("own")).forceCollections(Boolean.parseBoolean(arguments[2]))
                            .start(Duration.ofMinutes(1))) {
                List<State> kept = Boolean.parseBoolean(arguments[3]) ? List.of(consumer.state()) : List.of();
                consumer.pin(1);
                System.out.println(assertThrows(HollowcastException.class, () -> consumer.pin(2)).getMessage());
                Reference.reachabilityFence(Stream.of(kept, other));
            }
        }
    }

    /**
     * The consumer made young objects that led to the old state or its files, and a concurrent collection takes those
     * for alive. So it needed as many collections as an object needs to grow old.
     */
    @Test
    void oneConcurrentCollectionFreesAnOldVersion() throws Exception {
        var random = new Random(1);
        for (int version = 1; version <= 2; version++) {
            dataset.publish("Movie", "id", IntStream.range(0, 3000).mapToObj(
                    id -> "{\"id\": " + id + ", \"title\": \"" + new BigInteger(400, random).toString(36) + "\"}")
                    .toArray(String[]::new));
            run("snapshot");
        }
        run(java("-XX:-UseSerialGC", "-XX:+UseG1GC", "-Xmx128m", "-Xmn16m", "-XX:+ExplicitGCInvokesConcurrent",
                Aged.class.getName(), dataset.url()));
    }

    /** Lets a version grow old, leaves it, and collects once. */
    static final class Aged {
        static volatile byte[] garbage;

        record Movie(String title) { }

        public static void main(String[] arguments) throws InterruptedException {
            try (Consumer consumer = Consumer.builder(arguments[0]).stateDirectory(Path.of("own")).pinned(1)
                    .onChange((old, next) -> Stream.ofNullable(old).forEach(state -> state.table(Movie.class)))
                    .start()) {
                for (int count = 0; count < 400_000; count++) {
                    garbage = new byte[1000];
                }
                consumer.state().types();
                consumer.state().table(Movie.class);
                consumer.pin(2);
                consumer.refresh();
                assertTrue(consumer.status().retiredBytes() > 100_000);
                assertTrue(Collector.OF_PROCESS.release(System.nanoTime()));
                for (int attempt = 0; attempt < 500 && consumer.status().retiredBytes() > 0; attempt++) {
                    Thread.sleep(20);
                }
                assertEquals(0, consumer.status().retiredBytes());
            }
        }
    }

    private Path sparse(String name, int length) throws IOException {
        try (var file = new RandomAccessFile(folder.resolve(name).toFile(), "rw")) {
            file.setLength(length);
        }
        return folder.resolve(name);
    }
}
