package hollowcast;

import hollowcast.Run.Group;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Function;

/**
 * Finds the records of one version whose interval, network or prefix contains a value.
 *
 * <p>A value has the classes of a search in an {@link Index}. Null is in no interval. Intervals of integers also take
 * a number with a fraction. If the index has fields that must be equal, their values come first, as further arguments
 * or in a {@link List}.
 */
public final class IntervalIndex {
    /** The line of intervals that exclude their start, and the feature that a view with it needs. */
    static final String EXCLUSIVE_START = "exclusive-start";

    final String type;
    private final String name;
    private final List<Index.Column> equal;
    private final Index.Column column;
    private final boolean excludesStart;
    private final boolean excludesEnd;
    private final Run[] runs;

    IntervalIndex(String name, String type, List<Index.Column> columns, boolean excludesStart, boolean excludesEnd,
            List<Run> runs) {
        this.name = name;
        this.type = type;
        equal = List.copyOf(columns.subList(0, columns.size() - 1));
        column = columns.get(equal.size());
        this.excludesStart = excludesStart;
        this.excludesEnd = excludesEnd;
        this.runs = runs.toArray(Run[]::new);
    }

    /** Returns the innermost match, or null: the one that begins last, and of those the one that ends first. */
    public Struct get(Object value) {
        Probe probe = probe(value);
        byte[] startBound = startBound(probe);
        Struct found = null;
        Group highest = null;
        for (Run run : runs) {
            int begun = run.below(startBound);
            for (int entry = run.reaching(begun, probe); entry > 0; entry = run.reaching(entry - 1, probe)) {
                Group group = run.groupIn(entry - 1);
                if (highest != null && group.compare(highest) <= 0) {
                    break;
                }
                Struct record = null;
                for (int at = group.rows(); record == null && at < group.end(); at += 4) {
                    record = run.recordAt(at);
                }
                if (record != null) {
                    found = record;
                    highest = group;
                    break;
                }
            }
        }
        return found;
    }

    /** Like {@link #get(Object)}, with the values of the fields that must be equal before the one to search for. */
    public Struct get(Object first, Object second, Object... more) {
        return get(listOf(first, second, more));
    }

    /** Finds all records that contain a value, the innermost first. Equal intervals have no particular order. */
    public Records find(Object value) {
        Probe probe = probe(value);
        return () -> new Containing(probe);
    }

    /** Like {@link #find(Object)}, with the values of the fields that must be equal before the one to search for. */
    public Records find(Object first, Object second, Object... more) {
        return find(listOf(first, second, more));
    }

    /** Lets the searches return a generated class. It throws {@link IllegalArgumentException} for another type. */
    public <T> TypedIntervalIndex<T> as(String expected, Function<Struct, T> wrap) {
        if (!expected.equals(type)) {
            throw new IllegalArgumentException("the index " + name + " is on " + type + ", not on " + expected);
        }
        return new TypedIntervalIndex<>(this, wrap);
    }

    static List<Object> listOf(Object first, Object second, Object[] more) {
        var values = new ArrayList<>(Arrays.asList(first, second));
        values.addAll(Arrays.asList(more == null ? new Object[1] : more));
        return values;
    }

    private Probe probe(Object value) {
        if (equal.isEmpty()) {
            return Probe.of(column, value, excludesEnd);
        }
        Object[] values = Keys.spread(value);
        if (values.length != equal.size() + 1) {
            throw new IllegalArgumentException("the index " + name + " needs values for "
                    + equal.stream().map(Index.Column::name).toList() + " and the point to search for, but got "
                    + Arrays.toString(values));
        }
        return Probe.of(column, values[equal.size()], excludesEnd).after(equal, values);
    }

    /** Returns the bytes below which lie the keys of the intervals that begin early enough. */
    private byte[] startBound(Probe probe) {
        byte[] bytes = probe.bytes();
        if (!excludesStart || probe.hasFraction() || bytes.length == 0) {
            return bytes;
        }
        // Without the closing FF of each column, the value is below the key of an interval that begins at it.
        return Arrays.copyOf(bytes, bytes.length - equal.size() - 1);
    }

    /** Merges the matches of the runs, of which there are few, in descending order of their keys. */
    private final class Containing extends GroupCursor {
        private final int[] entries = new int[runs.length];
        private final Probe probe;

        Containing(Probe probe) {
            super(false);
            this.probe = probe;
            byte[] startBound = startBound(probe);
            Arrays.setAll(entries, at -> runs[at].below(startBound));
        }

        @Override
        Group nextGroup() {
            Group highest = null;
            int highestRun = 0;
            for (int at = 0; at < runs.length; at++) {
                entries[at] = runs[at].reaching(entries[at], probe);
                Group group = entries[at] == 0 ? null : runs[at].groupIn(entries[at] - 1);
                if (group != null && (highest == null || group.compare(highest) > 0)) {
                    highest = group;
                    highestRun = at;
                }
            }
            if (highest != null) {
                entries[highestRun]--;
            }
            return highest;
        }
    }
}
