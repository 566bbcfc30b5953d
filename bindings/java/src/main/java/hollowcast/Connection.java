package hollowcast;

import hollowcast.HollowcastException.Kind;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/** One conversation with an agent. It notices if the agent hangs. */
final class Connection {
    private static final int PING_SECONDS = 5;
    private static final int MOST_SILENT_SECONDS = 20;
    /** How long a program that stops waits for a sign of life, and how long if it has just done so in vain. */
    private static final Duration PATIENCE = Duration.ofSeconds(2);
    private static final Duration SHORT_PATIENCE = Duration.ofMillis(250);
    private static final Duration IMPATIENT_FOR = Duration.ofSeconds(5);
    /** Further messages are dropped while a listener blocks, unless somebody waits for them. */
    private static final int MOST_UNREAD = 1000;
    private static final Set<String> AWAITED = Set.of("view", "done", "error", "awaited", "release", "reads-unfilled");
    private static final List<Line> END = List.of();

    /** Tests shorten it. */
    static volatile long secondMillis = 1000;
    private static volatile long impatientUntilNanos = System.nanoTime();

    final Link link;
    final Waits waits = new Waits();
    /** Gets the result of the line {@code start}. */
    final CompletableFuture<Line> start = new CompletableFuture<>();
    private final String prefix;
    /** A message is one line, or the lines of a view or of metrics. */
    private final BlockingQueue<List<Line>> unread = new LinkedBlockingQueue<>();
    /** The requests without a result, the oldest first. */
    private final Queue<CompletableFuture<Line>> waiting = new ArrayDeque<>();
    private final Semaphore pongs = new Semaphore(0);
    /** Counts waits instead of reading the clock, so that a listener or a pause of the JVM adds a second at most. */
    private final AtomicInteger silentSeconds = new AtomicInteger();
    private volatile HollowcastException ending;
    private volatile String complaint;
    private long pingedAtNanos = System.nanoTime();
    private List<Line> block;
    private boolean isOver;

    Connection(Link link, String prefix) {
        this.link = link;
        this.prefix = prefix;
    }

    static HollowcastException lost(Throwable cause) {
        return new HollowcastException(Kind.UNAVAILABLE, "the agent has ended", cause);
    }

    /** Takes a line from the thread of the link. It never waits. */
    void receive(Line line) {
        silentSeconds.set(0);
        switch (line.verb()) {
            case "close" -> end(lost(null));
            case "view", "metrics" -> block = new ArrayList<>();
            case "pong" -> pongs.release();
            default -> { }
        }
        if (block == null) {
            deliver(List.of(line));
        } else if (line.verb().equals("end")) {
            deliver(block);
            block = null;
        } else {
            block.add(line);
        }
    }

    /** Returns the next message. After the last one, it throws the reason why the conversation has ended. */
    List<Line> read() {
        while (true) {
            if ((System.nanoTime() - pingedAtNanos) / 1_000_000 >= PING_SECONDS * secondMillis) {
                pingedAtNanos = System.nanoTime();
                send("ping\n");
            }
            try {
                List<Line> message = unread.poll(secondMillis, TimeUnit.MILLISECONDS);
                if (message == END) {
                    throw ending;
                } else if (message != null) {
                    return message;
                } else if (silentSeconds.incrementAndGet() >= MOST_SILENT_SECONDS) {
                    link.hangs = true;
                    send("detach\n");
                    link.end(new HollowcastException(Kind.UNAVAILABLE,
                            "the agent hangs: it has not answered for " + MOST_SILENT_SECONDS + " s", null));
                }
            } catch (InterruptedException stray) {
                // Only close ends a consumer.
            }
        }
    }

    /** Sends whole lines. If the agent is gone, the next read tells. */
    void send(String lines) {
        if (ending == null) {
            link.send(prefix + lines.substring(0, lines.length() - 1).replace("\n", "\n" + prefix) + "\n");
        }
    }

    /** Sends a line {@code problem}, unless the agent has not read the last one yet. */
    void complain(String line) {
        if (complaint == null || !link.isUnsent(prefix + complaint)) {
            complaint = line;
            send(line);
        }
    }

    /** Sends lines among which is a ping. Returns false if the agent seems to hang. */
    boolean confirm(String lines) throws InterruptedException {
        pongs.drainPermits();
        send(lines);
        Duration patience = System.nanoTime() - impatientUntilNanos < 0 ? SHORT_PATIENCE : PATIENCE;
        if (ending != null || pongs.tryAcquire(patience.toMillis(), TimeUnit.MILLISECONDS)) {
            return true;
        }
        impatientUntilNanos = System.nanoTime() + IMPATIENT_FOR.toNanos();
        return false;
    }

    /** Sends lines that have a result: the line {@code done} or {@code error}, or null if the agent ends before. */
    synchronized void request(String lines, CompletableFuture<Line> result) {
        if (isOver) {
            result.complete(null);
        } else {
            waiting.add(result);
            send(lines);
        }
    }

    /** Passes a result to the oldest request. */
    synchronized void finish(Line result) {
        if (!waiting.isEmpty()) {
            waiting.remove().complete(result);
        }
    }

    /** Notes that no more lines will come. */
    synchronized void end(HollowcastException reason) {
        if (ending == null) {
            ending = reason;
            unread.add(END);
            pongs.release();
        }
    }

    /** Returns why the conversation has ended, for a request that has got no result. */
    HollowcastException loss() {
        return new HollowcastException(ending.kind(), ending.getMessage(), ending);
    }

    /** Ends the conversation and all requests. Any thread can call it, also again. */
    void close() {
        end(lost(null));
        link.remove(prefix);
        waits.close();
        synchronized (this) {
            isOver = true;
            while (!waiting.isEmpty()) {
                finish(null);
            }
        }
    }

    private void deliver(List<Line> message) {
        if (unread.size() < MOST_UNREAD || AWAITED.contains(message.get(0).verb())) {
            unread.add(message);
        }
    }
}
