package hollowcast;

import hollowcast.Run.Group;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.function.Supplier;

/**
 * Ascending {@linkplain Numbering numbers of rows}, which may be dead: those of a mapped group, or collected ones.
 *
 * @param firstRow is added to the mapped numbers, which count from the start of their run
 * @param collected null for a group
 */
record RowList(ByteBuffer mapped, int position, long firstRow, long[] collected, int size) {
    /** Returns null for null. */
    static RowList of(Group group) {
        return group == null ? null : new RowList(group.run().groups(), group.rows(), group.run().firstRow(), null,
                (group.end() - group.rows()) / Integer.BYTES);
    }

    /** Sorts different numbers in place. */
    static RowList sorted(long[] rows) {
        Arrays.sort(rows);
        return new RowList(null, 0, 0, rows, rows.length);
    }

    /** Returns one list after the other, and then null. */
    static Supplier<RowList> inTurn(List<RowList> lists) {
        Iterator<RowList> rest = lists.iterator();
        return () -> rest.hasNext() ? rest.next() : null;
    }

    long get(int at) {
        return collected != null ? collected[at] : firstRow + Integer.toUnsignedLong(mapped.getInt(position + 4 * at));
    }

    /** Returns the first place from one on whose row is not below another, or else the size. A near one is cheap. */
    int seek(long row, int from) {
        int low = from;
        int high = from;
        for (int step = 1; high < size && get(high) < row; step *= 2) {
            low = high + 1;
            high += Math.min(step, size - high);
        }
        while (low < high) {
            int middle = low + high >>> 1;
            if (get(middle) < row) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }
}
