package hollowcast;

import hollowcast.Run.Group;
import java.util.function.Supplier;

/** Leads from the primary keys of the type {@code target} to the rows of a table that refer to them. */
record ReferenceIndex(Table table, String target, Run[] runs) {
    /** The feature of agents and views that know such indexes. */
    static final String FEATURE = "references";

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
