package hollowcast;

import java.util.Iterator;

/**
 * Refuses a version that no longer populates a field which a class declares as a primitive, so that every lookup would
 * throw (keeps semantics 38).
 *
 * <p>Only the schema and the list of unfilled fields lead to a refusal, never a null in a populated field. But a listed
 * field can be harmless: after an upsert, the older records still have it, and a nested struct around it may be null.
 * So the check accepts the version as soon as it can read one record.
 */
record UnfilledCheck(Class<?> type) implements Consumer.Check {
    /** Bounds the time of a refusal, in which each attempt throws. */
    private static final int MAX_ATTEMPTS = 10_000;

    @Override
    public void check(State old, State next) {
        if (next.unfilledFields().isEmpty()) {
            return;
        }
        Table table = next.table(State.typeName(type));
        var planner = new Planner(table.layout.reader, next);
        planner.object(JavaType.of(type), table.layout, type.getName());
        if (!planner.unfilledPrimitives.isEmpty() && table.size() > 0 && !canReadAny(next, table)) {
            throw new IllegalArgumentException("no record of " + table.name() + " can be read: "
                    + String.join("; ", planner.unfilledPrimitives));
        }
    }

    private boolean canReadAny(State state, Table table) {
        Iterator<Struct> records = table.iterator();
        for (int attempt = 0; attempt < MAX_ATTEMPTS && records.hasNext(); attempt++) {
            if (canRead(state, records.next().withoutColumns())) {
                return true;
            }
        }
        return false;
    }

    private boolean canRead(State state, Struct record) {
        try {
            state.read(record, type);
            return true;
        } catch (IllegalArgumentException unreadable) {
            return false;
        }
    }
}
