package hollowcast;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

/** The timeout of a refresh ends only the wait. */
class RefreshTimeoutTest extends Fixture {
    @Test
    void callsThatTimeOutLeaveOneRequestRunning() throws Exception {
        Path sent = folder.resolve("sent");
        Path agent = script("noting", "tee -a '" + sent + "' | \"$HOLLOWCAST_PROGRAM\" \"$@\"");
        var mayFinish = new CompletableFuture<Void>();
        try (Consumer consumer = Consumer.builder(movies().url()).agent(agent).stateDirectory(folder.resolve("host"))
                .poll(Duration.ofHours(1)).accept((old, next) -> {
                    if (next.version() > 1) {
                        mayFinish.get();
                    }
                }).start()) {
            run("set", "1", "title=Solyaris");
            // An agent ends the conversation after 100 requests without a result.
            for (int call = 0; call < 150; call++) {
                Duration timeout = Duration.ofMillis(call % 3);
                var late = assertThrows(HollowcastException.class, () -> consumer.refresh(timeout));
                assertEquals(HollowcastException.Kind.UNAVAILABLE, late.kind());
                assertInstanceOf(TimeoutException.class, late.getCause());
            }
            assertEquals("Solaris", title(consumer.state(), 1));
            mayFinish.complete(null);
            until(() -> consumer.state().version() == 2);
            consumer.refresh(ChronoUnit.FOREVER.getDuration());
        }
        assertEquals(2, Files.readAllLines(sent).stream().filter(line -> line.matches("(\\d+ )?refresh")).count());
    }

    @Test
    void aBadTimeoutIsRefused() {
        Consumer consumer = movies().open(builder -> builder);
        rejects("must not be negative", () -> consumer.refresh(Duration.ofMillis(-1)));
        contains("timeout", assertThrows(NullPointerException.class, () -> consumer.refresh(null)).getMessage());
    }
}
