package hollowcast;

import hollowcast.Run.Group;
import java.io.ByteArrayOutputStream;
import java.nio.IntBuffer;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Finds the records of one version by other fields than their key.
 *
 * <p>The values of a search have the classes that {@link Struct} lists, or are null. A logical type may also be a text
 * in any notation, but no host name. Values that do not fit the fields throw {@link IllegalArgumentException}. A
 * record has a key for each element of an indexed list, and is found once for each that matches.
 */
public final class Index {
    /** Only null lies below these bytes. */
    private static final byte[] AFTER_NULL = {1};

    final Table table;
    private final Line line;
    private final String name;
    private final boolean isSorted;
    private final boolean isReversed;
    /** Whether the only field is a Text without a logical type, whose letter case counts. */
    private final boolean isOnText;
    private final List<Column> columns;
    private final Run[] runs;
    private final CellRun[] cellRuns;

    /** An indexed field, with its name for errors. {@code folding} is null unless letter case is ignored. */
    record Column(String name, ValueType type, String label, IntBuffer folding, Converters converters) {
        Object stored(Object value) {
            return KeyValues.stored(value, name, type, converters);
        }
    }

    /** Matches one key, or all keys that begin with its bytes. */
    private record Bound(byte[] bytes, boolean isPrefix) { }

    Index(Line line, Table table, List<Column> columns, Run[] runs, CellRun[] cellRuns) {
        this(line, table, columns, runs, cellRuns, false);
    }

    private Index(Line line, Table table, List<Column> columns, Run[] runs, CellRun[] cellRuns,
            boolean isReversed) {
        this.line = line;
        this.table = table;
        name = line.text(1);
        isSorted = line.word(2).equals("sorted");
        this.isReversed = isReversed;
        Column first = columns.get(0);
        isOnText = columns.size() == 1 && first.type.kind() == ValueType.Kind.TEXT && first.label.isEmpty()
                && first.folding == null;
        this.columns = columns;
        this.runs = runs;
        this.cellRuns = cellRuns;
    }

    /** Returns the first record that {@link #find} would return, or null. */
    public Struct get(Object... values) {
        Iterator<Struct> found = find(values).iterator();
        return found.hasNext() ? found.next() : null;
    }

    /** Finds the records whose fields have these values. A sorted index needs only the leading ones. */
    public Records find(Object... values) {
        String text = textOf(values);
        Bound key = exact(values, text);
        return () -> isSorted ? between(key, key, true) : matches(key, text, RecordReader.STRUCTS);
    }

    /** Like {@link #find}, with any kind of result. */
    <T> Results<T> read(Object[] values, Supplier<? extends Function<Struct, T>> readers) {
        String text = textOf(values);
        Bound key = exact(values, text);
        return () -> {
            Function<Struct, T> reader = readers.get();
            if (!isSorted && reader instanceof RecordReader.Planned<T> planned) {
                return matches(key, text, planned);
            }
            return new MappedIterator<>(
                    isSorted ? between(key, key, true) : matches(key, text, RecordReader.STRUCTS), reader);
        };
    }

    /**
     * Finds the records of a sorted index whose leading fields have these values, in ascending order. A text in the
     * last value is a prefix. Without values, it finds all records, nulls first.
     */
    public Records startingWith(Object... values) {
        checkSorted();
        Bound prefix = bound(values == null ? new Object[1] : values, true);
        return () -> between(prefix, prefix, true);
    }

    /**
     * Finds the records of a sorted index from one key up to another one, which is left out, in ascending order.
     *
     * <p>A bound is a value of the first field, or a {@link List} of values of the leading fields, or null for no
     * bound. Without a lower bound, nulls are skipped. NaN is refused.
     */
    public Records range(Object from, Object to) {
        checkSorted();
        Bound lower = limit(from);
        Bound upper = limit(to);
        Bound first = lower.bytes.length == 0 ? new Bound(AFTER_NULL, false) : lower;
        return () -> between(first, upper, upper.bytes.length == 0);
    }

    /**
     * Returns a sorted index whose searches take the same arguments, and find the same records in exactly the reverse
     * order. So {@code reversed().get()} is the record with the highest key.
     */
    public Index reversed() {
        checkSorted();
        return new Index(line, table, columns, runs, cellRuns, !isReversed);
    }

    /** Lets the searches return a generated class. It throws {@link IllegalArgumentException} for another type. */
    public <T> TypedIndex<T> as(String type, Function<Struct, T> wrap) {
        if (!type.equals(table.name())) {
            throw new IllegalArgumentException("the index " + name + " is on " + table.name() + ", not on " + type);
        }
        return new TypedIndex<>(this, () -> wrap);
    }

    /** Returns the only value if it is a text that the index has as it is stored; or else null. */
    private String textOf(Object[] values) {
        return isOnText && values != null && values.length == 1 && values[0] instanceof String text ? text : null;
    }

    private Bound exact(Object[] values, String text) {
        return text != null ? new Bound(Keys.indexed(text), false)
                : bound(values == null ? new Object[1] : values, false);
    }

