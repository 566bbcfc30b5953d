import com.netflix.hollow.core.index.HollowPrimaryKeyIndex;
import com.netflix.hollow.core.read.engine.HollowReadStateEngine;
import com.netflix.hollow.core.util.StateEngineRoundTripper;
import com.netflix.hollow.core.write.HollowWriteStateEngine;
import com.netflix.hollow.core.write.objectmapper.HollowObjectMapper;
import hollowcast.Consumer;
import hollowcast.Producer;
import hollowcast.Status;
import hollowcast.Table;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.SplittableRandom;
import java.util.stream.IntStream;

/**
 * Prints the memory of packed movies before and after scans of two fields, beside that of Netflix Hollow. Both figures
 * include the lookup by key, and no other index. The arguments are an empty folder and the number of movies.
 */
final class ScannedMovies {
    private static final List<String> GENRES = List.of("Action", "Adventure", "Animation", "Biography", "Comedy",
        "Crime", "Documentary", "Drama", "Family", "Fantasy", "History", "Horror", "Music", "Mystery", "Romance",
        "Sci-Fi", "Sport", "Thriller", "War", "Western");
    private static final int TITLE_DIGITS = 13;

    private ScannedMovies() { }

    public static void main(String[] arguments) throws IOException {
        Path folder = Path.of(arguments[0]);
        List<HollowMovies.Movie> movies =
            IntStream.range(0, Integer.parseInt(arguments[1])).mapToObj(ScannedMovies::movie).toList();
        double hollow = bytesInHollow(movies);
        String url = folder.resolve("dataset").toString();
        Producer.builder(url).stateDirectory(folder.resolve("producer")).packedSnapshots(true).build()
            .runCycle(cycle -> movies.forEach(cycle::add));
        try (Consumer consumer = Consumer.builder(url).stateDirectory(folder.resolve("reader")).start()) {
            System.out.println("| movies | packed, bytes a record | Netflix Hollow | packed / Hollow |");
            System.out.println("|---|--:|--:|--:|");
            print("before a scan", consumer.status(), hollow, movies.size());
            Table table = consumer.state().table("Movie");
            long years = table.stream().mapToLong(movie -> movie.getInt("year")).sum();
            if (years != movies.stream().mapToLong(movie -> movie.year).sum()
                || table.where("title", movies.get(0).title).stream().count() != 1) {
                throw new IllegalStateException("the scans have wrong answers");
            }
            print("after scans of year and title", consumer.status(), hollow, movies.size());
        }
    }

    private static void print(String moment, Status status, double hollow, int count) {
        double own = status.mappedBytes() - status.retiredBytes() + status.columnBytes();
        System.out.printf(Locale.ROOT, "| %s | %.1f | %.1f | %.2f |%n", moment, own / count, hollow / count,
            own / hollow);
    }

    private static long bytesInHollow(List<HollowMovies.Movie> movies) throws IOException {
        var writer = new HollowWriteStateEngine();
        movies.forEach(new HollowObjectMapper(writer)::add);
        HollowReadStateEngine reader = StateEngineRoundTripper.roundTripSnapshot(writer);
        return reader.calcApproxDataSize()
            + new HollowPrimaryKeyIndex(reader, "Movie", "id").approxHeapFootprintInBytes();
    }

    /** Returns the first version of a movie, as cli/measure/src/generator.rs defines it. */
    private static HollowMovies.Movie movie(int id) {
        String digits = "0".repeat(TITLE_DIGITS) + Long.toUnsignedString(hash(id, 1), 36);
        var rest = new ArrayList<>(GENRES);
        var genres = new ArrayList<String>();
        for (int draw = 0; draw <= below(3, id, 3); draw++) {
            genres.add(rest.remove((int) below(rest.size(), id, 4 + draw)));
        }
        List<HollowMovies.Rating> ratings = IntStream.range(0, Harness.RATINGS).map(index -> 16 + 4 * index)
            .mapToObj(draw -> new HollowMovies.Rating((int) below(10_000_000, id, draw),
                0.5f * (1 + below(10, id, draw + 1)), 1_577_836_800_000L + below(157_680_000_000L, id, draw + 2)))
            .toList();
        return new HollowMovies.Movie(id, 1920 + (int) below(106, id, 2),
            "Movie " + digits.substring(digits.length() - TITLE_DIGITS), genres, ratings);
    }

    private static long below(long bound, int id, int draw) {
        return Long.remainderUnsigned(hash(id, draw), bound);
    }

    private static long hash(int id, int draw) {
        return mix(mix(mix(42 ^ id)) + draw);
    }

    /** Returns the first output of splitmix64, which this class of the JDK implements. */
    private static long mix(long seed) {
        return new SplittableRandom(seed).nextLong();
    }
}
