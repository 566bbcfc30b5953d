package hollowcast;

import java.util.Iterator;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.LongStream;

/** Yields the live rows of lists, which it asks for when it needs them. */
final class RowWalk {
    static final long END = -1;

    private final Table table;
    private final Supplier<RowList> lists;
    private final boolean isReversed;
    private final SeenRows seen;
    private RowSet[] others = {};
    private RowList list;
    private int left;

    /**
     * Begins a walk.
     *
     * @param lists returns null at each call after the last list
     * @param isReversed whether each list is read from its end
     * @param seen the rows to leave out, to which the walk adds its own; null if no row can come twice
     */
    RowWalk(Table table, Supplier<RowList> lists, boolean isReversed, SeenRows seen) {
        this.table = table;
        this.lists = lists;
        this.isReversed = isReversed;
        this.seen = seen;
    }

    /** Lets the walk skip the rows that one of these sets lacks. */
    RowWalk within(List<RowSet> sets) {
        others = sets.toArray(others);
        return this;
    }

    /** Returns the next row, or {@link #END} at each call after the last one. */
    long next() {
        while (true) {
            while (left > 0) {
                long row = list.get(isReversed ? left - 1 : list.size() - left);
                left--;
                if (isInOthers(row) && table.numbering.isLive(row) && (seen == null || seen.add(row))) {
                    return row;
                }
            }
            list = lists.get();
            if (list == null) {
                return END;
            }
            left = list.size();
        }
    }

    /** Returns the bytes of the primary key in one row after the other, and then null. */
    Supplier<byte[]> keys() {
        var keys = new RowKeys(table);
        return () -> {
            long row = next();
            return row == END ? null : keys.of(row);
        };
    }

    long count() {
        long count = 0;
        while (next() != END) {
            count++;
        }
        return count;
    }

    long[] take(long most) {
        LongStream.Builder rows = LongStream.builder();
        long row;
        for (long count = 0; count < most && (row = next()) != END; count++) {
            rows.add(row);
        }
        return rows.build().toArray();
    }

    Iterator<Struct> records() {
        return new Cursor() {
            @Override
            Struct advance() {
                long row = RowWalk.this.next();
                return row == END ? null : table.numbering.record(row);
            }
        };
    }

    private boolean isInOthers(long row) {
        for (RowSet other : others) {
            if (!other.contains(row)) {
                return false;
            }
        }
        return true;
    }
}
