package hollowcast;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/** Answers the questions of bindings/corpus/corpus.py. */
final class Corpus {
    private Corpus() { }

    public static void main(String[] arguments) throws IOException {
        ConsumerBuilder builder = Consumer.builder(arguments[0]);
        for (String declaration : Arrays.copyOfRange(arguments, 1, arguments.length)) {
            String[] words = declaration.split(",");
            String[] fields = Arrays.copyOfRange(words, 3, words.length);
            switch (words[1]) {
                case "hash" -> builder.hashIndex(words[0], words[2], fields);
                case "unique" -> builder.uniqueIndex(words[0], words[2], fields);
                default -> builder.sortedIndex(words[0], words[2], fields);
            }
        }
        try (Consumer consumer = builder.start()) {
            new BufferedReader(new InputStreamReader(System.in, UTF_8)).lines()
                    .forEach(line -> System.out.println(Json.format(answer(consumer, (Map<?, ?>) Json.parse(line)))));
        }
    }

    private static Object answer(Consumer consumer, Map<?, ?> asked) {
        switch ((String) asked.get("do")) {
            case "refresh" -> consumer.refresh();
            case "pin" -> consumer.pin((Long) asked.get("version"));
            case "unpin" -> consumer.unpin();
            default -> {
                return asked.get("type") instanceof String type
                        ? ofTable(consumer.state().table(type), asked)
                        : ofIndex(consumer.state().index((String) asked.get("index")), asked).stream().toList();
            }
        }
        return Map.of("version", consumer.state().version(), "types", consumer.state().types());
    }

    private static Object ofTable(Table table, Map<?, ?> asked) {
        return switch ((String) asked.get("do")) {
            case "count" -> table.size();
            case "scan" -> table.stream().toList();
            default -> get(table, (List<?>) asked.get("keys"));
        };
    }

    /** Looks keys up in every way that they allow, and fails if the ways differ. */
    private static List<Struct> get(Table table, List<?> keys) {
        List<Struct> found = table.getMany(keys);
        for (int at = 0; at < keys.size(); at++) {
            Object[] key = ((List<?>) keys.get(at)).toArray();
            same(found.get(at), table.get(key));
            if (key.length == 1 && key[0] instanceof Number number) {
                same(found.get(at), table.get(number.longValue()));
                same(found.get(at), table.getMany(number.longValue()).get(0));
            } else if (key.length == 1 && key[0] instanceof String text) {
                same(found.get(at), table.get(text));
            }
        }
        return found;
    }

    private static void same(Struct one, Struct other) {
        if (!Json.format(one).equals(Json.format(other))) {
            throw new AssertionError("one lookup finds " + one + ", and another one " + other);
        }
    }

    private static Records ofIndex(Index index, Map<?, ?> asked) {
        List<?> values = (List<?>) asked.get("values");
        return switch ((String) asked.get("do")) {
            case "find" -> index.find(values.toArray());
            case "prefix" -> index.startingWith(values.toArray());
            default -> index.range(values, asked.get("to"));
        };
    }
}
