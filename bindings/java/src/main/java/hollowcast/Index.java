package hollowcast;

import hollowcast.Run.Group;
import java.io.ByteArrayOutputStream;
import java.nio.IntBuffer;
import java.time.LocalTime;
import java.util.ArrayList;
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
 *
 * <p>An index that follows references finds a record once, and never if the references are null or dangle.
 */
public final class Index {
    /** Only null lies below these bytes. */
    private static final byte[] AFTER_NULL = {1};

    /** The table whose records the index finds. */
    final Table table;
    /** The table whose rows the runs have. It is another one, or is reached again, if the index follows references. */
    final Table keyed;
    /** The references that lead back from {@link #keyed} to {@link #table}. */
    final List<ReferenceIndex> via;
    final String name;
    final boolean isSorted;
    private final Line line;
    private final boolean isReversed;
    /** Whether the only field is a Text without a logical type, whose letter case counts. */
    private final boolean isOnText;
    private final List<Column> columns;
    private final Run[] runs;
    private final CellRun[] cellRuns;
    /** See {@link #fields()}. Threads may race for it, since the list is immutable. */
    private List<Slot> fields;

    /**
     * An indexed field, with its name for errors.
     *
     * @param folding null unless letter case is ignored
     * @param separators the first and the last code point of each range that separates words; empty without words
     */
    record Column(String name, ValueType type, String label, IntBuffer folding, int[] separators,
            Converters converters) {
        Object stored(Object value) {
            return KeyValues.stored(value, name, type, converters);
        }

        /** Returns the class in which a stored value gets its key. Unlike a string, bytes are never respelled. */
        Class<?> storedClass() {
            if (type.isPointer()) {
                boolean takesString = type.kind() == ValueType.Kind.TEXT && label.isEmpty() || label.equals("ip")
                        || label.equals("network") || Keys.isLongDecimal(type);
                return takesString ? String.class : byte[].class;
            }
            return type.kind() == ValueType.Kind.FLOAT ? Double.class : State.keyClass(type);
        }
    }

    Index(Line line, Table keyed, List<ReferenceIndex> via, List<Column> columns, Run[] runs, CellRun[] cellRuns) {
        this(line, keyed, via, columns, runs, cellRuns, false);
    }

    private Index(Line line, Table keyed, List<ReferenceIndex> via, List<Column> columns, Run[] runs,
            CellRun[] cellRuns, boolean isReversed) {
        this.line = line;
        this.keyed = keyed;
        this.via = via;
        table = tableOf(keyed, via);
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
        if (isSorted || !via.isEmpty()) {
            return within(keysEqualTo(values));
        }
        String text = textOf(values);
        byte[] key = exact(values, text);
        return () -> matches(key, text, RecordReader.STRUCTS);
    }

    /** Like {@link #find}, with any kind of result. */
    <T> Results<T> read(Object[] values, Supplier<? extends Function<Struct, T>> readers) {
        if (isSorted || !via.isEmpty()) {
            KeyRange keys = keysEqualTo(values);
            return () -> new MappedIterator<>(walk(keys), readers.get());
        }
        String text = textOf(values);
        byte[] key = exact(values, text);
        return () -> {
            Function<Struct, T> reader = readers.get();
            return reader instanceof RecordReader.Planned<T> planned ? matches(key, text, planned)
                    : new MappedIterator<>(matches(key, text, RecordReader.STRUCTS), reader);
        };
    }

    /**
     * Finds the records of a sorted index whose leading fields have these values, in ascending order. A text in the
     * last value is a prefix. Without values, it finds all records, nulls first.
     */
    public Records startingWith(Object... values) {
        return within(keysStartingWith(values));
    }

    /**
     * Finds the records of a sorted index from one key up to another one, which is left out, in ascending order.
     *
     * <p>A bound is a value of the first field, or a {@link List} of values of the leading fields, or null for no
     * bound. Without a lower bound, nulls are skipped. NaN is refused.
     */
    public Records range(Object from, Object to) {
        return within(keysBetween(from, to));
    }

    /**
     * Returns a sorted index whose searches take the same arguments, and find the same records in exactly the reverse
     * order. So {@code reversed().get()} is the record with the highest key.
     */
    public Index reversed() {
        checkSorted();
        return new Index(line, keyed, via, columns, runs, cellRuns, !isReversed);
    }

