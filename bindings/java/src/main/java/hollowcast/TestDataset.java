package hollowcast;

import static java.nio.charset.StandardCharsets.UTF_8;

import hollowcast.HollowcastException.Kind;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;

/**
 * Publishes records in the tests of a program that reads a dataset.
 *
 * <pre>{@code
 * try (var dataset = TestDataset.in(folder).publish(Item.class, "sku", List.of(new Item("T-1", 19.5)))) {
 *     assertEquals(19.5, new Shop(dataset.open()).priceOf("T-1"));
 * }
 * }</pre>
 */
public final class TestDataset implements AutoCloseable {
    private final Path folder;
    private final List<Consumer> consumers = new ArrayList<>();
    /** The kinds of {@link #columns} by type and column. */
    private final Map<String, Map<String, String>> stated = new HashMap<>();
    /** The stated columns of each type that no version has yet. */
    private final Map<String, List<String>> unused = new HashMap<>();
    private final Set<String> published = new HashSet<>();
    private Expectation expected = Expectation.of();
    private Converters converters = Converters.NONE;
    private boolean hasDeclared;
    /** Whether the test has published a type in another form than it is expected. */
    private boolean hasDeparted;

    private TestDataset(Path folder) {
        this.folder = folder.toAbsolutePath();
    }

    /** Begins a dataset in an empty folder, such as a {@code @TempDir} of JUnit. */
    public static TestDataset in(Path folder) {
        return new TestDataset(folder);
    }

    /** Returns the URL of the dataset. */
    public String url() {
        return folder.resolve("dataset").toString();
    }

    /** Gives later versions all types and fields that generated code expects: {@code Tables.SCHEMA_CHECK}. */
    public TestDataset like(Expectation generated) {
        expected = generated;
        return this;
    }

    /** Uses a converter for later versions and consumers. */
    public TestDataset converter(Converter converter) {
        converters = converters.with(converter);
        return this;
    }

    /**
     * States types for JSON as {@code --column} does, such as {@code price=decimal(9,2)}. If they contradict
     * {@link #like}, they prevail, and the dataset gets only the fields that its records have.
     */
    public TestDataset columns(String type, String... columns) {
        for (String column : columns) {
            int at = column.lastIndexOf('=');
            if (at < 0) {
                throw new IllegalArgumentException(
                        "expected a column and its type, such as price=Float64, but found " + column);
            }
            stated.computeIfAbsent(type, name -> new HashMap<>())
                    .put(column.substring(0, at), column.substring(at + 1).replace("?", ""));
            unused.computeIfAbsent(type, name -> new ArrayList<>()).add(column.substring(0, at));
        }
        return this;
    }

    /**
     * Replaces the records of a type. When it returns, all consumers of {@link #open} have seen the new version.
     *
     * @param key the names of the fields of the key, separated by commas
     * @param records JSON with one object on each line
     */
    public TestDataset publish(String type, String key, String... records) {
        try {
            Path input = Files.write(Files.createDirectories(folder).resolve("records.jsonl"), List.of(records));
            var command = new ArrayList<>(List.of(input.toString(), "--type", type, "--key", key,
                    "--allow-shrink", "--allow-empty", "--allow-missing=*", "--new-type", "--widen"));
            boolean isDeclared = fitsExpectation(type, key);
            if (isDeclared) {
                command.add("--declare=" + Files.writeString(folder.resolve("declarations"), expected.text()));
            } else if (hasDeclared && expected.key(type) != null && !published.contains(type)) {
                command.add("--drop-type=" + type);
            }
            command.addAll(columnOptions(type, isDeclared, records));
            runPublish(command);
            published.add(type);
            hasDeclared |= isDeclared;
        } catch (IOException cause) {
            throw new UncheckedIOException(cause);
        }
        return refreshed();
    }

    /**
     * Declares in a new version that a field holds the key of another type, as {@code --reference} does. Both types
     * must be published. Objects and {@link #like} declare their references themselves.
     */
    public TestDataset reference(String type, String field, String target) {
        try {
            runPublish(List.of("--reference=" + type + "." + field + "=" + target));
        } catch (IOException cause) {
            throw new UncheckedIOException(cause);
        }
        return refreshed();
    }