    private <T> Iterator<T> matches(Bound key, String text, RecordReader<T> reader) {
        return new Matches<>(cellRuns, runs, key.bytes, text, Xxh3.hash(key.bytes, table.seed), reader);
    }

    private Cursor between(Bound from, Bound to, boolean includesTo) {
        return isReversed ? new Backwards(from, to, includesTo) : new Between(from, to, includesTo);
    }

    private void checkSorted() {
        if (!isSorted) {
            throw new UnsupportedOperationException("the index " + name + " has no order; declare it with sortedIndex");
        }
    }

    private Bound limit(Object given) {
        Object[] values = given == null ? new Object[0] : Keys.spread(given);
        for (int at = 0; at < Math.min(values.length, columns.size()); at++) {
            Column column = columns.get(at);
            if (column.stored(values[at]) instanceof Number number && Double.isNaN(number.doubleValue())) {
                throw new IllegalArgumentException(
                        column.name + " cannot be compared with NaN; pass null for no bound");
            }
        }
        return bound(values, false);
    }

    private Bound bound(Object[] values, boolean isOpen) {
        if (values.length > columns.size() || values.length < columns.size() && !isSorted) {
            throw new IllegalArgumentException("the index " + name + " is on " + columns.stream().map(Column::name)
                    .toList() + ", but the values are " + Arrays.toString(values));
        }
        var key = new ByteArrayOutputStream();
        for (int at = 0; at < values.length; at++) {
            Keys.appendIndexed(key, columns.get(at), columns.get(at).stored(values[at]), at == columns.size() - 1,
                    isOpen && at == values.length - 1);
        }
        // A decimal is no prefix of those with more places.
        return new Bound(key.toByteArray(),
                values.length < columns.size() || isOpen && !Keys.isLongDecimal(columns.get(values.length - 1).type));
    }

    /** Iterates over the rows of groups that are not dead. */
    abstract static class Rows extends Cursor {
        private Group group;
        private int at;

        /** Returns the next group, or null at each call after the last one. */
        abstract Group nextGroup();

        @Override
        Struct advance() {
            Struct record = null;
            while (record == null) {
                if (group == null || at == group.end()) {
                    group = nextGroup();
                    if (group == null) {
                        return null;
                    }
                    at = group.rows();
                } else {
                    record = group.run().recordAt(at);
                    at += 4;
                }
            }
            return record;
        }
    }

    /** Merges the groups between two bounds from sorted runs, of which there are few. */
    private final class Between extends Rows {
        private final int[] buckets = new int[runs.length];
        private final Bound to;
        private final boolean includesTo;

        Between(Bound from, Bound to, boolean includesTo) {
            Arrays.setAll(buckets, at -> runs[at].firstFrom(from.bytes, false, true));
            this.to = to;
            this.includesTo = includesTo;
        }

        @Override
        Group nextGroup() {
            Group lowest = null;
            int lowestRun = 0;
            for (int at = 0; at < buckets.length; at++) {
                Run run = runs[at];
                Group group = buckets[at] == run.buckets() ? null : run.groupAt(run.startOf(buckets[at]));
                if (group != null && (lowest == null || group.compare(lowest.keyBytes(), false) < 0)) {
                    lowest = group;
                    lowestRun = at;
                }
            }
            int order = lowest == null ? 1 : lowest.compare(to.bytes, to.isPrefix);
            if (order > 0 || order == 0 && !includesTo) {
                return null;
            }
            buckets[lowestRun]++;
            return lowest;
        }
    }

    /** Like {@link Between}, from the end: also equal keys of several runs, and the rows of a group. */
    private final class Backwards extends Cursor {
        /** The first bucket of each run that has been read, or lies beyond the upper bound. */
        private final int[] buckets = new int[runs.length];
        private final Bound from;
        private Group group;
        private int at;

        Backwards(Bound from, Bound to, boolean includesTo) {
            Arrays.setAll(buckets, run -> runs[run].firstFrom(to.bytes, to.isPrefix, !includesTo));
            this.from = from;
        }

        @Override
        Struct advance() {
            Struct record = null;
            while (record == null && (group != null && at > group.rows() || takesGroup())) {
                at -= 4;
                record = at < group.rows() ? null : group.run().recordAt(at);
            }
            return record;
        }

        private boolean takesGroup() {
            Group highest = null;
            int highestRun = 0;
            for (int number = 0; number < buckets.length; number++) {
                Run run = runs[number];
                Group last = buckets[number] == 0 ? null : run.groupAt(run.startOf(buckets[number] - 1));
                if (last != null && (highest == null || last.compare(highest.keyBytes(), false) >= 0)) {
                    highest = last;
                    highestRun = number;
                }
            }
            if (highest == null || highest.compare(from.bytes, false) < 0) {
                return false;
            }
            buckets[highestRun]--;
            group = highest;
            at = group.end();
            return true;
        }
    }
}
