package hollowcast;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Logs each warning once, although many records or versions may cause it. */
final class Warnings {
    private final Set<String> reported = ConcurrentHashMap.newKeySet();

    static void log(String message) {
        System.getLogger("hollowcast").log(System.Logger.Level.WARNING, message);
    }

    void once(String message) {
        if (reported.add(message)) {
            log(message);
        }
    }
}
