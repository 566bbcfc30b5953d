package hollowcast;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;

/**
 * Answers a {@link Search} by the numbers of rows: it walks the smallest term, and looks its rows up in the others.
 *
 * @param order null for none
 * @param cursor the key of the ordering index behind which the results begin, or null
 */
record Query(Table table, List<Term> terms, Index order, boolean isReversed, byte[] cursor) {
    /** More matches than these are not read and sorted, but picked from the ordering index. */
    static final int MOST_SORTED = 1000;

    private record Keyed(byte[] key, Struct record) { }

    Query with(Term term) {
        var all = new ArrayList<Term>(terms.size() + 1);
        all.addAll(terms);
        all.add(term);
        return new Query(table, all, order, isReversed, cursor);
    }

    long count() {
        return terms.isEmpty() ? table.size() : terms.size() == 1 ? terms.get(0).count() : common(sets(terms)).count();
    }

    Iterator<Struct> records() {
        if (order != null) {
            return ordered();
        }
        return terms.isEmpty() ? table.iterator()
                : (terms.size() == 1 ? terms.get(0).walk(false) : common(sets(terms))).records();
    }

    private Iterator<Struct> ordered() {
        var others = new ArrayList<Term>();
        Term bounds = null;
        for (Term term : terms) {
            if (term.index() == order && bounds == null) {
                bounds = term;
            } else if (term.index() == order && order.hasOneKeyEach() && term.ranges().size() == 1) {
                bounds = bounds.within(term.ranges().get(0));
            } else {
                others.add(term);
            }
        }
        if (bounds == null && !order.via.isEmpty()) {
            throw new IllegalArgumentException("the index " + order.name + " lacks the records whose references lead "
                    + "nowhere; to order by it, also search it, as with startingWith(\"" + order.name + "\")");
        }
        bounds = (bounds == null ? new Term(order, KeyRange.ALL) : bounds).within(afterCursor());
        List<RowSet> sets = sets(others);
        Iterator<Struct> few = sets.isEmpty() || !order.hasOneKeyEach() ? null : sorted(common(sets), bounds);
        return few != null ? few : bounds.walk(isReversed).within(sets).records();
    }

    private KeyRange afterCursor() {
        return cursor == null ? KeyRange.ALL : isReversed ? new KeyRange(KeyRange.ALL.from(), cursor)
                : new KeyRange(KeyRange.only(cursor).to(), null);
    }

    /** Returns null if there are too many matches, or if only the index knows the key of one. */
    private Iterator<Struct> sorted(RowWalk matches, Term bounds) {
        long[] rows = matches.take(MOST_SORTED + 1);
        if (rows.length > MOST_SORTED) {
            return null;
        }
        var found = new ArrayList<Keyed>(rows.length);
        for (long row : rows) {
            Struct record = table.numbering.record(row);
            byte[] key = order.keyOf(record);
            if (key == null) {
                return null;
            } else if (bounds.contains(key)) {
                found.add(new Keyed(key, record));
            }
        }
        found.sort((one, other) -> Arrays.compareUnsigned(one.key, other.key));
        if (isReversed) {
            Collections.reverse(found);
        }
        return found.stream().map(Keyed::record).iterator();
    }

    /** Returns the smallest set first. */
    private static List<RowSet> sets(List<Term> terms) {
        var sets = new ArrayList<RowSet>(terms.size());
        terms.forEach(term -> sets.add(term.rows()));
        sets.sort(Comparator.comparingLong(RowSet::size));
        return sets;
    }

    private RowWalk common(List<RowSet> sets) {
        return new RowWalk(table, sets.get(0).lists(), false, null).within(sets.subList(1, sets.size()));
    }
}
