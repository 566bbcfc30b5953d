import static java.nio.charset.StandardCharsets.UTF_8;

import hollowcast.Consumer;
import hollowcast.Field;
import hollowcast.State;
import hollowcast.Struct;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.time.Duration;
import java.util.Arrays;
import java.util.function.IntFunction;

/** Searches indexes. benches/rivals/src/versions.rs describes its commands. */
public final class Versions {
    private static final Field PRICE = Field.of("price");

    /** The compiler does not know that this is zero, so {@code at + (sum & zero)} waits for the last answer. */
    private static int zero;

    /** Takes the fresh and the followed dataset, and reads its commands from standard input. */
    public static void main(String[] arguments) throws IOException {
        var input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
        try (Consumer fresh = open(arguments[0]); Consumer followed = open(arguments[1])) {
            for (String line = input.readLine(); line != null; line = input.readLine()) {
                String[] parts = line.split(" ", 3);
                if ("refresh".equals(parts[0])) {
                    followed.refresh();
                    System.out.println(followed.state().version());
                } else {
                    Consumer asked = "0".equals(parts[1]) ? fresh : followed;
                    System.out.println(answer(asked.state(), parts[0], parts[2].split(" ")));
                }
            }
        }
    }

    private static Consumer open(String dataset) {
        return Consumer.builder(dataset).poll(Duration.ofHours(1))
            .sortedIndex("sorted", "Record", "title").intervalIndex("interval", "Record", "first", "last").start();
    }

    private static String answer(State state, String name, String[] words) {
        if ("sorted".equals(name)) {
            var index = state.index(name);
            return time(words.length, at -> index.get(words[at]));
        }
        var index = state.intervalIndex(name);
        long[] points = Arrays.stream(words).mapToLong(Long::parseLong).toArray();
        return time(points.length, at -> index.get(points[at]));
    }

    private static String time(int count, IntFunction<Struct> find) {
        long begun = System.nanoTime();
        long sum = 0;
        for (int at = 0; at < count; at++) {
            sum += find.apply(at + ((int) sum & zero)).getLong(PRICE);
        }
        long elapsed = System.nanoTime() - begun;
        return sum + " " + elapsed;
    }
}
