package hollowcast;

import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * The reference indexes that lead back to a type from all types that it can reach.
 *
 * <p>Those of the newer state are enough to find its deep changes: on a way to a changed record, all records before
 * the first one that differs are in both states.
 *
 * @param hash names the references
 */
record Tracking(String type, String hash, List<ReferenceIndex> indexes) {
    /** The keys of a type whose referring records are yet to be visited. */
    private record Pending(String type, List<byte[]> keys) { }

    /** Returns the type's own changes, and then the other records that lead to a change. */
    Iterable<Change<Struct>> changes(State old, State next) {
        var own = new Difference(old, next, type);
        if (!own.hasCommonKeys()) {
            return own;
        }
        Tracking earlier = old.trackings.get(type);
        boolean isAlike = earlier == null ? old.schema.hash.equals(next.schema.hash) : earlier.hash.equals(hash);
        return () -> Stream.concat(own.changes(),
                own.unchanged(isAlike ? reached(old, next) : next.table(type).numbering.liveRows())).iterator();
    }

    /** Walks the references backwards from all changes, and returns the rows of the type that it meets. */
    private LongStream reached(State old, State next) {
        var pending = new ArrayDeque<Pending>();
        List<String> targets = indexes.stream().map(ReferenceIndex::target).distinct().toList();
        targets.forEach(target -> pending.add(new Pending(target, new Difference(old, next, target).keys())));
        Map<Table, SeenRows> seen = new HashMap<>();
        LongStream.Builder reached = LongStream.builder();
        for (Pending changed; (changed = pending.poll()) != null;) {
            for (ReferenceIndex index : indexes) {
                if (!changed.keys.isEmpty() && index.target().equals(changed.type)) {
                    Table table = index.table();
                    Iterator<byte[]> keys = changed.keys.iterator();
                    RowWalk walk = index.referringTo(() -> keys.hasNext() ? keys.next() : null, false,
                            seen.computeIfAbsent(table, absent -> new SeenRows()));
                    long[] rows = walk.take(Long.MAX_VALUE);
                    if (table.name().equals(type)) {
                        LongStream.of(rows).forEach(reached);
                    }
                    if (targets.contains(table.name())) {
                        var own = new RowKeys(table);
                        pending.add(new Pending(table.name(), LongStream.of(rows).mapToObj(own::of).toList()));
                    }
                }
            }
        }
        return reached.build();
    }
}
