package hollowcast;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.management.ThreadMXBean;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.Arrays;

/** The Java reader in {@code make rivals}. benches/rivals/src/programs/language.rs describes its commands. */
final class Rivals {
    private static final Field YEAR = Field.of("year");
    private static final Field TITLE = Field.of("title");
    private static final Field GENRES = Field.of("genres");
    private static final Field RATINGS = Field.of("ratings");
    private static final Field USER_ID = Field.of("userId");
    private static final Field SCORE = Field.of("score");
    private static final Field TIMESTAMP = Field.of("timestamp");
    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    /** The compiler does not know that this is zero, so {@code id ^ (sum & zero)} waits for the last answer. */
    private static int zero;

    private Rivals() { }

    /** Follows the dataset that the argument names. */
    public static void main(String[] arguments) throws IOException, InterruptedException {
        var input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        try (Consumer consumer = Consumer.builder(arguments[0])
                .poll(Duration.ofHours(1)).hashIndex("by_title", "Movie", "title").start()) {
            if ("true".equals(System.getenv("HOLLOWCAST_PACKED"))) {
                awaitPacking(consumer);
            }
            System.out.println(consumer.state().version());
            for (String line = input.readLine(); line != null; line = input.readLine()) {
                System.out.println(line.equals("refresh")
                        ? refresh(consumer) : answer(consumer.state().table("Movie"), line.split(" ")));
            }
        }
    }

    private static void awaitPacking(Consumer consumer) throws InterruptedException {
        long begun = System.nanoTime();
        while (!consumer.status().packing().orElse("").equals("packed")) {
            if (System.nanoTime() - begun > Duration.ofMinutes(10).toNanos()) {
                throw new IllegalStateException("packing has not ended within ten minutes");
            }
            Thread.sleep(20);
        }
    }

    private static String refresh(Consumer consumer) {
        System.gc();
        long before = consumer.state().version();
        long begun = System.nanoTime();
        consumer.refresh();
        long elapsed = System.nanoTime() - begun;
        return before + " " + consumer.state().version() + " " + elapsed;
    }

    private static String answer(Table movies, String[] words) {
        int[] ids = Arrays.stream(words).skip(1).mapToInt(Integer::parseInt).toArray();
        long allocated = THREADS.getCurrentThreadAllocatedBytes();
        long begun = System.nanoTime();
        long sum = switch (words[0]) {
            case "Key" -> years(movies, ids);
            case "KeyText" -> titles(movies, ids);
            case "Whole" -> allFields(movies, ids);
            default -> throw new IllegalArgumentException(words[0]);
        };
        long elapsed = System.nanoTime() - begun;
        allocated = THREADS.getCurrentThreadAllocatedBytes() - allocated;
        return sum + " " + elapsed + " " + allocated;
    }

    private static long years(Table movies, int[] ids) {
        long sum = 0;
        for (int id : ids) {
            sum += movies.get(id ^ ((int) sum & zero)).getInt(YEAR);
        }
        return sum;
    }

    private static long titles(Table movies, int[] ids) {
        long sum = 0;
        for (int id : ids) {
            String title = movies.get(id ^ ((int) sum & zero)).getString(TITLE);
            sum += title.charAt(title.length() - 1);
        }
        return sum;
    }

    private static long allFields(Table movies, int[] ids) {
        long sum = 0;
        for (int id : ids) {
            sum += allFields(movies.get(id ^ ((int) sum & zero)));
        }
        return sum;
    }

    private static long allFields(Struct movie) {
        String title = movie.getString(TITLE);
        long sum = movie.getInt(YEAR) + title.charAt(title.length() - 1);
        for (String genre : movie.getList(GENRES, String.class)) {
            sum += genre.charAt(genre.length() - 1);
        }
        for (Struct rating : movie.getList(RATINGS, Struct.class)) {
            sum += rating.getLong(USER_ID) + rating.getLong(TIMESTAMP);
            sum += Float.floatToRawIntBits((float) rating.getDouble(SCORE));
        }
        return sum;
    }
}
