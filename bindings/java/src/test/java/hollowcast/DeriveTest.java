package hollowcast;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

class DeriveTest extends Fixture {
    private final List<String> calls = new CopyOnWriteArrayList<>();

    private ConsumerBuilder titles(ConsumerBuilder builder) {
        return builder.derive(String.class, (previous, old, next) -> {
            calls.add((old == null ? "none" : old.version()) + " to " + next.version());
            return (previous == null ? "" : previous + " ") + title(next, 1);
        });
    }

    private void rename(String title) {
        dataset.publish("Movie", "id", SOLARIS.replace("Solaris", title), STALKER);
    }

    @Test
    void eachSwitchGetsAValueBeforeItIsShown() {
        Consumer consumer = movies().open(builder -> titles(builder)
                .derive(Integer.class, (previous, old, next) -> next.derived(String.class).length())
                .accept((old, next) -> !title(next, 1).equals("Bad"))
                .onChange((old, next) -> warnings.add(next.derived(String.class))));
        State first = consumer.state();
        rename("Mirror");
        consumer.pin(1);
        consumer.unpin();
        rename("Bad");
        assertEquals(List.of("none to 1", "1 to 2", "2 to 1", "1 to 2"), calls);
        assertEquals("Solaris Mirror Solaris Mirror", consumer.state().derived(String.class));
        assertEquals(29, consumer.state().derived(Integer.class));
        assertEquals("Solaris", first.derived(String.class));
        assertEquals("Solaris Mirror", warnings.get(1));
        rejects("has no derived java.lang.Long", () -> first.derived(Long.class));
    }

    @Test
    void aFailureRefusesEvenAKnownVersionUntilItIsTriedAgain() {
        var fails = new AtomicBoolean();
        Consumer consumer = movies().open(builder -> builder.derive(Long.class, (previous, old, next) -> {
            if (fails.get()) {
                throw new IOException("no pages");
            }
            return next.version();
        }));
        rename("Mirror");
        fails.set(true);
        rename("Nostalghia");
        contains("no pages", consumer.status().failure());
        contains("no pages", assertThrows(HollowcastException.class, () -> consumer.pin(1)));
        assertEquals(2, consumer.state().version());
        assertEquals(2, consumer.state().derived(Long.class));
        fails.set(false);
        consumer.refresh();
        assertEquals(3, consumer.state().derived(Long.class));
    }

    @Test
    void otherFilesOfTheSameVersionKeepTheValueAndARestartComputesIt() throws Exception {
        Consumer consumer = movies().open(builder -> titles(builder).onFailure(failure -> { }));
        State first = consumer.state();
        killAgent();
        until(() -> refreshes(consumer));
        assertNotSame(first, consumer.state());
        assertSame(first.derived(String.class), consumer.state().derived(String.class));
        assertEquals(List.of("none to 1"), calls);
        consumer.close();
        assertEquals("Solaris", dataset.open(this::titles).state().derived(String.class));
    }
}
