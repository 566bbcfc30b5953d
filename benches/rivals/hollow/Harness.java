import com.netflix.hollow.api.consumer.HollowConsumer;
import com.netflix.hollow.api.consumer.fs.HollowFilesystemBlobRetriever;
import com.netflix.hollow.api.producer.HollowProducer;
import com.netflix.hollow.api.producer.fs.HollowFilesystemPublisher;
import com.netflix.hollow.core.index.HollowHashIndex;
import com.netflix.hollow.core.index.HollowPrimaryKeyIndex;
import com.netflix.hollow.core.read.engine.object.HollowObjectTypeReadState;
import com.netflix.hollow.core.write.objectmapper.HollowInline;
import com.netflix.hollow.core.write.objectmapper.HollowPrimaryKey;
import com.netflix.hollow.core.write.objectmapper.RecordPrimaryKey;
import com.sun.management.ThreadMXBean;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.logging.LogManager;

/**
 * A producer and a consumer of Netflix Hollow. Commands come from src/programs/hollow.rs, with records as src/packed.rs writes them.
 * Each reply is a line of numbers. Times are in nanoseconds.
 */
public class Harness {
    static final DataInputStream INPUT = new DataInputStream(new BufferedInputStream(System.in));
    static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    static final int RATINGS = 5;

    HollowProducer.Incremental producer;
    long version;
    HollowConsumer consumer;
    HollowObjectTypeReadState movies;
    HollowPrimaryKeyIndex byId;
    HollowHashIndex byTitle;
    int yearField, titleField;
    /** The compiler does not know that this is zero, so `key ^ (last & zero)` waits for the last answer. */
    int zero;

    public static void main(String[] arguments) throws Exception {
        LogManager.getLogManager().reset();
        // Otherwise each delta rebuilds the index of keys too.
        System.setProperty("com.netflix.hollow.core.index.HollowPrimaryKeyIndex.allowDeltaUpdate", "true");
        Harness harness = new Harness();
        for (String command = readText(); !command.isEmpty(); command = readText()) {
            long[] reply = switch (command) {
                case "begin" -> harness.begin(Path.of(readText()), readList(INPUT.readInt(), Movie::new));
                case "change" -> harness.change(readList(INPUT.readInt(), Movie::new), readIds());
                default -> harness.answer(command, readIds(), readList(INPUT.readInt(), Harness::readText));
            };
            for (long number : reply) System.out.print(number + " ");
            System.out.println();
        }
    }

    long[] begin(Path folder, List<Movie> all) {
        HollowProducer first = producerIn(folder).build();
        long build = time(() -> first.runCycle(state -> all.parallelStream().forEach(state::add)));
        producer = producerIn(folder).buildIncremental();
        producer.initializeDataModel(Movie.class);
        producer.restore(version, new HollowFilesystemBlobRetriever(folder));
        long start = time(() -> startConsumer(folder));
        long bytes = consumer.getStateEngine().calcApproxDataSize() + byId.approxHeapFootprintInBytes();
        return new long[] {version, build, start, bytes, byTitle.approxHeapFootprintInBytes()};
    }

    HollowProducer.Builder<?> producerIn(Path folder) {
        return HollowProducer.withPublisher(new HollowFilesystemPublisher(folder))
            .withBlobStagingDir(folder.resolve("staged").toFile())
            .withVersionMinter(() -> ++version)
            .withNumStatesBetweenSnapshots(1000)
            .noIntegrityCheck();
    }

    void startConsumer(Path folder) {
        consumer = HollowConsumer.withBlobRetriever(new HollowFilesystemBlobRetriever(folder)).build();
        consumer.triggerRefreshTo(version);
        movies = (HollowObjectTypeReadState) consumer.getStateEngine().getTypeState("Movie");
        yearField = movies.getSchema().getPosition("year");
        titleField = movies.getSchema().getPosition("title");
        byId = new HollowPrimaryKeyIndex(consumer.getStateEngine(), "Movie", "id");
        byId.listenForDeltaUpdates();
        byTitle = new HollowHashIndex(consumer.getStateEngine(), "Movie", "", "title");
        byTitle.listenForDeltaUpdates();
    }

