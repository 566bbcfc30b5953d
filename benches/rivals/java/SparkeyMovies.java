import com.spotify.sparkey.Sparkey;
import com.spotify.sparkey.SparkeyReader;
import com.spotify.sparkey.SparkeyWriter;
import java.io.ByteArrayOutputStream;
import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;

/** Sparkey, with a store of packed movies by key, and a store of keys by title. The reader copies their files. */
final class SparkeyMovies extends Harness<SparkeyMovies.Movie> {
    private static final List<String> FILES = List.of("movies.spl", "movies.spi", "titles.spl", "titles.spi");
    private static final int RATING_BYTES = 16;

    private Path folder;
    private long version;
    private Stores stores;

    record Movie(byte[] key, byte[] title, byte[] packed) { }

    record Stores(SparkeyReader movies, SparkeyReader titles) {
        static Stores open(Path copy) throws IOException {
            return new Stores(
                Sparkey.openSingleThreadedReader(copy.resolve("movies.spi").toFile()),
                Sparkey.openSingleThreadedReader(copy.resolve("titles.spi").toFile()));
        }

        void close() {
            movies.close();
            titles.close();
        }
    }

    public static void main(String[] arguments) throws Exception {
        new SparkeyMovies().serve();
    }

    @Override
    Movie readMovie() throws IOException {
        byte[] key = INPUT.readNBytes(Integer.BYTES);
        ByteArrayOutputStream packed = new ByteArrayOutputStream(160);
        packed.write(INPUT.readNBytes(Short.BYTES));
        byte[] title = INPUT.readNBytes(copyByte(packed));
        packed.write(title);
        for (int genres = copyByte(packed); genres > 0; genres--) {
            packed.write(INPUT.readNBytes(copyByte(packed)));
        }
        packed.write(INPUT.readNBytes(RATINGS * RATING_BYTES));
        return new Movie(key, title, packed.toByteArray());
    }

    private static int copyByte(ByteArrayOutputStream packed) throws IOException {
        int value = INPUT.readUnsignedByte();
        packed.write(value);
        return value;
    }

    @Override
    long[] begin(Path empty, List<Movie> all) throws Exception {
        folder = empty;
        Time build = time(() -> write(Sparkey.createNew(store("movies")), Sparkey.createNew(store("titles")), all));
        long start = fetch();
        return new long[] {version, build.elapsed(), build.cpu(), start, bytes("movies"), bytes("titles")};
    }

    @Override
    long open(Path download) throws Exception {
        stores.close();
        return time(() -> stores = Stores.open(download)).elapsed();
    }

    @Override
    long[] change(List<Movie> upserts, int[] removed, List<String> oldTitles) throws Exception {
        Time publish = time(() -> {
            SparkeyWriter movies = Sparkey.append(store("movies"));
            SparkeyWriter titles = Sparkey.append(store("titles"));
            for (int id : removed) {
                movies.delete(key(id));
            }
            for (String title : oldTitles) {
                titles.delete(title);
            }
            write(movies, titles, upserts);
        });
        Path before = copy();
        long refresh = fetch();
        long back = time(() -> Stores.open(before).close()).elapsed();
        for (String file : FILES) {
            Files.delete(before.resolve(file));
        }
        return new long[] {version, publish.elapsed(), publish.cpu(), refresh, back};
    }

    private static void write(SparkeyWriter movies, SparkeyWriter titles, List<Movie> upserts) throws IOException {
        for (Movie movie : upserts) {
            movies.put(movie.key(), movie.packed());
            titles.put(movie.title(), movie.key());
        }
        for (SparkeyWriter writer : List.of(movies, titles)) {
            writer.setFsync(true);
            writer.setConstructionMethod(SparkeyWriter.ConstructionMethod.IN_MEMORY);
            writer.writeHash();
            writer.close();
        }
    }

    /** Copies and opens the next version, and returns the time. */
    private long fetch() throws Exception {
        if (stores != null) {
            stores.close();
        }
        version++;
        Files.createDirectory(copy());
        Time time = time(() -> {
            for (String file : FILES) {
                Files.copy(folder.resolve(file), copy().resolve(file));
            }
            stores = Stores.open(copy());
        });
        // Otherwise the system would write the copy while the next program is measured.
        for (String file : FILES) {
            try (FileChannel channel = FileChannel.open(copy().resolve(file), StandardOpenOption.WRITE)) {
                channel.force(false);
            }
        }
        return time.elapsed();
    }

    private Path copy() {
        return folder.resolve("copy-" + version);
    }

    private File store(String name) {
        return folder.resolve(name + ".spi").toFile();
    }

    private long bytes(String name) {
        return store(name).length() + Sparkey.getLogFile(store(name)).length();
    }

    private static byte[] key(int id) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(id).array();
    }

    private static int yearOf(byte[] packed) {
        return ByteBuffer.wrap(packed).getChar();
    }

    @Override
    int year(int id) throws IOException {
        return yearOf(stores.movies().getAsByteArray(key(id)));
    }

    @Override
    String title(int id) throws IOException {
        byte[] packed = stores.movies().getAsByteArray(key(id));
        return new String(packed, Short.BYTES + 1, packed[Short.BYTES], StandardCharsets.UTF_8);
    }

    @Override
    int yearByTitle(String title) throws IOException {
        byte[] key = stores.titles().getAsByteArray(title.getBytes(StandardCharsets.UTF_8));
        return yearOf(stores.movies().getAsByteArray(key));
    }

    @Override
    long allYears() throws IOException {
        long sum = 0;
        for (SparkeyReader.Entry entry : stores.movies()) {
            sum += yearOf(entry.getValue());
        }
        return sum;
    }
}
