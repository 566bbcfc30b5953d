package hollowcast;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.math.BigDecimal;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;

/**
 * Answers the questions of integration/corpus/corpus.py, which compares the records with {@code export}. It also reads
 * random fields of the same records into classes, and fails if these differ from its answer.
 */
final class Corpus {
    private static final Random RANDOM = new Random(1);
    /** The old and the new state that the listener has got last. */
    private static volatile State[] move;

    private Corpus() { }

    public static void main(String[] arguments) throws IOException {
        ConsumerBuilder builder = Consumer.builder(arguments[0])
                .onChange((old, next) -> move = new State[] {old, next});
        for (String declaration : Arrays.copyOfRange(arguments, 1, arguments.length)) {
            String[] words = declaration.split(",");
            String[] fields = Arrays.copyOfRange(words, 3, words.length);
            switch (words[1].replace("-caseless", "")) {
                case "interval" -> builder.intervalIndex(words[0], words[2], fields);
                case "hash" -> builder.hashIndex(words[0], words[2], fields);
                case "unique" -> builder.uniqueIndex(words[0], words[2], fields);
                default -> builder.sortedIndex(words[0], words[2], fields);
            }
            if (words[1].endsWith("-caseless")) {
                builder.ignoreCase(words[0]);
            }
        }
        String[] part = System.getenv().getOrDefault("CORPUS_PART", "").split(",");
        if (part.length == 3) {
            builder.part(Integer.parseInt(part[0]), Integer.parseInt(part[1]), part[2]);
        }
        var out = new PrintStream(System.out, true, UTF_8);
        try (Consumer consumer = builder.start()) {
            new BufferedReader(new InputStreamReader(System.in, UTF_8)).lines()
                    .forEach(line -> out.println(Json.of(answer(consumer, (Map<?, ?>) argument(Json.parse(line))))));
        }
    }

    /** Gives the values in a question the classes that a program would pass. */
    private static Object argument(Object parsed) {
        if (parsed instanceof List<?> elements) {
            return elements.stream().map(Corpus::argument).toList();
        } else if (parsed instanceof Map<?, ?> members && members.get("ip") instanceof String literal) {
            try {
                return InetAddress.getByName(literal);
            } catch (UnknownHostException malformed) {
                throw new AssertionError(malformed);
            }
        } else if (parsed instanceof Map<?, ?> members) {
            var converted = new HashMap<Object, Object>();
            members.forEach((name, member) -> converted.put(name, argument(member)));
            return members.get("base64") instanceof String bytes ? Base64.getDecoder().decode(bytes) : converted;
        }
        return parsed instanceof BigDecimal number ? (Object) number.doubleValue() : parsed;
    }

    private static Object answer(Consumer consumer, Map<?, ?> asked) {
        switch ((String) asked.get("do")) {
            case "refresh" -> consumer.refresh();
            case "pin" -> consumer.pin((Long) asked.get("version"));
            case "unpin" -> consumer.unpin();
            case "packing" -> {
                return consumer.status().packing();
            }
            case "containing" -> {
                IntervalIndex index = consumer.state().intervalIndex((String) asked.get("index"));
                return ((List<?>) asked.get("values")).stream()
                        .map(value -> Arrays.asList(index.get(value), index.find(value))).toList();
            }
            case "changes" -> {
                return changes(move[0], move[1], (String) asked.get("type"));
            }
            default -> {
                return asked.get("type") instanceof String type
                        ? ofTable(consumer.state().table(type), asked)
                        : ofIndex(consumer.state().index((String) asked.get("index")), asked);
            }
        }
        return Map.of("version", consumer.state().version(), "types", consumer.state().types());
    }

    private static Object changes(State old, State next, String type) {
        Changes<Struct> changes = next.changesSince(old, type);
        var answer = new HashMap<String, Object>(Map.of("from", old.version(), "to", next.version()));
        Map.of("added", changes.added(), "removed", changes.removed(), "changed", changes.changed())
                .forEach((name, some) -> answer.put(name,
                        some.stream().map(one -> Arrays.asList(one.key(), one.before(), one.after())).toList()));
        return answer;
    }

    private static Object ofTable(Table table, Map<?, ?> asked) {
        return switch ((String) asked.get("do")) {
            case "count" -> table.size();
            case "scan" -> scan(table);
            default -> get(table, (List<?>) asked.get("keys"));
        };
    }

    private static Object scan(Table table) {
        for (int round = 0; round < table.layout.slots.size() / 2 + 1; round++) {
            var fields = new RandomFields(table.layout, RANDOM);
            fields.compare(table, fields.of(table));
        }
        return table.stream().map(Struct::toMap).toList();
    }

    /** Looks keys up in every way that they allow, and fails if the ways differ. */
    private static List<Struct> get(Table table, List<?> keys) {
        List<Struct> found = table.getMany(keys);
        var fields = new RandomFields(table.layout, RANDOM);
        fields.compare(found, fields.of(table).getMany(keys));
        fields.compare(found, keys.stream().map(key -> fields.of(table).get(((List<?>) key).toArray())).toList());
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
        if (!Objects.equals(one, other) || !Json.of(one).equals(Json.of(other))) {
            throw new AssertionError("one lookup finds " + one + ", and another one " + other);
        }
    }

    private static List<Struct> ofIndex(Index index, Map<?, ?> asked) {
        var found = new ArrayList<>(search(index, asked).stream().toList());
        if (asked.get("do").equals("find")) {
            var fields = new RandomFields(index.table.layout, RANDOM);
            fields.compare(found, fields.of(index).find(((List<?>) asked.get("values")).toArray()));
        }
        if (Boolean.TRUE.equals(asked.get("backward"))) {
            Collections.reverse(found);
            List<Struct> backward = search(index.reversed(), asked).stream().toList();
            if (!backward.equals(found)) {
                throw new AssertionError(backward + " is not in the reverse order, " + found);
            }
            return backward;
        }
        return found;
    }

    private static Records search(Index index, Map<?, ?> asked) {
        List<?> values = (List<?>) asked.get("values");
        return switch ((String) asked.get("do")) {
            case "find" -> index.find(values.toArray());
            case "prefix" -> index.startingWith(values.toArray());
            default -> index.range(values, asked.get("to"));
        };
    }
}