    long[] change(List<Movie> upserts, int[] removed) {
        long publish = time(() -> producer.runIncrementalCycle(state -> {
            upserts.forEach(state::addOrModify);
            for (int id : removed) state.delete(new RecordPrimaryKey("Movie", new Object[] {id}));
        }));
        long refresh = time(() -> consumer.triggerRefreshTo(version));
        long back = time(() -> consumer.triggerRefreshTo(version - 1));
        consumer.triggerRefreshTo(version);
        return new long[] {version, publish, refresh, back};
    }

    long[] answer(String question, int[] ids, List<String> titles) {
        long allocated = THREADS.getCurrentThreadAllocatedBytes();
        long begun = System.nanoTime();
        long sum = switch (question) {
            case "Key" -> yearsIsolated(ids);
            case "KeyLoop", "KeyBatch" -> yearsInLoop(ids);
            case "KeyText" -> titlesIsolated(ids);
            case "Index" -> yearsByTitle(titles);
            case "Scan" -> allYears();
            default -> throw new IllegalArgumentException(question);
        };
        return new long[] {sum, System.nanoTime() - begun, THREADS.getCurrentThreadAllocatedBytes() - allocated};
    }

    long yearsIsolated(int[] ids) {
        long sum = 0;
        for (int id : ids) sum += movies.readInt(byId.getMatchingOrdinal(id ^ ((int) sum & zero)), yearField);
        return sum;
    }

    long yearsInLoop(int[] ids) {
        long sum = 0;
        for (int id : ids) sum += movies.readInt(byId.getMatchingOrdinal(id), yearField);
        return sum;
    }

    long titlesIsolated(int[] ids) {
        long sum = 0;
        for (int id : ids) {
            String title = movies.readString(byId.getMatchingOrdinal(id ^ ((int) sum & zero)), titleField);
            sum += title.charAt(title.length() - 1);
        }
        return sum;
    }

    long yearsByTitle(List<String> titles) {
        long sum = 0;
        for (int at = 0; at < titles.size(); at++) {
            sum += movies.readInt(byTitle.findMatches(titles.get(at ^ ((int) sum & zero))).iterator().next(), yearField);
        }
        return sum;
    }

    long allYears() {
        long sum = 0;
        BitSet ordinals = movies.getPopulatedOrdinals();
        for (int at = ordinals.nextSetBit(0); at >= 0; at = ordinals.nextSetBit(at + 1)) sum += movies.readInt(at, yearField);
        return sum;
    }

    /** Collects garbage first, so that no step pays for the one before. */
    static long time(Runnable work) {
        System.gc();
        long begun = System.nanoTime();
        work.run();
        return System.nanoTime() - begun;
    }

    /** Returns an empty text at the end of the input. */
    static String readText() throws Exception {
        return new String(INPUT.readNBytes(Math.max(0, INPUT.read())), StandardCharsets.UTF_8);
    }

    static int[] readIds() throws Exception {
        return readList(INPUT.readInt(), INPUT::readInt).stream().mapToInt(id -> id).toArray();
    }

    static <T> List<T> readList(int length, Callable<T> readElement) throws Exception {
        List<T> list = new ArrayList<>(length);
        while (list.size() < length) list.add(readElement.call());
        return list;
    }

    @HollowPrimaryKey(fields = "id")
    static class Movie {
        int id = INPUT.readInt();
        int year = INPUT.readUnsignedShort();
        @HollowInline String title = readText();
        List<String> genres = readList(INPUT.readUnsignedByte(), Harness::readText);
        List<Rating> ratings = readList(RATINGS, Rating::new);

        Movie() throws Exception {}
    }

    static class Rating {
        int userId = INPUT.readInt();
        float score = INPUT.readFloat();
        long timestamp = INPUT.readLong();

        Rating() throws Exception {}
    }
}
