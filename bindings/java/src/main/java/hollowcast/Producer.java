package hollowcast;

import hollowcast.HollowcastException.Kind;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Collection;
import java.util.List;

/**
 * Publishes the program's own objects as versions of a dataset. The schema comes from their classes.
 *
 * <pre>{@code
 * Producer producer = Producer.builder("s3://bucket/movies").key(Movie.class, "id").build();
 * producer.runCycle(cycle -> movies.forEach(cycle::add));
 * producer.runIncrementalCycle(changes -> changes.deleteByKey(Movie.class, 42));
 * }</pre>
 *
 * <p>Each cycle runs {@code hollowcast publish} once. Between cycles a producer holds nothing, so it needs neither
 * closing nor restoring. Cycles of several threads wait for each other.
 */
public final class Producer {
    private final ProducerBuilder options;
    private final Object turn = new Object();
    /** The classes of the builder and of all cycles so far. */
    private Collection<Class<?>> roots;

    /** Fills a cycle. Other threads may help, if they have finished when it returns. */
    @FunctionalInterface
    public interface Populator<C> {
        /** Adds the records or changes. If it throws, nothing is published. */
        void populate(C cycle) throws Exception;
    }

    Producer(ProducerBuilder options) {
        this.options = options;
        roots = options.types;
    }

    /** Begins a producer for a dataset, which its first version creates. */
    public static ProducerBuilder builder(String url) {
        return new ProducerBuilder(url);
    }

    /**
     * Replaces the records of all types that this producer knows: those of {@link ProducerBuilder#types}, of its cycles
     * so far, and those that they refer to. Other types of the dataset stay as they are.
     *
     * @return the new version, or the old one if no record has changed
     * @throws RefusedException if checks refuse the version
     * @throws IllegalArgumentException if a class or value cannot be stored
     * @throws HollowcastException for other failures, and around a checked exception of the populator
     */
    public long runCycle(Populator<Cycle> populator) {
        return run(draft -> populator.populate(new Cycle(draft)), false);
    }

    /** Changes some records, and keeps all others. It returns and throws as {@link #runCycle} does. */
    public long runIncrementalCycle(Populator<IncrementalCycle> populator) {
        return run(draft -> populator.populate(new IncrementalCycle(draft)), true);
    }

    private long run(Populator<Draft> populator, boolean isIncremental) {
        synchronized (turn) {
            try (var workspace = new Workspace(options.stateDirectory)) {
                var draft = new Draft(roots, options, workspace);
                try {
                    populator.populate(draft);
                } catch (RuntimeException | InterruptedException failure) {
                    throw failure;
                } catch (Exception failure) {
                    throw new HollowcastException(Kind.INTERNAL, "the cycle has failed: " + failure, failure);
                } finally {
                    draft.end();
                }
                Classes used = draft.finish(isIncremental);
                long version = new PublishCommand(options, draft.arguments, workspace).publish(used);
                roots = List.copyOf(used.roots.keySet());
                return version;
            } catch (IOException | UncheckedIOException failure) {
                throw new HollowcastException(Kind.UNAVAILABLE, "cannot publish: " + failure, failure);
            } catch (InterruptedException interrupt) {
                throw HollowcastException.interrupted(interrupt);
            }
        }
    }
}
