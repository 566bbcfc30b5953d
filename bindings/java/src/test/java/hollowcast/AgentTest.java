package hollowcast;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** How consumers share an agent, and what they do when it hangs. */
class AgentTest extends Fixture {
    private final List<Consumer> consumers = new ArrayList<>();
    private final List<String> failures = new CopyOnWriteArrayList<>();

    @AfterEach
    void closeAll() {
        Connection.secondMillis = 1000;
        consumers.forEach(Consumer::close);
    }

    @Test
    void twentyDatasetsHaveOneAgent() throws Exception {
        for (int at = 0; at < 20; at++) {
            String url = TestDataset.in(folder.resolve("" + at))
                    .publish("Movie", "id", SOLARIS.replace("Solaris", "No. " + at)).url();
            start(builder(url).name("shop"));
        }
        assertEquals(1, agents().size());
        fails(HollowcastException.Kind.INVALID, () -> start(builder(movies().url()).part(0, 3, "Movie")));
        consumers.get(0).close();
        assertEquals(List.of(), failures);
        killAgent();
        for (int at = 1; at < 20; at++) {
            Consumer consumer = consumers.get(at);
            until(() -> refreshes(consumer));
            assertEquals("No. " + at, title(consumer.state(), 1));
        }
        assertEquals(1, agents().size());
        start(builder(dataset.url()).stateDirectory(folder.resolve("other")));
        assertEquals(2, agents().size());
        consumers.forEach(Consumer::close);
        assertEquals(List.of(), agents());
    }

    @Test
    void aFailingBusIsLogged() throws Exception {
        List<String> logged = new CopyOnWriteArrayList<>();
        Logger logger = Logger.getLogger("hollowcast");
        logger.setFilter(entry -> logged.add(entry.getMessage()));
        try (var silent = new ServerSocket(0, 1, InetAddress.getByName("127.0.0.1"))) {
            String bus = "nats://127.0.0.1:" + silent.getLocalPort();
            start(builder(movies().url()).agent(script("bus", "exec \"$HOLLOWCAST_PROGRAM\" \"$@\" --bus " + bus)));
            until(() -> logged.stream().anyMatch(message -> message.contains("because the bus fails")));
        } finally {
            logger.setFilter(null);
        }
    }

    @Test
    void aSlowListenerHoldsUpNobodyAndRaisesNoAlarm() throws Exception {
        var entered = new CompletableFuture<Void>();
        var resumed = new CompletableFuture<Void>();
        Consumer slow = start(builder(movies().url()).poll(Duration.ofMillis(50)).onChange((old, next) -> {
            if (old != null) {
                entered.complete(null);
                resumed.join();
            }
        }));
        Consumer other = start(builder(dataset.url()));
        run("set", "1", "title=Second");
        entered.get();
        run("set", "1", "title=Third");
        other.refresh();
        assertEquals(List.of(2L, 3L), List.of(slow.state().version(), other.state().version()));
        Connection.secondMillis = 200;
        Thread.sleep(4500);
        resumed.complete(null);
        until(() -> slow.state().version() == 3);
        assertEquals(List.of(), failures);
    }

    @Test
    void aHungChildIsReportedAndReplaced() throws Exception {
        var failing = new CompletableFuture<String>();
        Consumer consumer = start(builder(movies().url()).name("shop")
                .onFailure(failure -> failing.complete(Metrics.text(consumers.get(0)))));
        Consumer other = start(builder(dataset.url()));
        ProcessHandle frozen = agents().get(0);
        signal("STOP", frozen);
        for (int count = 0; count < 1000; count++) {
            consumer.reportProblem("slow checkout " + "x".repeat(2000));
        }
        Connection.secondMillis = 100;
        contains("the agent hangs", assertThrows(HollowcastException.class, other::refresh).getMessage());
        contains("hollowcast_refresh_failing{dataset=\"dataset\"} 1\n", failing.get());
        contains("the agent hangs", failures);
        Connection.secondMillis = 1000;
        until(() -> run("fleet").contains("slow checkout"));
        run("set", "1", "title=Solyaris");
        until(() -> refreshes(consumer) && refreshes(other));
        assertEquals("Solyaris", title(consumer.state(), 1));
        contains("hollowcast_refresh_failing{dataset=\"dataset\"} 0\n", Metrics.text(consumer));
        assertFalse(frozen.isAlive());
    }

