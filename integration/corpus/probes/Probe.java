import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import hollowcast.Changes;
import hollowcast.Consumer;
import hollowcast.ConsumerBuilder;
import hollowcast.Index;
import hollowcast.Records;
import hollowcast.Search;
import hollowcast.State;
import hollowcast.Struct;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;

/** The probe in Java. references.py describes its arguments and requests. */
final class Probe {
    private static final List<State> HELD = new ArrayList<>();

    private Probe() { }

    public static void main(String[] arguments) {
        ConsumerBuilder builder = Consumer.builder(arguments[0])
                .derive(Long.class, (value, old, next) -> next.version());
        for (String declaration : from(1, arguments)) {
            String[] words = declaration.split(",");
            switch (words[0].replace("-caseless", "")) {
                case "track" -> builder.trackReferences(words[1], from(2, words));
                case "hash" -> builder.hashIndex(words[1], words[2], from(3, words));
                default -> builder.sortedIndex(words[1], words[2], from(3, words));
            }
            if (words[0].endsWith("-caseless")) {
                builder.ignoreCase(words[1]);
            }
        }
        try (Consumer consumer = builder.start()) {
            new BufferedReader(new InputStreamReader(System.in, UTF_8)).lines()
                    .forEach(line -> System.out.println(joined("\t", answer(consumer, line.split("\t")))));
        }
    }

    private static Stream<?> answer(Consumer consumer, String[] words) {
        if (words[0].equals("refresh")) {
            consumer.refresh();
            State state = consumer.state();
            HELD.add(state);
            return Stream.of(state.version(), state.derived(Long.class));
        }
        if (words[0].equals("deep")) {
            State old = HELD.get(Integer.parseInt(words[2]));
            Changes<Struct> all = HELD.get(Integer.parseInt(words[3])).deepChangesSince(old, words[1]);
            return Map.of("added:", all.added(), "removed:", all.removed(), "changed:", all.changed()).entrySet()
                    .stream().flatMap(kind -> kind.getValue().stream()
                            .map(change -> kind.getKey() + joined(",", change.key().stream())));
        }
        Function<Struct, String> fields =
                record -> joined(",", Stream.of(words[2].split(",")).map(record.toMap()::get));
        if (words[0].equals("lookup")) {
            return lookUp(consumer.state(), words[4].split("\\|", -1), words[3].equals("true")).stream().map(fields);
        }
        Search<Struct> search = consumer.state().search(words[1]);
        for (String step : from(4, words)) {
            search = narrowed(search, step.split("\\|", -1));
        }
        return Stream.concat(Stream.of(search.count()), search.stream().limit(Long.parseLong(words[3])).map(fields));
    }

    private static Search<Struct> narrowed(Search<Struct> search, String[] step) {
        return switch (step[0]) {
            case "equal" -> search.equal(step[1], key(step[2]).toArray());
            case "any" -> search.anyOf(step[1], Stream.of(from(2, step)).map(Probe::key).toList());
            case "prefix" -> search.startingWith(step[1], key(step[2]).toArray());
            case "range" -> search.range(step[1], key(step[2]), key(step[3]));
            case "words" -> search.words(step[1], step[2]);
            case "order" -> search.orderBy(step[1]);
            case "backward" -> search.orderBy(step[1]).reversed();
            default -> search.after(key(step[2]).toArray());
        };
    }

    private static Records lookUp(State state, String[] step, boolean isBackward) {
        Index index = isBackward ? state.index(step[1]).reversed() : state.index(step[1]);
        return switch (step[0]) {
            case "equal" -> index.find(key(step[2]).toArray());
            case "prefix" -> index.startingWith(key(step[2]).toArray());
            default -> index.range(key(step[2]), key(step[3]));
        };
    }

    private static List<Object> key(String text) {
        return text.isEmpty() ? null : Stream.of(text.split(",")).map(Probe::value).toList();
    }

    private static Object value(String text) {
        return text.equals("null") ? null : text.matches("-?\\d+") ? Long.valueOf(text) : text;
    }

    private static String[] from(int first, String[] words) {
        return Arrays.copyOfRange(words, first, words.length);
    }

    private static String joined(String separator, Stream<?> values) {
        return values.map(String::valueOf).collect(joining(separator));
    }
}
