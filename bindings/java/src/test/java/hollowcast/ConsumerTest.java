package hollowcast;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import hollowcast.HollowcastException.Kind;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

class ConsumerTest extends Fixture {
    @Test
    void refusalsKeepTheStateAndReachTheFleet() throws Exception {
        Instant begun = Instant.now().minusSeconds(1);
        Consumer consumer = movies().open(builder -> builder.name("shop").accept((old, next) -> {
            if (old != null && next.table("Movie").size() < old.table("Movie").size()) {
                throw new IOException("100 % + too few movies");
            }
            assertFalse(title(next, 1).isEmpty(), "no title");
        }));
        assertTrue(consumer.status().confirmedAt().isAfter(begun));
        consumer.reportProblem("slow checkout");
        until(() -> run("fleet").contains("slow checkout"));

        dataset.publish("Movie", "id", SOLARIS);
        contains("refuses version 2: 100 % + too few movies", consumer.status().failure());
        fails(Kind.INVALID, consumer::refresh);
        until(() -> run("fleet").contains("too few movies"));

        dataset.publish("Movie", "id", SOLARIS.replace("Solaris", ""), STALKER);
        contains("no title", consumer.status().failure());
        assertEquals(List.of(1L, 3L), List.of(consumer.state().version(), consumer.status().newest()));

        dataset.publish("Movie", "id", SOLARIS.replace("Solaris", "Solyaris"), STALKER);
        assertEquals(Optional.empty(), consumer.status().failure());
        assertEquals("Solyaris", title(consumer.state(), 1));

        run("pin", "1");
        consumer.refresh();
        assertEquals(List.of(1L, "pinned"), List.of(consumer.status().target(), consumer.status().hold().get()));
    }

    private static boolean hasTwoMovies(State old, State next) {
        return next.table("Movie").size() == 2;
    }

    private static void readMovies(State old, State next) {
        next.table("Movie");
    }

    @Test
    void aTestThatReturnsFalseRefusesTheVersion() {
        movies();
        List<Consumer> consumers = List.of(
                dataset.open(builder -> builder.accept((old, next) -> hasTwoMovies(old, next))),
                dataset.open(builder -> builder.accept(ConsumerTest::hasTwoMovies)));
        Consumer lenient = dataset.open(
                builder -> builder.accept((old, next) -> next.table("Movie")).accept(ConsumerTest::readMovies));
        dataset.publish("Movie", "id", SOLARIS);
        for (Consumer consumer : consumers) {
            contains("refuses version 2: the test given to accept returned false", consumer.status().failure());
            assertEquals(1, consumer.state().version());
        }
        assertEquals(2, lenient.state().version());
    }

    @Test
    void paceDelaysNewVersions() throws Exception {
        Consumer consumer = movies().open(builder -> builder.poll(Duration.ofMillis(10)).pace(Duration.ofHours(1)));
        run("set", "1", "title=Solyaris");
        until(() -> consumer.status().newest() == 2 && consumer.status().target() == 1);
        assertEquals("Solaris", title(consumer.state(), 1));
        consumer.refresh();
        assertEquals("Solyaris", title(consumer.state(), 1));
        rejects("pace", () -> Consumer.builder(dataset.url()).pace(Duration.ofSeconds(-1)));
    }

    @Test
    void startSaysWhatIsWrong() {
        movies();
        Map.<String, UnaryOperator<ConsumerBuilder>>of(
                "Movie.genres is List(Text), but the program expects Text",
                builder -> builder.require("Movie", Map.of("id", "Int64", "genres", "Text")),
                "Movie has no field year", builder -> builder.require("Movie", Map.of("year", "Int64")),
                "no type Film", builder -> builder.types("Film"),
                "set HOLLOWCAST_PROGRAM", builder -> builder.agent(folder.resolve("missing")))
                .forEach((part, options) ->
                        contains(part, assertThrows(HollowcastException.class, () -> dataset.open(options))));

        ConsumerBuilder absent = Consumer.builder(dataset.url()).socket(folder.resolve("none.sock"));
        fails(Kind.UNAVAILABLE, () -> absent.onFailure(failure -> { }).start(Duration.ofMillis(100)));

        Thread waiting = Thread.currentThread();
        var seen = new CompletableFuture<Kind>();
        fails(Kind.INTERRUPTED, () -> Consumer.builder(dataset.url() + "-typo")
                .agent(null, "--state-dir", folder.resolve("state").toString())
                .onFailure(failure -> {
                    if (seen.complete(failure.kind())) {
                        waiting.interrupt();
                    }
                }).start());
        assertTrue(Thread.interrupted());
        assertEquals(Kind.NOT_FOUND, seen.join());
    }

    @Test
    void aPinSurvivesTheAgent() throws Exception {
        var changes = new CopyOnWriteArrayList<String>();
        Consumer consumer = movies().publish("Movie", "id", STALKER).open(builder -> builder.onChange((old, next) -> {
            changes.add((old != null) + " " + next.version());
            Thread.currentThread().interrupt();
            throw new IllegalStateException("this has no effect");
        }));
        consumer.pin(1);
        fails(Kind.NOT_FOUND, () -> consumer.pin(9));
        killAgent();
        until(() -> refreshes(consumer));
        assertEquals(1, consumer.state().version());
        consumer.unpin();
        consumer.close();
        assertThrows(IllegalStateException.class, consumer::refresh);
        assertEquals(List.of("false 2", "true 1", "true 2"), changes);
        assertEquals(List.of(), agents());
    }

    @Test
    void aListenerCannotWaitForItsConsumerButCanCloseIt() throws Exception {
        var own = new CompletableFuture<Consumer>();
        var thrown = new CompletableFuture<Exception>();
        own.complete(movies().open(builder -> builder.onChange((old, next) -> {
            if (old != null) {
                thrown.complete(assertThrows(IllegalStateException.class, own.join()::refresh));
                own.join().close();
            }
        })));
        dataset.publish("Movie", "id", STALKER);
        contains("use another thread", thrown.get());
        until(() -> agents().isEmpty());
    }

    @Test
    void anAgentOnASocketMayStartLater() throws Exception {
        Path state = folder.resolve("sidecar");
        var failed = new CompletableFuture<Kind>();
        ConsumerBuilder builder = Consumer.builder(movies().url()).socket(state.resolve("agent.sock"))
                .onFailure(failure -> failed.complete(failure.kind()));
        CompletableFuture<Consumer> started = CompletableFuture.supplyAsync(() -> builder.start(Duration.ofMinutes(1)));
        assertEquals(Kind.UNAVAILABLE, failed.get());
        Process agent = new ProcessBuilder(Programs.hollowcast(), "agent", dataset.url(), "--state-dir", "" + state)
                .start();
        try (Consumer consumer = started.get()) {
            Thread.currentThread().interrupt();
            consumer.reportProblem("an interrupted thread must not close the socket");
            assertTrue(Thread.interrupted());
            consumer.refresh();
            agent.destroyForcibly();
            until(() -> consumer.status().failure().isPresent());
            assertEquals("Stalker", title(consumer.state(), 2));
        } finally {
            agent.destroyForcibly().waitFor();
        }
    }
}
