package hollowcast;

import java.util.Iterator;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Refuses a version that no longer populates a field which a class needs (keeps semantics 38).
 *
 * <p>Only the schema and the list of unfilled fields lead to a refusal, never a null in a populated field. But a listed
 * field can be harmless: after an upsert, the older records still have it, and a nested struct around it may be null.
 * So the check accepts the version as soon as one record has all that the class needs.
 */
record UnfilledCheck(Class<?> type) implements Requirement {
    /** Bounds the time of a refusal, in which each attempt throws. */
    private static final int MAX_ATTEMPTS = 10_000;

    @Override
    public void check(State old, State next) {
        Table table = next.table(State.typeName(type));
        var planner = new Planner(table.layout.reader, next);
        ObjectPlan plan = planner.object(JavaType.of(type), table.layout, type.getName());
        planner.needs.getOrDefault(plan, Set.of()).forEach(slot -> table.layout.reader.fieldWatch.noteNeed(slot, true));
        if (!planner.unfilledNeeds.isEmpty() && failsForAll(table, record -> canRead(next, plan, record))) {
            throw new IllegalArgumentException("no record of " + table.name() + " can be read: "
                    + String.join("; ", planner.unfilledNeeds));
        }
    }

    /** Does the same for a field that the program reads by its name. */
    static void checkField(Table table, Slot slot) {
        table.layout.reader.fieldWatch.noteNeed(slot, true);
        if (table.layout.reader.isUnfilled(slot) && failsForAll(table, record -> !record.isNull(slot))) {
            throw new IllegalArgumentException("the version does not populate " + slot
                    + "; restore it in the producer, or leave it out of require");
        }
    }

    private static boolean failsForAll(Table table, Predicate<Struct> test) {
        Iterator<Struct> records = table.iterator();
        for (int attempt = 0; attempt < MAX_ATTEMPTS && records.hasNext(); attempt++) {
            if (test.test(records.next().withoutColumns())) {
                return false;
            }
        }
        return table.size() > 0;
    }

    private static boolean canRead(State state, ObjectPlan plan, Struct record) {
        try {
            new ObjectGraph(state).read(plan, record);
            return true;
        } catch (IllegalArgumentException unreadable) {
            return false;
        }
    }
}
