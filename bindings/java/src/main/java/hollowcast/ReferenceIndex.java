package hollowcast;

import hollowcast.Run.Group;
import java.util.function.Supplier;

/**
 * Leads from the primary keys of the type {@code target} to the rows of a table that refer to them.
 *
 * @param mayRepeat whether different keys can lead to the same row
 */
record ReferenceIndex(Table table, String target, Run[] runs, boolean mayRepeat) {
    /** The feature of agents and views that know such indexes. */
    static final String FEATURE = "references";

    /** A struct can contain itself, so deeper ones are taken to have more references. */
    private static final int DEEPEST_STRUCT = 2;

    ReferenceIndex(Table table, String target, Run[] runs) {
        this(table, target, runs, mostReferences(table.layout, target, 0) != 1);
    }

    /** Tells how often a struct can refer to a type, where 2 stands for more than once. */
    private static int mostReferences(Layout layout, String target, int depth) {
        int count = depth > DEEPEST_STRUCT ? 2 : 0;
        for (int at = 0; count < 2 && at < layout.slots.size(); at++) {
            Slot slot = layout.slots.get(at);
            ValueType inner = slot.type();
            while (inner.element() != null) {
                inner = inner.element();
            }
            int each = (slot.references().equals(target) ? 1 : 0)
                    + (inner.layout() == null ? 0 : mostReferences(inner.layout(), target, depth + 1));
            count += inner == slot.type() ? each : 2 * each;
        }
        return Math.min(count, 2);
    }

    /** Walks the rows that refer to any of some keys, which end with null. */
    RowWalk referringTo(Supplier<byte[]> keys, boolean isReversed, SeenRows seen) {
        return new RowWalk(table, new Supplier<>() {
            private byte[] key;
            private long hash;
            private int runsLeft;

            @Override
            public RowList get() {
                Group group = null;
                while (group == null) {
                    if (runsLeft > 0) {
                        group = runs[isReversed ? runsLeft - 1 : runs.length - runsLeft].find(key, hash);
                        runsLeft--;
                    } else if ((key = keys.get()) != null) {
                        hash = Xxh3.hash(key, table.seed);
                        runsLeft = runs.length;
                    } else {
                        return null;
                    }
                }
                return RowList.of(group);
            }
        }, isReversed, seen);
    }
}
