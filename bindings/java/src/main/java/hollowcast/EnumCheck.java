package hollowcast;

import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Warns once of each stored constant that an enum of a class lacks. It refuses no version.
 *
 * <p>An enum is usually stored as text, so only the records tell which constants a version has.
 */
final class EnumCheck implements Consumer.Check {
    /** A field with free text would otherwise cause a warning for each record. */
    private static final int MAX_WARNINGS = 100;

    private final Class<?> type;
    private final Set<List<Object>> reported = new HashSet<>();
    private long version;

    EnumCheck(Class<?> type) {
        this.type = type;
    }

    @Override
    public synchronized void check(State old, State next) {
        version = next.version();
        Table table = next.table(State.typeName(type));
        var planner = new Planner(table.layout.reader, next);
        scan(planner.object(JavaType.of(type), table.layout, type.getName()), table, old, next);
        planner.referenced.forEach((plan, other) -> scan(plan, other, old, next));
    }

    private void scan(ObjectPlan plan, Table table, State old, State next) {
        if (!plan.hasEnums) {
            return;
        }
        boolean hasChanges = old != null && old.schema == next.schema && table.key.length > 0;
        for (Struct record : hasChanges ? new Difference(old, next, table.name()).candidates() : table) {
            // The program may never scan these fields itself.
            plan.checkEnums(record.withoutColumns(), this);
        }
    }

    /** Takes a constant that {@code enumeration} lacks, from the field {@code place}. */
    void report(Class<?> enumeration, String constant, String place) {
        if (reported.size() < MAX_WARNINGS && reported.add(List.of(enumeration, constant))) {
            Warnings.log("version " + version + " has " + constant + " in " + place + ", but " + enumeration.getName()
                    + " has no such constant, so reading that record throws; add the constant, or read a String");
        }
    }
}
