package hollowcast;

import hollowcast.HollowcastException.Kind;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Keeps the current version of a dataset in memory. Any thread may use it.
 *
 * <pre>{@code
 * try (Consumer consumer = Consumer.builder("s3://bucket/movies").name("shop").start()) {
 *     Struct movie = consumer.state().table("Movie").get(42);
 * }
 * }</pre>
 *
 * <p>An agent fetches and verifies the versions. If it ends or hangs, the consumer keeps its state and starts or finds
 * a new one. Methods that wait can be interrupted, and throw {@link HollowcastException} if they fail.
 */
public final class Consumer implements AutoCloseable {
    private static final Duration NO_LIMIT = ChronoUnit.FOREVER.getDuration();

    private final Follower follower;
    /** Admits one request, so that those which nobody waits for cannot pile up. */
    private final Semaphore turn = new Semaphore(1, true);

    /** A test of a version; see {@link ConsumerBuilder#accept}. */
    @FunctionalInterface
    public interface Check {
        /** Throws to refuse {@code next}. {@code old} is null at the start and on the way to an older version. */
        void check(State old, State next) throws Exception;
    }

    /**
     * A test that returns its verdict. As a subtype, it is what the compiler chooses for a lambda that is an
     * expression, so that no {@code false} is dropped.
     */
    @FunctionalInterface
    public interface Condition extends Check {
        /** Returns false or throws to refuse {@code next}. Any other result accepts it. */
        Object test(State old, State next) throws Exception;

        @Override
        default void check(State old, State next) throws Exception {
            if (Boolean.FALSE.equals(test(old, next))) {
                throw new IllegalArgumentException("the test given to accept returned false");
            }
        }
    }

    /**
     * Computes a value for each version; see {@link ConsumerBuilder#derive}.
     *
     * @param <T> the class of the value
     */
    @FunctionalInterface
    public interface Derivation<T> {
        /**
         * Returns the value for {@code next}, or throws to refuse that version.
         *
         * @param previous the value of {@code old}. Requests still use it, so it must not be modified
         * @param old the state that is replaced, which may be a later version. Both are null at the start
         */
        T derive(T previous, State old, State next) throws Exception;
    }

    Consumer(Follower.Options options, Duration timeout) {
        follower = new Follower(options);
        follower.thread.start();
        try {
            follower.started.get(TimeUnit.NANOSECONDS.convert(timeout), TimeUnit.NANOSECONDS);
        } catch (ExecutionException failed) {
            var reason = (HollowcastException) failed.getCause();
            throw new HollowcastException(reason.kind(), reason.getMessage(), reason);
        } catch (TimeoutException late) {
            if (startsWithRecordedState()) {
                return;
            }
            HollowcastException reason = status().failure().orElse(null);
            close();
            String message = "there is no version after " + timeout.toMillis() + " ms";
            throw reason == null ? new HollowcastException(Kind.UNAVAILABLE, message, null)
                    : new HollowcastException(reason.kind(), message + ": " + reason.getMessage(), reason);
        } catch (InterruptedException interrupt) {
            close();
            throw HollowcastException.interrupted(interrupt);
        }
    }

    /** Ends the start while the agent still waits for a newer version, if there is a state to serve meanwhile. */
    private boolean startsWithRecordedState() {
        State recorded = follower.state;
        if (recorded == null) {
            return false;
        }
        // From now on, the follower replaces an agent that is lost.
        if (follower.started.complete(null)) {
            System.getLogger("hollowcast").log(System.Logger.Level.WARNING,
                    "the first refresh takes long; serving the recorded version " + recorded.version()
                            + " until it succeeds");
        }
        return !follower.started.isCompletedExceptionally();
    }

    /** Begins a consumer of the dataset at a URL, such as {@code ./data/movies} or {@code s3://bucket/movies}. */
    public static ConsumerBuilder builder(String url) {
        return new ConsumerBuilder(url);
    }

    /** Returns the current version. It takes no lock, and never waits. */
    public State state() {
        return follower.state;
    }

    /** Tells how current the state is. */
    public Status status() {
        return follower.status();
    }

    /**
     * Returns the metrics that {@code hollowcast serve} has for a dataset, as of the last refresh. It never waits.
     * {@link Metrics#text} formats them for Prometheus. The resident bytes include the present
     * {@link Status#columnBytes}.
     */
    public List<Metrics.Sample> metrics() {
        return Metrics.withColumns(follower.metrics, follower.columnBytes());
    }

    /** Looks for a new version now, and returns when the consumer has it. After a failure, the state stays in use. */
    public void refresh() {
        refresh(NO_LIMIT);
    }

