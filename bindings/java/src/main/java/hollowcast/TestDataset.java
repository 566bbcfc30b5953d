package hollowcast;

import hollowcast.HollowcastException.Kind;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.UnaryOperator;

/**
 * Publishes records in the tests of a program that reads a dataset.
 *
 * <pre>{@code
 * try (var dataset = TestDataset.in(folder).publish("Item", "sku", "{\"sku\": \"T-1\", \"price\": 19.5}")) {
 *     assertEquals(19.5, new Shop(dataset.open()).priceOf("T-1"));
 * }
 * }</pre>
 */
public final class TestDataset implements AutoCloseable {
    private final Path folder;
    private final List<Consumer> consumers = new ArrayList<>();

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

    /**
     * Replaces the records of a type. When it returns, all consumers of {@link #open} have seen the new version.
     *
     * @param key the names of the fields of the key, separated by commas
     * @param records JSON with one object on each line
     */
    public TestDataset publish(String type, String key, String... records) {
        try {
            Path input = Files.write(Files.createDirectories(folder).resolve("records.jsonl"), List.of(records));
            Path output = folder.resolve("publish.log");
            Process publish = new ProcessBuilder(Programs.hollowcast(), "publish", url(), input.toString(), "--type",
                    type, "--key", key, "--allow-shrink", "--allow-missing", "--state-dir", stateDirectory())
                    .redirectErrorStream(true).redirectOutput(output.toFile()).start();
            try {
                if (publish.waitFor() != 0) {
                    throw new HollowcastException(Kind.INVALID, "cannot publish: " + Files.readString(output), null);
                }
            } finally {
                publish.destroyForcibly();
            }
        } catch (IOException cause) {
            throw new UncheckedIOException(cause);
        } catch (InterruptedException interrupt) {
            throw HollowcastException.interrupted(interrupt);
        }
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
        Consumer consumer = options.apply(Consumer.builder(url()).agent(null, "--state-dir", stateDirectory())).start();
        consumers.add(consumer);
        return consumer;
    }

    /** Closes all consumers. */
    @Override
    public void close() {
        consumers.forEach(Consumer::close);
    }

    private String stateDirectory() {
        return folder.resolve("state").toString();
    }
}
