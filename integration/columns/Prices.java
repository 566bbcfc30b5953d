import hollowcast.Consumer;
import hollowcast.ConsumerBuilder;
import hollowcast.State;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;

/** The programs of prices.py in Java. probes.py generates the packages that they use. */
final class Prices {
    interface Needed { record Item(long price) { } }
    interface Nullable { record Item(Long price) { } }

    private record Program(Consumer consumer, String kind) { }

    private static final Map<String, List<Object>> KEYS = Map.of("stored", List.of(2), "absent", List.of(3),
            "text", List.of("2"), "malformed", List.of("two"), "fraction", List.of(2.5), "pair", List.of(2, 2));
    private static final Map<String, Program> PROGRAMS = new HashMap<>();

    private Prices() { }

    static void perform(String verb, List<String> words, Map<String, Object> answer) {
        Program program = PROGRAMS.get(words.get(0));
        try {
            switch (verb) {
                case "start" -> PROGRAMS.put(words.get(0), start(words.get(0), words.get(1), words.get(2)));
                case "update" -> program.consumer().refresh();
                case "price" -> read(program, KEYS.get(words.get(1)).toArray(), answer);
                case "stop" -> program.consumer().close();
                default -> { }
            }
        } catch (IllegalArgumentException | NoSuchElementException error) {
            answer.put("error", error.getMessage());
        }
    }

    private static Program start(String name, String url, String kind) {
        ConsumerBuilder builder = Consumer.builder(url).poll(Duration.ofHours(1));
        switch (kind) {
            case "needs" -> builder.name(name).require(Needed.Item.class);
            case "optional" -> builder.require(Nullable.Item.class);
            case "generated" -> builder.accept(generated.Tables.SCHEMA_CHECK);
            case "nullable" -> builder.accept(nullable.Tables.SCHEMA_CHECK);
            default -> { }
        }
        return new Program(builder.start(), kind);
    }

    private static void read(Program program, Object[] key, Map<String, Object> answer) {
        State state = program.consumer().state();
        Object item = switch (program.kind()) {
            case "optional" -> state.table(Nullable.Item.class).get(key);
            case "generated" -> generated.Tables.ItemTable.of(state).get(2);
            case "nullable" -> nullable.Tables.ItemTable.of(state).get(2);
            default -> state.table(Needed.Item.class).get(key);
        };
        answer.put("found", item != null);
        if (item instanceof Needed.Item needed) {
            answer.put("price", needed.price());
        } else if (item instanceof Nullable.Item optional) {
            answer.put("price", optional.price());
        } else if (item instanceof generated.Tables.Item plain) {
            answer.put("price", plain.price());
        } else if (item instanceof nullable.Tables.Item boxed) {
            answer.put("price", boxed.price());
        }
    }
}