    @Test
    void aHungAgentOnASocketIsReportedAndBlamesNoVersion() throws Exception {
        Path state = folder.resolve("sidecar");
        Process agent = new ProcessBuilder(Programs.hollowcast(), "agent", movies().url(), "--state-dir", "" + state)
                .start();
        try {
            run("set", "1", "title=Solyaris");
            Consumer consumer = start(builder(dataset.url()).socket(state.resolve("agent.sock")).name("shop"));
            for (int round = 0; round < 2; round++) {
                failures.clear();
                signal("STOP", agent.toHandle());
                Connection.secondMillis = 20;
                until(() -> failures.toString().contains("the agent hangs"));
                Connection.secondMillis = 1000;
                signal("CONT", agent.toHandle());
                until(() -> refreshes(consumer));
            }
            assertEquals(2, consumer.state().version());
        } finally {
            agent.destroyForcibly().waitFor();
        }
    }

    @Test
    void aStartOutlastsAnAgentThatHangsAtOnce() throws Exception {
        Path program = script("agent", "mkdir \"$0.once\" 2>&- && sleep 600\nexec \"$HOLLOWCAST_PROGRAM\" \"$@\"");
        ConsumerBuilder builder = builder(movies().url()).agent(program);
        Connection.secondMillis = 20;
        consumers.add(builder.onFailure(failure -> Connection.secondMillis = 1000).start());
        contains("the agent hangs", failures);
    }

    @Test
    void closingEndsAFrozenChild() throws Exception {
        movies();
        for (int count = 0; count < 3; count++) {
            start(builder(dataset.url()));
        }
        signal("STOP", agents().get(0));
        consumers.forEach(Consumer::close);
        assertEquals(List.of(List.of(), List.of()), List.of(agents(), failures));
    }

    @Test
    void metricsAndStatusBecomeText() throws Exception {
        Consumer first = start(builder(movies().url()).metricsName("a \"b\"\\"));
        Consumer second = start(builder(dataset.url()));
        Status before = second.status();
        run("set", "1", "title=Solyaris");
        second.refresh();
        String text = Metrics.text(first, second, second);
        contains("""
                # TYPE hollowcast_dataset_version gauge
                hollowcast_dataset_version{dataset="a \\"b\\"\\\\"} 1
                hollowcast_dataset_version{dataset="dataset"} 2
                #""", text);
        contains("hollowcast_refresh_duration_seconds_bucket{dataset=\"dataset\",le=\"+Inf\"} ", text);
        List<String> series = text.lines().map(line -> line.substring(0, line.lastIndexOf(' '))).toList();
        assertEquals(series.stream().distinct().toList(), series);
        assertTrue(second.metrics().stream().anyMatch(sample -> sample.name().equals("hollowcast_dataset_records")
                && sample.labels().equals(Map.of("dataset", "dataset", "type", "Movie")) && sample.value() == 2));

        contains("newest=1, target=1, hold=null, failure=null, mappedBytes=", before);
        assertNotEquals(before, second.status());
        second.close();
        assertEquals(first.status().getNewest() + 1, second.status().toMap().get("newest"));
    }

    private ConsumerBuilder builder(String url) {
        return Consumer.builder(url).agent(null).stateDirectory(folder.resolve("shared"))
                .onFailure(failure -> failures.add(failure.getMessage()));
    }

    private Consumer start(ConsumerBuilder builder) {
        consumers.add(builder.start(Duration.ofMinutes(1)));
        return consumers.get(consumers.size() - 1);
    }

    private void signal(String name, ProcessHandle process) throws Exception {
        run(new ProcessBuilder("sh", "-c", "kill -" + name + " " + process.pid()));
    }
}
