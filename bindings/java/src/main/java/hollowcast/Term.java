package hollowcast;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.function.Supplier;

/**
 * A condition of a search: the records that have a key in some ranges of an index.
 *
 * @param ranges ascend, and do not overlap. In a hashed index, each is one key
 */
record Term(Index index, List<KeyRange> ranges) {
    Term(Index index, KeyRange range) {
        this(index, List.of(range));
    }

    /** Takes the ranges of keys and of their leading fields, so one that overlaps an earlier one lies within it. */
    static Term anyOf(Index index, List<KeyRange> given) {
        var sorted = new ArrayList<>(given);
        sorted.sort(Comparator.comparing(KeyRange::from, Arrays::compareUnsigned));
        var ranges = new ArrayList<KeyRange>();
        for (KeyRange range : sorted) {
            if (ranges.isEmpty() || !ranges.get(ranges.size() - 1).contains(range.from())) {
                ranges.add(range);
            }
        }
        return new Term(index, ranges);
    }

    Term within(KeyRange limits) {
        return new Term(index, ranges.stream().map(limits::within).toList());
    }

    boolean contains(byte[] key) {
        int at = 0;
        for (int count = ranges.size(); count > 1; count -= count / 2) {
            at += Arrays.compareUnsigned(ranges.get(at + count / 2).from(), key) <= 0 ? count / 2 : 0;
        }
        return !ranges.isEmpty() && ranges.get(at).contains(key);
    }

    /** Walks the matches in the order of their keys. Each comes once, at the first key that the walk meets. */
    RowWalk walk(boolean isReversed) {
        var walk = new RowWalk(index.keyed, lists(isReversed), isReversed, mayRepeat() ? new SeenRows() : null);
        for (ReferenceIndex reference : index.via) {
            walk = reference.referringTo(walk.keys(), isReversed, reference.mayRepeat() ? new SeenRows() : null);
        }
        return walk;
    }

    /** Returns the groups of one key as they are mapped. The matches of any other term have to be collected. */
    RowSet rows() {
        return isOneKey() && index.via.isEmpty() ? new RowSet(lists(false))
                : new RowSet(RowList.inTurn(List.of(RowList.sorted(walk(false).take(Long.MAX_VALUE)))));
    }

    long count() {
        if (mayRepeat() || !index.via.isEmpty()) {
            return walk(false).count();
        }
        long count = 0;
        Supplier<RowList> lists = lists(false);
        for (RowList rows; (rows = lists.get()) != null;) {
            count += index.table.numbering.countLive(rows);
        }
        return count;
    }

    private boolean isOneKey() {
        return ranges.size() == 1 && ranges.get(0).isOneKey();
    }

    private boolean mayRepeat() {
        return !isOneKey() && !index.hasOneKeyEach();
    }

    private Supplier<RowList> lists(boolean isReversed) {
        return new Supplier<>() {
            private int rangesLeft = ranges.size();
            private Supplier<RowList> current = () -> null;

            @Override
            public RowList get() {
                RowList rows;
                while ((rows = current.get()) == null && rangesLeft > 0) {
                    current = index.lists(ranges.get(isReversed ? rangesLeft - 1 : ranges.size() - rangesLeft),
                            isReversed);
                    rangesLeft--;
                }
                return rows;
            }
        };
    }
}
