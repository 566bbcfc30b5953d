package hollowcast;

/** Logs the warnings of the agent about interval indexes. Each view repeats them. */
final class IndexWarnings {
    private static final Warnings LOGGED = new Warnings(Warnings::log);

    private IndexWarnings() { }

    /** Logs the warning of a field, if it has one that is new. */
    static void logOnce(Index.Column column) {
        if (column.warning() != null) {
            LOGGED.once(column.warning());
        }
    }
}
