import hollowcast.Consumer;
import hollowcast.PrimaryKey;
import hollowcast.Producer;
import hollowcast.TypedTable;
import java.lang.reflect.RecordComponent;
import java.math.BigDecimal;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Publishes seeded objects, or checks those of any language: {@code publish|check FOLDER SEED}. */
final class Samples {
    private static final int COUNT = 100;
    private static final List<String> WORDS = List.of("", "tea", "Zürich", "東京", "a \"b\"\n", "🙂");

    private long state;

    enum Color { RED, GREEN, BLUE }

    record Point(int x, String label) { }

    @PrimaryKey("id")
    record Sample(long id, boolean flag, byte tiny, short small, int medium, long large, float ratio, double score,
            String name, byte[] blob, Integer count, String note, Boolean checked, List<String> tags,
            List<Long> numbers, List<List<Integer>> grid, Point origin, Point target, List<Point> path,
            Map<String, Integer> stock, Map<Integer, String> names, Color color, Instant created, LocalDate day,
            Duration timeout, BigDecimal price, UUID uuid, InetAddress address) { }

    private Samples(long seed) {
        state = seed;
    }

    public static void main(String[] arguments) throws Exception {
        var generator = new Samples(Long.parseLong(arguments[2]));
        var samples = new ArrayList<Sample>();
        for (int id = 0; id < COUNT; id++) {
            samples.add(generator.sample(id));
        }
        if (arguments[0].equals("publish")) {
            Producer.builder(arguments[1]).build().runCycle(cycle -> samples.forEach(cycle::add));
            return;
        }
        try (Consumer consumer = Consumer.builder(arguments[1]).start(Duration.ofMinutes(2))) {
            TypedTable<Sample> table = consumer.state().table(Sample.class);
            compare("the count", (long) COUNT, table.size());
            for (Sample expected : samples) {
                Sample found = Objects.requireNonNull(table.get(expected.id), expected.id + " is missing");
                for (RecordComponent field : Sample.class.getRecordComponents()) {
                    compare(field.getName() + " of " + expected.id, field.getAccessor().invoke(expected),
                            field.getAccessor().invoke(found));
                }
            }
        }
    }

    private static void compare(String place, Object expected, Object found) {
        boolean isEqual = expected instanceof BigDecimal one && found instanceof BigDecimal other
                ? one.compareTo(other) == 0 : Objects.deepEquals(expected, found);
        if (!isEqual) {
            throw new AssertionError(place + " is " + found + ", but should be " + expected);
        }
    }

    private Sample sample(long id) throws UnknownHostException {
        return new Sample(id, next(2) == 1, (byte) (next(256) - 128), (short) (next(65_536) - 32_768),
                next(2_000_000_000) - 1_000_000_000, wide(), next(1000) / 10f, next(1_000_000) / 1000.0, word(),
                bytes(next(4)).array(), maybe(() -> next(3)), maybe(this::word), maybe(() -> next(2) == 1),
                list(this::word), list(this::wide), list(() -> list(() -> next(100))), point(), maybe(this::point),
                list(this::point), map(at -> "k" + at, () -> next(100)), map(at -> 7 * at, this::word),
                Color.values()[next(3)], Instant.ofEpochSecond(next(2_000_000_000), 1000L * next(1_000_000)),
                LocalDate.ofEpochDay(next(30_000)), Duration.ofMillis(next(100_000_000)),
                BigDecimal.valueOf(next(2_000_000) - 1_000_000, 2), new UUID(bytes(8).getLong(), bytes(8).getLong()),
                InetAddress.getByAddress(ByteBuffer.allocate(4).put((byte) 10).put(bytes(3)).array()));
    }

    private int next(int bound) {
        state = state * 48_271 % 2_147_483_647;
        return (int) (state % bound);
    }

    private String word() {
        return WORDS.get(next(WORDS.size()));
    }

    private long wide() {
        return (next(2_000_000_000) - 1_000_000_000) * 4_000_000_007L;
    }

    private Point point() {
        return new Point(next(1000), word());
    }

    private ByteBuffer bytes(int count) {
        ByteBuffer bytes = ByteBuffer.allocate(count);
        while (bytes.hasRemaining()) {
            bytes.put((byte) next(256));
        }
        return bytes.flip();
    }

    private <T> T maybe(Supplier<T> value) {
        return next(3) == 0 ? null : value.get();
    }

    private <T> List<T> list(Supplier<T> element) {
        return IntStream.range(0, next(4)).mapToObj(at -> element.get()).toList();
    }

    private <K, V> Map<K, V> map(IntFunction<K> key, Supplier<V> value) {
        return IntStream.range(0, next(4)).boxed().collect(Collectors.toMap(key::apply, at -> value.get()));
    }
}
