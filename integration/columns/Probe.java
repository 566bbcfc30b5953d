import hollowcast.Consumer;
import hollowcast.HollowcastException;
import hollowcast.Json;
import hollowcast.Metrics;
import hollowcast.Producer;
import hollowcast.State;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.lang.reflect.RecordComponent;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.logging.Logger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The probe in Java. probes.py describes its requests. */
public final class Probe {
    // The shapes of model.py.
    record Size(long width, String unit) { }
    record ReorderedSize(String unit, long width) { }
    record SizeWithDepth(long width, long depth, String unit) { }
    record SizeWithoutWidth(String unit) { }
    record SizeWithoutUnit(long width) { }

    record Base(long id, String title, long price, Long stock, Size size) { }
    record Reordered(ReorderedSize size, Long stock, long price, String title, long id) { }
    record WithQuota(long id, String title, long quota, long price, Long stock, Size size) { }
    record WithDepth(long id, String title, long price, Long stock, SizeWithDepth size) { }
    record NoTitle(long id, long price, Long stock, Size size) { }
    record NoPrice(long id, String title, Long stock, Size size) { }
    record NoStock(long id, String title, long price, Size size) { }
    record NoPriceNoTitle(long id, Long stock, Size size) { }
    record NoWidth(long id, String title, long price, Long stock, SizeWithoutWidth size) { }
    record NoUnit(long id, String title, long price, Long stock, SizeWithoutUnit size) { }
    record NoSize(long id, String title, long price, Long stock) { }
    record TitleAsName(long id, String name, long price, Long stock, Size size) { }
    record PriceAsCost(long id, String title, long cost, Long stock, Size size) { }
    record NullablePrice(long id, String title, Long price, Long stock, Size size) { }
    record RequiredStock(long id, String title, long price, long stock, Size size) { }
    record FloatPrice(long id, String title, double price, Long stock, Size size) { }
    record SmallPrice(long id, String title, int price, Long stock, Size size) { }
    record SnakeCase(long id, String title, long price, Long stock, Size size, long unit_price) { }
    record CamelCase(long id, String title, long price, Long stock, Size size, long unitPrice) { }

    // The programs of model.py.
    interface Shop { record Item(String title, Long price, Long stock) { } }
    interface Parcels { record Size(Long width, String unit) { } record Item(Size size) { } }
    interface Quotas { record Item(Long quota) { } }
    interface Depths { record Size(Long depth) { } record Item(Size size) { } }
    interface Labels { record Item(String name) { } }
    interface Cents { record Item(Double price) { } }

    private record Reader(Consumer consumer, Class<?> item) { }

    private static final Logger LOGGER = Logger.getLogger("hollowcast");
    private static final Map<String, Reader> READERS = new HashMap<>();

    private Probe() { }

    /** Runs until standard input ends. */
    public static void main(String[] arguments) throws IOException, ReflectiveOperationException {
        var logged = new LinkedBlockingQueue<String>();
        LOGGER.setFilter(entry -> !logged.add(entry.getMessage()));
        var input = new BufferedReader(new InputStreamReader(System.in));
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            List<String> words = List.of(line.split("\t"));
            var answer = new HashMap<String, Object>();
            try {
                perform(words.get(0), words.subList(1, words.size()), answer);
            } catch (HollowcastException error) {
                answer.put("error", error.getMessage());
            }
            if (READERS.containsKey(words.get(1))) {
                observe(READERS.get(words.get(1)), answer);
            }
            var warnings = new ArrayList<String>();
            logged.drainTo(warnings);
            answer.put("warnings", warnings);
            System.out.println(Json.of(answer));
        }
    }

    private static void perform(String verb, List<String> words, Map<String, Object> answer)
            throws ReflectiveOperationException {
        String name = words.get(0);
        switch (verb) {
            case "open" -> {
                Class<?> item = Class.forName("Probe$" + words.get(2) + "$Item");
                var builder = Consumer.builder(words.get(1)).name(name).require(item).poll(Duration.ofHours(1));
                READERS.put(name, new Reader(builder.start(), item));
            }
            case "refresh" -> READERS.get(name).consumer().refresh();
            case "close" -> READERS.remove(name).consumer().close();
            case "publish" -> publish(words.get(0), words.get(1), words.get(2), words.subList(3, words.size()));
            default -> Prices.perform(verb, words, answer);
        }
    }

    private static void observe(Reader reader, Map<String, Object> answer) throws ReflectiveOperationException {
        State state = reader.consumer().state();
        var table = state.table(reader.item());
        answer.put("version", state.version());
        answer.put("records", List.of(plain(table.get(1L)), plain(table.get(2L))));
        answer.put("unfilled", reader.consumer().status().unfilledFields());
        answer.put("metrics", Metrics.text(reader.consumer()));
    }

    private static void publish(String url, String shape, String options, List<String> lines)
            throws ReflectiveOperationException {
        Class<?> type = Class.forName("Probe$" + shape);
        var builder = Producer.builder(url).typeName(type, "Item").key(type, "id");
        for (String option : options.split(",")) {
            String[] words = option.split("=", 2);
            switch (words[0]) {
                case "" -> { }
                case "allow-missing" -> builder.allowMissing(Arrays.copyOfRange(words, 1, words.length));
                case "allow-shrink" -> builder.allowShrink();
                case "max-removed" -> builder.maxRemoved(words[1]);
                default -> builder.arguments("--" + option);
            }
        }
        var records = new ArrayList<Object>();
        for (String line : lines) {
            records.add(decode(type, line));
        }
        builder.build().runCycle(cycle -> records.forEach(cycle::add));
    }

    /** Finds each member by its name, which no other one in the JSON has. */
    private static Object decode(Class<?> type, String json) throws ReflectiveOperationException {
        var values = new ArrayList<Object>();
        for (RecordComponent member : type.getRecordComponents()) {
            Matcher value = Pattern.compile('"' + member.getName() + "\": \"?([^\",}]*)").matcher(json);
            String text = value.results().findFirst().orElseThrow().group(1);
            values.add(text.equals("null") ? null : switch (member.getType().getSimpleName()) {
                case "long", "Long" -> Long.valueOf(text);
                case "int" -> Integer.valueOf(text);
                case "double" -> Double.valueOf(text);
                case "String" -> text;
                default -> decode(member.getType(), json);
            });
        }
        return type.getDeclaredConstructors()[0].newInstance(values.toArray());
    }

    /** Turns records into maps. */
    private static Object plain(Object value) throws ReflectiveOperationException {
        if (!(value instanceof Record)) {
            return value;
        }
        var members = new HashMap<String, Object>();
        for (RecordComponent member : value.getClass().getRecordComponents()) {
            members.put(member.getName(), plain(member.getAccessor().invoke(value)));
        }
        return members;
    }
}