    /**
     * Replaces the records of the types of some objects, and of those that they refer to, as a {@link Producer} does.
     * Their classes need an annotation for the key. When it returns, all consumers have seen the new version.
     */
    public TestDataset publish(Collection<?> objects) {
        return publish(Producer.builder(url()), objects);
    }

    /** Like {@link #publish(Collection)}, for a class whose key is given: its fields, separated by commas. */
    public <T> TestDataset publish(Class<T> type, String key, Collection<? extends T> objects) {
        return publish(Producer.builder(url()).types(type).key(type, key.split(",")), objects);
    }

    private TestDataset publish(ProducerBuilder producer, Collection<?> objects) {
        producer.converters = converters;
        producer.isForTests = true;
        producer.like = hasDeparted ? null : expected;
        objects.forEach(object -> producer.types(object.getClass()));
        producer.stateDirectory(Path.of(stateDirectory())).allowShrink().allowMissing("*").arguments("--new-type")
                .build().runCycle(cycle -> objects.forEach(cycle::add));
        return refreshed();
    }

    private void runPublish(List<String> arguments) throws IOException {
        Path output = Files.createDirectories(folder).resolve("publish.log");
        var command = new ArrayList<>(List.of(Programs.hollowcast(), "publish", url()));
        command.add("--state-dir=" + stateDirectory());
        command.addAll(arguments);
        Process publish = Launcher.start(new ProcessBuilder(command)
                .redirectErrorStream(true).redirectOutput(output.toFile()));
        try {
            if (publish.waitFor() != 0) {
                String said = new String(Files.readAllBytes(output), UTF_8);
                if (!said.contains("error: ")) {
                    Launcher.check(command.get(0), publish, said);
                }
                throw new HollowcastException(Kind.INVALID, "cannot publish: " + said, null);
            }
        } catch (InterruptedException interrupt) {
            throw HollowcastException.interrupted(interrupt);
        } finally {
            publish.destroyForcibly();
        }
    }

    private TestDataset refreshed() {
        for (Consumer consumer : consumers) {
            try {
                consumer.refresh();
            } catch (HollowcastException | IllegalStateException expected) {
                // The test may have closed the consumer, or may be about a refusal, which is in its status.
            }
        }
        return this;
    }

    /** Starts a consumer, which is closed with the dataset. */
    public Consumer open() {
        return open(builder -> builder);
    }

    /** Like {@link #open()}, with further options. */
    public Consumer open(UnaryOperator<ConsumerBuilder> options) {
        if (!Files.exists(Path.of(url()))) {
            throw new IllegalStateException("the dataset has no version to open; call publish first");
        }
        ConsumerBuilder builder = Consumer.builder(url()).agent(null, "--state-dir", stateDirectory());
        builder.converters = converters;
        Consumer consumer = options.apply(builder).start();
        consumers.add(consumer);
        return consumer;
    }

    /** Closes all consumers. */
    @Override
    public void close() {
        consumers.forEach(Consumer::close);
    }

    /** A test of a refusal contradicts the expectation on purpose, with another key or with {@link #columns}. */
    private boolean fitsExpectation(String type, String key) {
        Map<String, String> kinds = expected.columns(type);
        hasDeparted |= expected.key(type) != null && !expected.key(type).equals(List.of(key.split(",")))
                || stated.getOrDefault(type, Map.of()).entrySet().stream()
                        .anyMatch(column -> !kinds.getOrDefault(column.getKey(), column.getValue())
                                .equals(column.getValue()));
        return !hasDeparted && !expected.text().isEmpty();
    }

    /** The program refuses columns that the records lack. That is wanted only once, to report misspelled ones. */
    private List<String> columnOptions(String type, boolean isDeclared, String... records) {
        Map<String, String> kinds = expected.columns(type);
        kinds.putAll(stated.getOrDefault(type, Map.of()));
        Set<String> columns = JsonColumns.of(String.join("\n", records), kinds);
        columns.addAll(unused.getOrDefault(type, List.of()));
        unused.remove(type);
        if (isDeclared) {
            columns.removeAll(expected.columns(type).keySet());
        }
        return columns.stream().filter(kinds::containsKey)
                .map(column -> "--column=" + type + "=" + column + "=" + kinds.get(column)).toList();
    }

    private String stateDirectory() {
        return folder.resolve("state").toString();
    }
}