    /**
     * Like {@link #refresh()}, but waits for at most {@code timeout}.
     *
     * <p>When the time is over, it fails as {@code UNAVAILABLE}, with a {@link TimeoutException} as the cause. The
     * consumer keeps its state, and the refresh continues in the background.
     *
     * @throws IllegalArgumentException if the timeout is negative
     */
    public void refresh(Duration timeout) {
        if (Objects.requireNonNull(timeout, "timeout").isNegative()) {
            throw new IllegalArgumentException("the timeout must not be negative, but is " + timeout);
        }
        request("refresh\n", timeout, result -> { });
    }

    /**
     * Returns a state that contains a write to the source of the dataset, as soon as there is one.
     *
     * <p>It fails as {@code INVALID} for a dataset with another source, as {@code CONFLICT} if a pin or a stopped
     * rollout keeps the write from this consumer, and as {@code UNAVAILABLE} after {@code limit}.
     *
     * @param position an LSN of PostgreSQL, such as {@code 0/16B3748}, or a token of the key-value store
     */
    public State waitForPosition(String position, Duration limit) {
        refuseOwnThread();
        Connection agent = follower.connection;
        throwUnlessDone(agent, agent.waits.await(agent, position, limit));
        return state();
    }

    /** Like {@link #waitForPosition(String, Duration)}, for at most a minute. */
    public State waitForPosition(String position) {
        return waitForPosition(position, Duration.ofMinutes(1));
    }

    /** Moves this consumer to a version, and keeps it there until {@link #unpin}. */
    public void pin(long version) {
        request(Line.format("pin", Long.toString(checkVersion(version))), NO_LIMIT, result -> {
            if (result.verb().equals("done")) {
                follower.pinned = version;
            }
        });
    }

    /** Ends the pin and refreshes. If the agent got the request, the pin has ended even if that refresh fails. */
    public void unpin() {
        request("unpin\n", NO_LIMIT, result -> follower.pinned = 0);
    }

    /** Complains about the current version, so that its rollout is aborted. That needs a name. It does not wait. */
    public void reportProblem(String message) {
        String version = Long.toString(state().version());
        follower.complain(Line.format("problem", version, Line.shortened(message)));
    }

    /** Leaves the fleet and stops following, within a few seconds. States and records stay valid. */
    @Override
    public void close() {
        follower.close();
    }

    static long checkVersion(long version) {
        if (version < 1) {
            throw new IllegalArgumentException("there is no version " + version + "; the first one is 1");
        }
        return version;
    }

    /** Sends a line to the agent. {@code then} gets its answer, also if this thread has stopped waiting. */
    private void request(String line, Duration timeout, java.util.function.Consumer<Line> then) {
        refuseOwnThread();
        Line result = null;
        Connection agent = null;
        long limitNanos = TimeUnit.NANOSECONDS.convert(timeout);
        long begunNanos = System.nanoTime();
        try {
            if (!follower.isClosing()) {
                if (!turn.tryAcquire(limitNanos, TimeUnit.NANOSECONDS)) {
                    throw new TimeoutException("an earlier request is still running");
                }
                var answered = new CompletableFuture<Line>();
                CompletableFuture<Line> handled = answered.whenComplete((answer, never) -> {
                    if (answer != null) {
                        then.accept(answer);
                    }
                    turn.release();
                });
                agent = follower.connection;
                agent.request(line, answered);
                result = handled.get(limitNanos - (System.nanoTime() - begunNanos), TimeUnit.NANOSECONDS);
            }
        } catch (InterruptedException interrupt) {
            throw HollowcastException.interrupted(interrupt);
        } catch (TimeoutException late) {
            throw new HollowcastException(Kind.UNAVAILABLE, "the refresh has not finished within " + timeout.toMillis()
                    + " ms; the consumer keeps its version while the refresh continues in the background", late);
        } catch (ExecutionException unexpected) {
            throw new HollowcastException(Kind.INTERNAL, "the request has failed", unexpected);
        }
        throwUnlessDone(agent, result);
    }

    private void refuseOwnThread() {
        if (Thread.currentThread() == follower.thread) {
            throw new IllegalStateException("a listener or check cannot wait for its own consumer; use another thread");
        }
    }

    private void throwUnlessDone(Connection agent, Line result) {
        if (result == null) {
            throw follower.isClosing() ? new IllegalStateException("the consumer is closed") : agent.loss();
        } else if (result.verb().equals("error")) {
            throw HollowcastException.of(result);
        }
    }
}