    /** Lets the searches return a generated class. It throws {@link IllegalArgumentException} for another type. */
    public <T> TypedIndex<T> as(String type, Function<Struct, T> wrap) {
        checkType(type);
        return new TypedIndex<>(this, () -> wrap);
    }

    static Table tableOf(Table keyed, List<ReferenceIndex> via) {
        return via.isEmpty() ? keyed : via.get(via.size() - 1).table();
    }

    void checkType(String type) {
        if (!type.equals(table.name())) {
            throw new IllegalArgumentException("the index " + name + " is on " + table.name() + ", not on " + type);
        }
    }

    void checkSorted() {
        if (!isSorted) {
            throw new UnsupportedOperationException("the index " + name + " has no order; declare it with sortedIndex");
        }
    }

    boolean hasWords() {
        return columns.get(0).separators.length > 0;
    }

    List<String> wordsOf(String text) {
        var spaced = new StringBuilder(text.length());
        text.codePoints().forEach(letter -> {
            int at = Arrays.binarySearch(columns.get(0).separators, letter);
            spaced.appendCodePoint(at >= 0 || ~at % 2 == 1 ? ' ' : letter);
        });
        return Arrays.stream(spaced.toString().split(" ")).filter(word -> !word.isEmpty()).toList();
    }

    /** Tells whether each record has exactly one key, which consists of its own fields. */
    boolean hasOneKeyEach() {
        return !fields().isEmpty();
    }

    KeyRange keysEqualTo(Object[] values) {
        byte[] key = exact(values, textOf(values));
        return orNull(values).length < columns.size() ? KeyRange.startingWith(key) : KeyRange.only(key);
    }

    KeyRange keysStartingWith(Object[] given) {
        checkSorted();
        Object[] values = orNull(given);
        byte[] prefix = encode(values, true);
        // A decimal is no prefix of those with more places.
        return values.length == columns.size() && Keys.isLongDecimal(columns.get(values.length - 1).type)
                ? KeyRange.only(prefix) : KeyRange.startingWith(prefix);
    }

    KeyRange keysBetween(Object from, Object to) {
        checkSorted();
        byte[] lower = limit(from);
        byte[] upper = limit(to);
        return new KeyRange(lower.length == 0 ? AFTER_NULL : lower, upper.length == 0 ? null : upper);
    }

    /** Returns the key for {@link Search#after}. It must belong to one record, or its ties would be skipped. */
    byte[] cursor(Object[] values) {
        List<String> key = Arrays.stream(table.key).map(field -> table.name() + "." + field.name()).toList();
        if (key.isEmpty() || !via.isEmpty() || !columns.stream().filter(column -> column.folding == null)
                .map(Column::name).toList().containsAll(key)) {
            throw new IllegalArgumentException("after would skip records with equal keys in the index " + name + "; "
                    + (key.isEmpty() ? "give " + table.name() + " a primary key, and add it to the index"
                    : "order by an index that also has " + key + ", and does not ignore their letter case"));
        } else if (orNull(values).length < columns.size()) {
            throw miscount(orNull(values));
        }
        List<byte[]> keys = storedForms(orNull(values)).stream().map(form -> encode(form, false)).toList();
        if (keys.size() > 1) {
            keys = keys.stream().filter(form -> new Term(this, KeyRange.only(form)).count() > 0).toList();
        }
        if (keys.size() != 1) {
            throw new IllegalArgumentException("in the index " + name + ", LocalTime.MAX stands for both "
                    + Logical.END_OF_DAY + " and " + LocalTime.MAX + ", and the cursor " + Arrays.toString(values)
                    + " matches no single record; pass the time as the text that getString returns");
        }
        return keys.get(0);
    }

    /** Returns all stored values that are read as those of a cursor. A wrong choice would repeat or skip records. */
    private List<Object[]> storedForms(Object[] values) {
        var forms = new ArrayList<Object[]>();
        forms.add(values);
        for (int at = 0; at < Math.min(values.length, columns.size()); at++) {
            Column column = columns.get(at);
            Object value = column.stored(values[at]);
            if (column.type.kind() == ValueType.Kind.ENUM && value instanceof String enumerant
                    && !column.type.enumerants().contains(enumerant)) {
                throw new IllegalArgumentException(column.name + " has no enumerant " + enumerant
                        + ", so the cursor has no place in its order; pass the number that getInt returns");
            } else if (column.label.equals("time(ns)") && LocalTime.MAX.equals(value)) {
                for (Object[] form : List.copyOf(forms)) {
                    Object[] other = form.clone();
                    other[at] = Logical.END_OF_DAY;
                    forms.add(other);
                }
            }
        }
        return forms;
    }

