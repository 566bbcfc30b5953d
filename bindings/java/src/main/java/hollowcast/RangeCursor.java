package hollowcast;

import hollowcast.Run.Group;

/** Merges the groups of a range from sorted runs, of which there are few. Reversed, it turns equal keys around too. */
final class RangeCursor extends GroupCursor {
    private final Run[] runs;
    private final KeyRange range;
    /** The next bucket of each run. It lies outside the run if none is left. */
    private final int[] buckets;

    RangeCursor(Run[] runs, KeyRange range, boolean isReversed) {
        super(isReversed);
        this.runs = runs;
        this.range = range;
        buckets = new int[runs.length];
        for (int at = 0; at < runs.length; at++) {
            buckets[at] = !isReversed ? runs[at].below(range.from())
                    : (range.to() == null ? runs[at].buckets() : runs[at].below(range.to())) - 1;
        }
    }

    @Override
    Group nextGroup() {
        Group next = null;
        int nextRun = 0;
        for (int at = 0; at < runs.length; at++) {
            Group group = buckets[at] < 0 || buckets[at] == runs[at].buckets() ? null : runs[at].groupIn(buckets[at]);
            if (group != null && (next == null || group.compare(next) < 0 != isReversed)) {
                next = group;
                nextRun = at;
            }
        }
        if (next == null || isBeyond(next)) {
            return null;
        }
        buckets[nextRun] += isReversed ? -1 : 1;
        return next;
    }

    private boolean isBeyond(Group group) {
        return isReversed ? group.compare(range.from()) < 0 : range.to() != null && group.compare(range.to()) >= 0;
    }
}
