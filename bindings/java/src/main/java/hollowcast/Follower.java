package hollowcast;

import hollowcast.HollowcastException.Kind;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;

/** The thread of a consumer, which talks to one agent after the other. */
final class Follower {
    private static final System.Logger LOGGER = System.getLogger("hollowcast");
    private static final long FIRST_RETRY_MILLIS = 50;
    private static final long LONGEST_RETRY_MILLIS = 10_000;
    /** Longer than an agent waits for the store when its reader leaves. */
    private static final Duration LEAVE_PATIENCE = Duration.ofSeconds(6);

    final Thread thread = daemon("hollowcast-consumer", this::run);
    /** Gets the line {@code done} of the first start, or the reason why there is none. */
    final CompletableFuture<Line> started = new CompletableFuture<>();
    volatile State state;
    volatile Connection connection;
    /** The pinned version, or 0. */
    volatile long pinned;
    volatile List<Metrics.Sample> metrics = List.of();

    private final Options options;
    private final Mappings mappings;
    private final FieldWatch fieldWatch;
    private final OldFiles oldFiles = new OldFiles();
    private final CountDownLatch closing = new CountDownLatch(1);
    private volatile Line status = Line.parse("status");
    private volatile HollowcastException failure;
    /** The last complaint about the state, which the next agent gets too. */
    private volatile String problem;
    private long retryMillis;
    private boolean isDiskFull;

    /** What a builder has collected. {@code hello} has the lines that each agent gets. */
    record Options(String hello, long pinned, boolean hasName, boolean hasPart, Path socket, Path program,
            List<String> arguments, List<Consumer.Check> checks, List<Consumer.Check> derivations,
            List<BiConsumer<State, State>> changeListeners,
            List<java.util.function.Consumer<HollowcastException>> failureListeners, boolean forcesCollections,
            ClassReader classes) { }

    Follower(Options options) {
        this.options = options;
        fieldWatch = options.classes.fieldWatch;
        pinned = options.pinned;
        mappings = new Mappings(options.forcesCollections ? Collector.OF_PROCESS : new Collector());
    }

    static Thread daemon(String name, Runnable work) {
        var thread = new Thread(work, name);
        thread.setDaemon(true);
        return thread;
    }

    Status status() {
        return new Status(status, failure, mappings.usage(), columnBytes(), fieldWatch.names());
    }

    long columnBytes() {
        State current = state;
        return current == null ? 0 : current.columnBytes();
    }

    boolean isClosing() {
        return closing.getCount() == 0;
    }

    void complain(String line) {
        problem = line;
        connection.complain(line);
    }

    /** Tells the agent to leave. It waits for that unless a listener calls it, and an interrupt does not shorten it. */
    void close() {
        closing.countDown();
        Connection last = connection;
        if (last == null) {
            return;
        }
        var left = new CompletableFuture<Void>();
        daemon("hollowcast-close", () -> {
            try {
                if (last.confirm("ping\nleave\n")) {
                    thread.join(LEAVE_PATIENCE.toMillis());
                }
            } catch (InterruptedException impatient) {
                Thread.currentThread().interrupt();
            } finally {
                last.close();
                left.complete(null);
            }
        }).start();
        if (Thread.currentThread() != thread) {
            left.join();
        }
    }

    private void run() {
        Thread hook = daemon("hollowcast-shutdown", this::announceEnd);
        changeHooks(runtime -> runtime.addShutdownHook(hook));
        try {
            follow();
        } finally {
            mappings.close();
            changeHooks(runtime -> runtime.removeShutdownHook(hook));
        }
    }

    private void changeHooks(java.util.function.Consumer<Runtime> change) {
        try {
            if (options.hasName) {
                change.accept(Runtime.getRuntime());
            }
        } catch (IllegalStateException alreadyEnding) {
            // The hooks have been started.
        }
    }

    /**
     * Tells the agent that the end is no death, if a signal has asked for it. Hooks also run after an uncaught
     * exception and after {@code System.exit(1)}; only the JVM's thread for the signal shows the difference. The
     * consumer goes on, since other hooks may still serve requests.
     */
    private void announceEnd() {
        try {
            if (connection != null && Thread.getAllStackTraces().keySet().stream()
                    .anyMatch(other -> other.getName().matches("SIG(TERM|INT|HUP) handler"))) {
                connection.confirm("ending\nping\n");
            }
        } catch (InterruptedException impatient) {
            Thread.currentThread().interrupt();
        }
    }

    private void follow() {
        while (!isClosing()) {
            // A sidecar may not listen yet.
            boolean mayComeLater = options.socket != null;
            HollowcastException reason;
            try {
                Connection next = options.socket != null ? Link.toSocket(options.socket, hello())
                        : Link.toChild(options.program, options.arguments, hello());
                mayComeLater = false;
                reason = converse(next);
                mayComeLater = next.link.hangs;
            } catch (HollowcastException unreachable) {
                reason = unreachable;
            } catch (RuntimeException | Error unexpected) {
                reason = new HollowcastException(Kind.INTERNAL, "the consumer has failed: " + unexpected, unexpected);
            }
            if (isClosing() || !mayComeLater && started.completeExceptionally(reason)) {
                return;
            }
            metrics = Metrics.failing(metrics);
            fail(reason);
            retryMillis = Math.clamp(2 * retryMillis, FIRST_RETRY_MILLIS, LONGEST_RETRY_MILLIS);
            try {
                closing.await(retryMillis, TimeUnit.MILLISECONDS);
            } catch (InterruptedException stray) {
                // Only close ends a consumer.
            }
        }
    }

    private String hello() {
        return options.hello + (state == null ? "" : Line.format("have", state.content) + state.keyLines())
                + (pinned == 0 ? "" : Line.format("pinned", Long.toString(pinned)));
    }

