package hollowcast;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Logs the warnings of the agent about indexes. Each view repeats them. */
final class IndexWarnings {
    private static final Set<String> LOGGED = ConcurrentHashMap.newKeySet();

    private IndexWarnings() { }

    /** Logs the warning of a field, if it has one that is new. */
    static void logOnce(Index.Column column) {
        if (column.warning() != null && LOGGED.add(column.warning())) {
            System.getLogger("hollowcast").log(System.Logger.Level.WARNING, column.warning());
        }
    }
}
