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
import java.nio.file.Path;
import java.util.BitSet;
import java.util.List;
import java.util.logging.LogManager;

/** A producer and a consumer of Netflix Hollow. */
final class HollowMovies extends Harness<HollowMovies.Movie> {
    private HollowProducer.Incremental producer;
    private Path store;
    private long version;
    private HollowConsumer consumer;
    private HollowObjectTypeReadState movies;
    private HollowPrimaryKeyIndex byId;
    private HollowHashIndex byTitle;
    private int yearField;
    private int titleField;

    public static void main(String[] arguments) throws Exception {
        LogManager.getLogManager().reset();
        // Otherwise each delta rebuilds the index of keys too.
        System.setProperty("com.netflix.hollow.core.index.HollowPrimaryKeyIndex.allowDeltaUpdate", "true");
        new HollowMovies().serve();
    }

    @Override
    Movie readMovie() throws Exception {
        return new Movie();
    }

    @Override
    long[] begin(Path folder, List<Movie> all) throws Exception {
        HollowProducer first = producerIn(folder).build();
        Time build = time(() -> first.runCycle(state -> all.parallelStream().forEach(state::add)));
        store = folder;
        producer = null;
        long start = time(() -> startConsumer(folder)).elapsed();
        long bytes = consumer.getStateEngine().calcApproxDataSize() + byId.approxHeapFootprintInBytes();
        return new long[] {version, build.elapsed(), build.cpu(), start, bytes, byTitle.approxHeapFootprintInBytes()};
    }

    @Override
    long open(Path download) throws Exception {
        // The collector of a new host would not have to visit these.
        producer = null;
        consumer = null;
        movies = null;
        byId = null;
        byTitle = null;
        return time(() -> startConsumer(download)).elapsed();
    }

    private HollowProducer.Builder<?> producerIn(Path folder) {
        return HollowProducer.withPublisher(new HollowFilesystemPublisher(folder))
            .withBlobStagingDir(folder.resolve("staged").toFile())
            .withVersionMinter(() -> ++version)
            .withNumStatesBetweenSnapshots(1000)
            .noIntegrityCheck();
    }

    private void startConsumer(Path folder) {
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

    @Override
    long[] change(List<Movie> upserts, int[] removed, List<String> oldTitles) throws Exception {
        if (producer == null) {
            producer = producerIn(store).buildIncremental();
            producer.initializeDataModel(Movie.class);
            producer.restore(version, new HollowFilesystemBlobRetriever(store));
        }
        Time publish = time(() -> producer.runIncrementalCycle(state -> {
            upserts.forEach(state::addOrModify);
            for (int id : removed) {
                state.delete(new RecordPrimaryKey("Movie", new Object[] {id}));
            }
        }));
        long refresh = time(() -> consumer.triggerRefreshTo(version)).elapsed();
        long back = time(() -> consumer.triggerRefreshTo(version - 1)).elapsed();
        consumer.triggerRefreshTo(version);
        return new long[] {version, publish.elapsed(), publish.cpu(), refresh, back};
    }

    @Override
    int year(int id) {
        return movies.readInt(byId.getMatchingOrdinal(id), yearField);
    }

    @Override
    String title(int id) {
        return movies.readString(byId.getMatchingOrdinal(id), titleField);
    }

    @Override
    int yearByTitle(String title) {
        return movies.readInt(byTitle.findMatches(title).iterator().next(), yearField);
    }

    @Override
    long allYears() {
        long sum = 0;
        BitSet ordinals = movies.getPopulatedOrdinals();
        for (int at = ordinals.nextSetBit(0); at >= 0; at = ordinals.nextSetBit(at + 1)) {
            sum += movies.readInt(at, yearField);
        }
        return sum;
    }

    @HollowPrimaryKey(fields = "id")
    static class Movie {
        int id;
        int year;
        @HollowInline String title;
        List<String> genres;
        List<Rating> ratings;

        Movie(int id, int year, String title, List<String> genres, List<Rating> ratings) {
            this.id = id;
            this.year = year;
            this.title = title;
            this.genres = genres;
            this.ratings = ratings;
        }

        /** Reads a movie from the input. */
        Movie() throws Exception {
            this(INPUT.readInt(), INPUT.readUnsignedShort(), readText(),
                readList(INPUT.readUnsignedByte(), Harness::readText), readList(RATINGS, Rating::new));
        }
    }

    static class Rating {
        int userId;
        float score;
        long timestamp;

        Rating(int userId, float score, long timestamp) {
            this.userId = userId;
            this.score = score;
            this.timestamp = timestamp;
        }

        /** Reads a rating from the input. */
        Rating() throws Exception {
            this(INPUT.readInt(), INPUT.readFloat(), INPUT.readLong());
        }
    }
}