    /** Talks to one agent, and returns why that has ended. */
    private HollowcastException converse(Connection agent) {
        try {
            connection = agent;
            if (problem != null) {
                agent.complain(problem);
            }
            // If close came in between, it has not seen this connection.
            if (isClosing()) {
                close();
            }
            while (true) {
                handle(agent, agent.read());
                Line result = agent.start.getNow(null);
                if (result != null && result.verb().equals("error")) {
                    return HollowcastException.of(result);
                } else if (result != null) {
                    retryMillis = 0;
                    started.complete(result);
                }
                if (options.forcesCollections) {
                    Collector.OF_PROCESS.collectIfMuch(System.nanoTime());
                }
            }
        } catch (HollowcastException ended) {
            return ended;
        } finally {
            agent.close();
        }
    }

    private void handle(Connection agent, List<Line> message) {
        Line first = message.get(0);
        switch (first.verb()) {
            case "view" -> answer(agent, message);
            case "metrics" -> metrics = Metrics.read(message);
            case "done" -> agent.finish(first);
            case "error" -> agent.finish(withAdvice(first));
            case "awaited" -> agent.waits.finish(first);
            case "failure" -> fail(HollowcastException.of(withAdvice(first)));
            case "warning" -> LOGGER.log(Level.WARNING, first.text(1));
            case "reads-unfilled" -> fieldWatch.add(first);
            case "refreshed" -> {
                failure = null;
                isDiskFull = false;
            }
            case "status" -> {
                oldFiles.unload();
                status = first;
            }
            case "release" -> {
                isDiskFull = true;
                if (options.forcesCollections) {
                    Collector.OF_PROCESS.release(System.nanoTime());
                }
                agent.send("released\n");
            }
            default -> { }
        }
    }

    /** Adds to an error or failure what only a Java program can do about it. */
    private Line withAdvice(Line line) {
        String text = line.text(2);
        long retired = mappings.usage().retiredBytes();
        if (line.word(3).equals("no-state-directory")) {
            text += "; in Java, call stateDirectory on the builder, or set HOLLOWCAST_STATE_DIR";
        } else if (isDiskFull && retired > 0) {
            text += "; old versions still take " + retired + " bytes, because " + (options.forcesCollections
                    ? Collector.OF_PROCESS.obstacle() : "forceCollections(false) leaves them to the JVM's collections");
        }
        return Line.parse(Line.format(line.verb(), line.text(1), text));
    }

    /** Shows a view, or tells the agent why not. */
    private void answer(Connection agent, List<Line> view) {
        State old = state;
        State next = null;
        String refusal;
        try {
            refusal = ViewReader.obstacle(view, options.hasPart);
            if (refusal == null) {
                next = ViewReader.read(view, old, agent.link.folder, mappings, options.classes);
            }
        } catch (IOException | RuntimeException cause) {
            String what = cause instanceof IOException ? "cannot map a file: " : "the view is malformed: ";
            agent.send(Line.format("failed", Line.shortened(what + cause)));
            return;
        }
        if (next != null) {
            fieldWatch.connect(agent);
        }
        boolean isSame = old != null && old.content.equals(view.get(0).word(3));
        if (refusal == null && !isSame && !view.get(0).word(4).equals("known")) {
            boolean isSuccessor = old != null && old.dataset.equals(next.dataset) && old.version() < next.version();
            refusal = check(options.checks, isSuccessor ? old : null, next);
        } else if (refusal == null && old == null) {
            // An earlier run has accepted this version, but the agent has yet to learn what the program needs.
            check(options.checks.stream().filter(each -> each instanceof Requirement || each instanceof Expectation)
                    .toList(), null, next);
        }
        if (refusal != null) {
            agent.send(Line.format("refuse", Line.shortened(refusal)));
            return;
        }
        if (isSame) {
            next.derived = old.derived;
        } else if (check(options.derivations, old, next) instanceof String reason) {
            agent.send(Line.format("refuse", Line.shortened(reason), "retry"));
            return;
        }
        if (!isSame) {
            problem = null;
        }
        fieldWatch.show(next, isSame);
        state = next;
        mappings.show(next);
        oldFiles.replace(old, next, mappings);
        if (old != null) {
            old.retire();
        }
        agent.send("ok\n");
        if (!isSame) {
            options.changeListeners.forEach(listener -> tell(() -> listener.accept(old, state)));
        }
    }

    /** Returns why the program refuses a state, or null. */
    private String check(List<Consumer.Check> checks, State old, State next) {
        try {
            for (Consumer.Check check : checks) {
                check.check(old, next);
            }
            return null;
        } catch (Exception | AssertionError | StackOverflowError | LinkageError refusal) {
            LOGGER.log(Level.DEBUG, "a check refuses version " + next.version(), refusal);
            return refusal.getMessage() == null ? refusal.toString() : refusal.getMessage();
        } finally {
            clearInterrupt();
        }
    }

    private void fail(HollowcastException reason) {
        failure = reason;
        options.failureListeners.forEach(listener -> tell(() -> listener.accept(reason)));
        if (options.failureListeners.isEmpty()) {
            LOGGER.log(Level.WARNING, "the refresh failed: " + reason.getMessage());
        }
    }

    private static void tell(Runnable listener) {
        try {
            listener.run();
        } catch (Exception | Error problem) {
            LOGGER.log(Level.ERROR, "a listener failed", problem);
        } finally {
            clearInterrupt();
        }
    }

    /** The user's code may leave the flag set, which would close the next socket or file that this thread uses. */
    private static void clearInterrupt() {
        Thread.interrupted();
    }
}