    /** Returns the only key of a record; or null for a value that cannot be searched for, such as a malformed one. */
    byte[] keyOf(Struct record) {
        List<Slot> own = fields();
        Object[] values = new Object[own.size()];
        try {
            Arrays.setAll(values, at -> record.get(own.get(at), columns.get(at).storedClass()));
            return encode(values, false);
        } catch (IllegalArgumentException unsearchable) {
            return null;
        }
    }

    /** Returns the rows of {@link #keyed} for one key after the other, and then null. */
    Supplier<RowList> lists(KeyRange keys, boolean isBackwards) {
        if (isSorted) {
            var groups = new RangeCursor(runs, keys, isBackwards);
            return () -> RowList.of(groups.nextGroup());
        }
        long hash = Xxh3.hash(keys.from(), keyed.seed);
        var lists = new ArrayList<RowList>(cellRuns.length + runs.length);
        for (CellRun run : cellRuns) {
            lists.add(run.find(keys.from(), hash));
        }
        for (Run run : runs) {
            Group group = run.find(keys.from(), hash);
            if (group != null) {
                lists.add(RowList.of(group));
            }
        }
        return RowList.inTurn(lists);
    }

    /** Returns the indexed fields; or none if one of them lies behind a reference or in a list, or has words. */
    private List<Slot> fields() {
        List<Slot> known = fields;
        if (known == null) {
            known = columns.stream().map(column -> table.layout.find(column.name.substring(table.name().length() + 1)))
                    .filter(field -> field != null && field.type().kind() != ValueType.Kind.LIST).toList();
            known = known.size() == columns.size() && via.isEmpty() && !hasWords() ? List.copyOf(known) : List.of();
            fields = known;
        }
        return known;
    }

    /** Java passes a lone null in place of the array. */
    private static Object[] orNull(Object[] values) {
        return values == null ? new Object[1] : values;
    }

    /** Returns the only value if it is a text that the index has as it is stored; or else null. */
    private String textOf(Object[] values) {
        return isOnText && values != null && values.length == 1 && values[0] instanceof String text ? text : null;
    }

    private byte[] exact(Object[] values, String text) {
        return text != null ? Keys.indexed(text) : encode(orNull(values), false);
    }

    private <T> Iterator<T> matches(byte[] key, String text, RecordReader<T> reader) {
        return new Matches<>(cellRuns, runs, key, text, Xxh3.hash(key, keyed.seed), reader);
    }

    private Records within(KeyRange keys) {
        return () -> walk(keys);
    }

    private Iterator<Struct> walk(KeyRange keys) {
        return via.isEmpty() ? new RangeCursor(runs, keys, isReversed)
                : new Term(this, keys).walk(isReversed).records();
    }

    private byte[] limit(Object given) {
        Object[] values = given == null ? new Object[0] : Keys.spread(given);
        for (int at = 0; at < Math.min(values.length, columns.size()); at++) {
            Column column = columns.get(at);
            if (column.stored(values[at]) instanceof Number number && Double.isNaN(number.doubleValue())) {
                throw new IllegalArgumentException(
                        column.name + " cannot be compared with NaN; pass null for no bound");
            }
        }
        return encode(values, false);
    }

    private byte[] encode(Object[] values, boolean isOpen) {
        if (values.length > columns.size() || values.length < columns.size() && !isSorted) {
            throw miscount(values);
        }
        var key = new ByteArrayOutputStream();
        for (int at = 0; at < values.length; at++) {
            Keys.appendIndexed(key, columns.get(at), columns.get(at).stored(values[at]), at == columns.size() - 1,
                    isOpen && at == values.length - 1);
        }
        return key.toByteArray();
    }

    private IllegalArgumentException miscount(Object[] values) {
        return new IllegalArgumentException("the index " + name + " is on "
                + columns.stream().map(Column::name).toList() + ", but the values are " + Arrays.toString(values));
    }
}
