package hollowcast;

import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/** Reports each warning once, although many records or versions may cause it. */
final class Warnings {
    private final Set<Object> reported = ConcurrentHashMap.newKeySet();
    private final java.util.function.Consumer<String> listener;

    Warnings(java.util.function.Consumer<String> listener) {
        this.listener = listener;
    }

    static void log(String message) {
        System.getLogger("hollowcast").log(System.Logger.Level.WARNING, message);
    }

    void once(String message) {
        once(message, () -> message);
    }

    /** Builds the message only for a new cause. It can be null if the cause is harmless. */
    void once(Object cause, Supplier<String> message) {
        if (!reported.contains(cause) && reported.add(cause)) {
            try {
                Optional.ofNullable(message.get()).ifPresent(listener);
            } catch (RuntimeException refusal) {
                // A listener that refuses a cycle must also be asked about its retry.
                reported.remove(cause);
                throw refusal;
            }
        }
    }
}
