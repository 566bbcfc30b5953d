import hollowcast.Consumer;
import hollowcast.Field;
import hollowcast.State;
import hollowcast.Struct;
import hollowcast.TypedTable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntFunction;

/**
 * Measures everyday reads in Java, beside Netflix Hollow.
 *
 * <p>The arguments are "plain" or "packed", the data folder, Hollow's snapshot and a state directory. Each form gets a
 * JVM of its own, as in a service, because the JIT compiler adapts to it. With "write" in place of the form, the
 * program only writes Hollow's snapshot.
 */
final class Everyday {
    private static final Map<String, Class<? extends Item>> WHOLE_RECORDS =
            Map.of("airports", Item.Airport.class, "cities", Item.City.class, "browsers", Item.Feature.class);
    private static final int COMPARED_RECORDS = 2000;
    private static final Field NUMBER = Field.of("number");

    private final Timing timing;
    private final Consumer consumer;
    private final HollowItems hollow;
    private final List<String> keys;
    private final List<String> names;
    private final long limit;
    /** Keeps the compiler from dropping the fields that the checksum does not need. */
    private Item lastWhole;

    private Everyday(Path folder, String form, Consumer consumer, HollowItems hollow) throws IOException {
        this.consumer = consumer;
        this.hollow = hollow;
        keys = Files.readAllLines(folder.resolve("keys.txt"));
        names = Files.readAllLines(folder.resolve("names.txt"));
        limit = Long.parseLong(Files.readString(folder.resolve("limit.txt")).strip());
        timing = new Timing(form, "Hollow", Math.min(keys.size(), names.size()));
    }

    public static void main(String[] arguments) throws IOException {
        boolean onlyWrites = arguments[0].equals("write");
        String form = onlyWrites ? "plain" : arguments[0];
        Path folder = Path.of(arguments[1]);
        Path snapshot = Path.of(arguments[2]);
        try (Consumer consumer = Consumer.builder(folder.resolve(form).toString()).hashIndex("name", "Item", "name")
                .stateDirectory(Path.of(arguments[3])).start()) {
            if (onlyWrites) {
                HollowItems.write(consumer.state().table("Item"), snapshot);
                return;
            } else if (form.equals("packed") != consumer.status().packing().equals(Optional.of("packed"))) {
                throw new IllegalStateException("the rows are not " + form + ": " + consumer.status().toMap());
            }
            boolean isWide = folder.endsWith("wide");
            String dataset = (isWide ? folder.getParent() : folder).getFileName().toString();
            var everyday = new Everyday(folder, form, consumer, new HollowItems(snapshot));
            if (isWide) {
                everyday.addScan("wide");
            } else {
                everyday.addReadsOfThreeFields();
                everyday.addScan("scan");
                everyday.addFilters();
                everyday.addWholeRead(WHOLE_RECORDS.get(dataset.split("-")[0]));
            }
            everyday.timing.measure(dataset + "/" + form);
        }
    }

    private void addReadsOfThreeFields() {
        timing.add("three", 1, at -> table(Item.Three.class).get(keys.get(at)).sum(), at -> hollow.three(keys.get(at)));
        timing.add("last", 1, at -> table(Item.Last.class).get(keys.get(at)).sum(), at -> hollow.last(keys.get(at)));
        timing.add("names", 1, at -> byNames(keys.get(at)), at -> hollow.three(keys.get(at)));
        timing.add("batch", Timing.BATCH, at -> sum(table(Item.Three.class).getMany(batch(at))),
                at -> hollow.batch(batch(at)));
        timing.add("index", 1, at -> sum(consumer.state().index("name", Item.Three.class).find(names.get(at))),
                at -> hollow.withName(names.get(at)));
    }

    private void addScan(String read) {
        timing.add(read, (int) table(Item.Three.class).size(), at -> scan(), at -> hollow.scan(limit));
    }

    private void addFilters() {
        int size = (int) table(Item.Three.class).size();
        timing.add("where", size, at -> sum(table(Item.Three.class).where("number", limit + 1, null)),
                at -> hollow.scan(limit));
        timing.add("text", size, at -> sum(table(Item.Three.class).where("name", names.get(at))),
                at -> hollow.scanForName(names.get(at)));
    }

    private void addWholeRead(Class<? extends Item> type) {
        IntFunction<Item> ofHollow = hollow.whole(type);
        for (String key : keys.subList(0, Math.min(COMPARED_RECORDS, keys.size()))) {
            if (!table(type).get(key).equals(ofHollow.apply(hollow.rowOf(key)))) {
                throw new IllegalStateException("Hollow has another record for " + key);
            }
        }
        timing.add("whole", 1, at -> keep(table(type).get(keys.get(at))),
                at -> keep(ofHollow.apply(hollow.rowOf(keys.get(at)))));
    }

    /** Each read takes the current version, as a request would. */
    private <T> TypedTable<T> table(Class<T> type) {
        return consumer.state().table("Item", type);
    }

    private List<String> batch(int at) {
        return keys.subList(at, at + Timing.BATCH);
    }

    private long keep(Item whole) {
        lastWhole = whole;
        return lastWhole.sum();
    }

    private long byNames(String key) {
        Struct item = consumer.state().table("Item").get(key);
        return item.getString("name").length() + item.getString("group").length() + item.getLong("number");
    }

    private long scan() {
        long sum = 0;
        State state = consumer.state();
        for (Struct item : state.table("Item")) {
            if (item.getLong(NUMBER) > limit) {
                sum += state.read(item, Item.Three.class).sum();
            }
        }
        return sum;
    }

    private static long sum(Iterable<Item.Three> items) {
        long sum = 0;
        for (Item.Three item : items) {
            sum += item.sum();
        }
        return sum;
    }
}
