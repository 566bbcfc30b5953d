import hollowcast.Change;
import hollowcast.Consumer;
import hollowcast.ConsumerBuilder;
import hollowcast.Field;
import hollowcast.Producer;
import hollowcast.Search;
import hollowcast.State;
import hollowcast.Struct;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToLongFunction;
import java.util.logging.LogManager;

/** Usage: Models FOLDER ROUNDS [PACKAGES]. It leaves the dataset in FOLDER/dataset, for models.py. */
final class Models {
    private static final int WARM_UP_RENAMES = 10;
    /** These are too few for a compaction, so the count has to skip replaced rows. */
    private static final int DELTAS = 5;
    private static final int PAGE = 20;
    private static final Field SIZE = Field.of("size");

    private final Path folder;
    private final int rounds;
    private final Catalogue catalogue;
    private final Producer producer;
    private final HollowCatalogue hollow;
    private final Figures figures;

    private Models(Path folder, int rounds, int packages) {
        this.folder = folder;
        this.rounds = rounds;
        catalogue = new Catalogue(packages);
        producer = Producer.builder(folder.resolve("dataset").toString())
                .stateDirectory(folder.resolve("producer")).build();
        producer.runCycle(cycle -> catalogue.packages.forEach(cycle::add));
        hollow = new HollowCatalogue(folder.resolve("hollow"), catalogue);
        figures = new Figures(rounds);
    }

    public static void main(String[] arguments) {
        LogManager.getLogManager().reset();
        System.setOut(new PrintStream(new FileOutputStream(FileDescriptor.out), true, StandardCharsets.UTF_8));
        int packages = arguments.length > 2 ? Integer.parseInt(arguments[2]) : Catalogue.DEBIAN_PACKAGES;
        new Models(Path.of(arguments[0]), Integer.parseInt(arguments[1]), packages).measure();
    }

    private void measure() {
        try (Consumer bare = builder("bare").start();
                Consumer indexed = withPath("indexed").start();
                Consumer searching = withPath("searching")
                        .hashIndex("tag", "Package", "tags")
                        .sortedIndex("text", "Package", "summary:words")
                        .sortedIndex("size", "Package", "size", "id")
                        .trackReferences("Package")
                        .start()) {
            measurePath(indexed.state());
            double bytes = indexed.status().mappedBytes() - bare.status().mappedBytes();
            figures.print("size of that index, MB", bytes / 1e6, 6, hollow.indexBytes() / 1e6);
            measureSearches(searching.state());
            for (int delta = 0; delta < DELTAS; delta++) {
                List<Catalogue.Package> changed = catalogue.sample(catalogue.withBothTags);
                changed.forEach(one -> one.size++);
                publish(changed);
                List.of(bare, indexed, searching).forEach(Consumer::refresh);
                hollow.refresh();
            }
            hollow.refreshTags();
            measureCount("the same after " + DELTAS + " deltas", 50, searching.state());
            measureRenames(bare, indexed, searching);
        }
    }

    /** Each consumer has its own state directory, so that it cannot take the work of another. */
    private ConsumerBuilder builder(String name) {
        return Consumer.builder(folder.resolve("dataset").toString())
                .stateDirectory(folder.resolve(name)).poll(Duration.ofHours(1));
    }

    private ConsumerBuilder withPath(String name) {
        return builder(name).hashIndex("maintainer", "Package", "source.maintainer.name");
    }

    private void publish(List<Catalogue.Package> changed) {
        producer.runIncrementalCycle(cycle -> changed.forEach(cycle::addOrModify));
        hollow.publish(changed);
    }

    private void measurePath(State state) {
        String name = catalogue.maintainer.name;
        int count = catalogue.maintained.size();
        figures.compare(count + " packages of a maintainer", 50, count,
                () -> sum(state.index("maintainer").find(name), one -> 1), () -> hollow.maintainedBy(name));
        figures.compare("the same, reading a field", 100, sum(catalogue.maintained, one -> one.size),
                () -> sum(state.index("maintainer").find(name), one -> one.getLong(SIZE)),
                () -> hollow.sizesMaintainedBy(name));
    }

    private void measureSearches(State state) {
        figures.compare("two tags, " + catalogue.withBothTags + " matches", 20, catalogue.withBothTags,
                () -> sum(withBothTags(state), one -> 1),
                () -> hollow.withBoth(Catalogue.COMMON_TAG, Catalogue.RARE_TAG));
        long smallest = catalogue.packages.stream()
                .filter(one -> one.tags.containsAll(List.of(Catalogue.COMMON_TAG, Catalogue.RARE_TAG)))
                .mapToLong(one -> one.size).sorted().limit(PAGE).sum();
        figures.compare("their first " + PAGE + " by size", 200, smallest,
                () -> withBothTags(state).orderBy("size").stream().limit(PAGE)
                        .mapToLong(one -> one.getLong(SIZE)).sum(),
                () -> hollow.smallestSizes(Catalogue.COMMON_TAG, Catalogue.RARE_TAG, PAGE));
        figures.compare("one word, " + catalogue.withWord + " matches", 10, catalogue.withWord,
                () -> sum(state.search("Package").words("text", Catalogue.WORD), one -> 1), null);
        measureCount("count " + catalogue.withCommonTag + " matches", 0.5, state);
    }

    private static Search<Struct> withBothTags(State state) {
        return state.search("Package").equal("tag", Catalogue.COMMON_TAG).equal("tag", Catalogue.RARE_TAG);
    }

    private void measureCount(String operation, double bound, State state) {
        figures.compare(operation, bound, catalogue.withCommonTag,
                () -> state.search("Package").equal("tag", Catalogue.COMMON_TAG).count(),
                () -> hollow.count(Catalogue.COMMON_TAG));
    }

    private void measureRenames(Consumer bare, Consumer indexed, Consumer tracking) {
        List<Runnable> refreshes = List.of(bare::refresh, indexed::refresh, hollow::refresh);
        List<List<Double>> times = List.of(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());
        for (int round = 0; round < WARM_UP_RENAMES + rounds; round++) {
            tracking.refresh();
            catalogue.maintainer.name = "Name " + round;
            publish(catalogue.maintained);
            for (int turn = round; turn < round + refreshes.size(); turn++) {
                long start = System.nanoTime();
                refreshes.get(turn % refreshes.size()).run();
                times.get(turn % refreshes.size()).add((System.nanoTime() - start) / 1e6);
            }
        }
        String name = catalogue.maintainer.name;
        int count = catalogue.maintained.size();
        if (indexed.state().index("maintainer").find(name).stream().count() != count
                || hollow.maintainedBy(name) != count) {
            throw new IllegalStateException("an index has missed the rename");
        }
        double[] medians = times.stream().mapToDouble(figures::median).toArray();
        figures.print("refresh after a rename, with a path index, ms", medians[1], medians[2] / 5, medians[2]);
        figures.print("the same ÷ without an index", medians[1] / medians[0], 1.2, Figures.NONE);

        State old = tracking.state();
        tracking.refresh();
        State next = tracking.state();
        figures.compare("list its " + count + " changed packages", 300, sum(catalogue.maintained, one -> one.id),
                () -> sum(next.deepChangesSince(old, "Package"), Models::keyOf), hollow::changedKeys);
    }

    private static long keyOf(Change<Struct> change) {
        return (Long) change.key().get(0);
    }

    private static <T> long sum(Iterable<T> all, ToLongFunction<T> value) {
        long sum = 0;
        for (T one : all) {
            sum += value.applyAsLong(one);
        }
        return sum;
    }
}
