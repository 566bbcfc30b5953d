package hollowcast;

import hollowcast.HollowcastException.Kind;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;

/** The lines {@code await} of a conversation that have no result yet. Their results come in any order. */
final class Waits {
    /** How much longer than its limit a wait may take. */
    private static final long PATIENCE_MILLIS = 5000;

    private final AtomicLong count = new AtomicLong();
    private final Map<String, CompletableFuture<Line>> results = new ConcurrentHashMap<>();
    private volatile boolean isOver;

    /** Returns the line {@code done} or {@code error} of a wait, or null if the agent ends before. */
    Line await(Connection agent, String position, Duration limit) {
        String id = Long.toString(count.incrementAndGet());
        long millis = Math.clamp(TimeUnit.MILLISECONDS.convert(limit), 0, Long.MAX_VALUE - PATIENCE_MILLIS);
        var result = new CompletableFuture<Line>();
        results.put(id, result);
        try {
            if (isOver) {
                return null;
            }
            agent.send(Line.format("await", id, Line.shortened(position), Long.toString(millis)));
            return result.get(millis + PATIENCE_MILLIS, TimeUnit.MILLISECONDS);
        } catch (InterruptedException interrupt) {
            throw HollowcastException.interrupted(interrupt);
        } catch (ExecutionException | TimeoutException silence) {
            String message = "the agent does not answer the wait for a position";
            throw new HollowcastException(Kind.UNAVAILABLE, message, silence);
        } finally {
            results.remove(id);
        }
    }

    /** Passes the rest of a line {@code awaited} to its wait. */
    void finish(Line awaited) {
        CompletableFuture<Line> result = results.get(awaited.word(1));
        if (result != null) {
            result.complete(Line.parse(String.join(" ", awaited.from(2))));
        }
    }

    /** Ends all waits, also later ones. */
    void close() {
        isOver = true;
        results.values().forEach(result -> result.complete(null));
    }
}
