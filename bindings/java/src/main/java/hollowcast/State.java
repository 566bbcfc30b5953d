package hollowcast;

import hollowcast.ValueType.Kind;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * One version of a dataset. It never changes, so all that is read from it belongs together. Any thread may use it, and
 * there is nothing to close: the garbage collector unmaps its files.
 */
public final class State {
    private static final ClassValue<String> TYPE_NAMES = new ClassValue<>() {
        @Override
        protected String computeValue(Class<?> type) {
            return StructNames.of(Annotations.typeName(type));
        }
    };

    final String dataset;
    /** Names the version, also if a restored dataset uses its number again. */
    final String content;
    final Schema schema;
    final Map<String, ByteBuffer> files;
    /** The unfilled fields that the program had named. */
    final List<String> readsUnfilled;
    final Map<String, Tracking> trackings;
    /** The values of {@link ConsumerBuilder#derive}. The map is only replaced before the consumer shows the state. */
    volatile Map<Class<?>, Object> derived = Collections.emptyMap();
    private final List<String> unfilled;
    private final long version;
    private final Map<String, String> tags;
    private final Map<String, Table> tables;
    private final Map<String, Index> indexes;
    private final Map<String, IntervalIndex> intervals;
    /** Caches the first typed table of each class, since programs ask for it in each request. */
    private final Map<Class<?>, TypedTable<?>> typedTables = new ConcurrentHashMap<>();
    /**
     * A retired state must not refer to a young object that leads back to it or to its files. A concurrent collection
     * of G1 takes such an object for alive until it has grown old, which takes up to 15 collections.
     */
    private volatile boolean isRetired;

    State(List<Line> lines, Schema schema, Map<String, ByteBuffer> files, Map<String, String> tags,
            Map<String, Table> tables, Map<String, Index> indexes, Map<String, IntervalIndex> intervals,
            Map<String, Tracking> trackings) {
        Line view = lines.get(0);
        unfilled = unfilledIn(lines);
        readsUnfilled = find(lines, "reads-unfilled").map(line -> line.textsFrom(2)).orElse(List.of());
        version = view.number(1);
        dataset = view.word(2);
        content = view.word(3);
        this.schema = schema;
        this.files = withViews(files);
        this.tags = Collections.unmodifiableMap(new TreeMap<>(tags));
        this.tables = withViews(tables);
        this.indexes = withViews(indexes);
        this.intervals = withViews(intervals);
        this.trackings = trackings;
    }

    /** Copies a map, and lets it create the views that it would otherwise keep from their first use on. */
    private static <T> Map<String, T> withViews(Map<String, T> map) {
        var copy = new HashMap<>(map);
        copy.keySet();
        copy.values();
        copy.entrySet();
        return copy;
    }

    /** Tells the state that its consumer has a later one. It stays valid. */
    void retire() {
        isRetired = true;
        typedTables.clear();
    }

    static List<String> unfilledIn(List<Line> view) {
        return find(view, "unfilled").map(line -> line.textsFrom(1)).orElse(List.of());
    }

    private static Optional<Line> find(List<Line> lines, String verb) {
        return lines.stream().filter(line -> line.verb().equals(verb)).findFirst();
    }

    /** Returns the lines that tell a new agent which keys the program has seen. */
    String keyLines() {
        var lines = new StringBuilder();
        tables.forEach((name, table) -> lines.append(Line.format("key",
                Stream.concat(Stream.of(name), Arrays.stream(table.key).map(Slot::name)).toArray(String[]::new))));
        return lines.toString();
    }

    /** Returns the shards that have packed rows. */
    Stream<Part> packedShards() {
        return tables.values().stream().flatMap(table -> Arrays.stream(table.parts))
                .filter(part -> part.packed() != null);
    }

    long columnBytes() {
        return packedShards().mapToLong(shard -> shard.packed().columns.bytes()).sum();
    }

    /** Returns the number of the version. */
    public long version() {
        return version;
    }

    /** Returns the tags that the producer gave the version. */
    public Map<String, String> tags() {
        return tags;
    }

    /**
     * Returns all fields that the producer of the version no longer writes, such as {@code Item.price}, sorted.
     * The list is empty if the version was stored without a list of such fields.
     */
    public List<String> unfilledFields() {
        return unfilled;
    }

    /** Returns the names of all loaded types, sorted. */
    public List<String> types() {
        return tables.keySet().stream().sorted().toList();
    }

    /** Returns the records of a type. It throws {@link IllegalArgumentException} unless {@link #types} has the name. */
    public Table table(String type) {
        Table table = tables.get(type);
        if (table == null) {
            throw new IllegalArgumentException("version " + version + " has no type " + type + "; it has " + types());
        }
        return table;
    }

    /**
     * Returns the records of the type with the name of a class, as objects of that class. Fields are matched by name.
     *
     * @throws IllegalArgumentException if there is no such type, or a field of the class does not fit it
     */
    public <T> TypedTable<T> table(Class<T> wanted) {
        return table(typeName(wanted), wanted);
    }

    static String typeName(Class<?> type) {
        return TYPE_NAMES.get(type);
    }

    /** Like {@link #table(Class)}, for a type with another name. */
    public <T> TypedTable<T> table(String type, Class<T> wanted) {
        @SuppressWarnings("unchecked") // Each typed table is stored under its class.
        var cached = (TypedTable<T>) typedTables.get(wanted);
        if (cached != null && cached.table.name().equals(type)) {
            return cached;
        }
        Table table = table(type);
        var typed = new TypedTable<>(table, wanted, readers(table.layout, wanted));
        if (cached == null) {
            typedTables.put(wanted, typed);
            if (isRetired) {
                typedTables.remove(wanted);
            }
        }
        return typed;
    }

    /** Reads a struct of this state into a class, as {@link #table(Class)} does. It returns null for null. */
    public <T> T read(Struct struct, Class<T> wanted) {
        return struct == null ? null : readers(struct.layout, wanted).get().apply(struct);
    }

    /** Like {@link #index(String)}, with objects of your class as results. */
    public <T> TypedIndex<T> index(String name, Class<T> wanted) {
        Index index = index(name);
        return new TypedIndex<>(index, readers(index.table.layout, wanted));
    }

    /** Like {@link #intervalIndex(String)}, with objects of your class as results. */
    public <T> TypedIntervalIndex<T> intervalIndex(String name, Class<T> wanted) {
        Supplier<RecordReader<T>> readers = readers(table(intervalIndex(name).type).layout, wanted);
        return new TypedIntervalIndex<>(intervalIndex(name), struct -> readers.get().apply(struct));
    }

    /** Returns an index. It throws {@link IllegalArgumentException} unless the builder has declared it. */
    public Index index(String name) {
        Index index = indexes.get(name);
        if (index == null) {
            throw new IllegalArgumentException("there is no index " + name + "; declared are " + indexes.keySet()
                    + (intervals.isEmpty() ? "" : ", and for intervalIndex " + intervals.keySet()));
        }
        return index;
    }

    /** Begins a search that combines the indexes of a type. */
    public Search<Struct> search(String type) {
        return new Search<>(this, table(type), () -> RecordReader.STRUCTS);
    }

    /** Like {@link #search(String)}, with objects as from {@link #table(Class)}. */
    public <T> Search<T> search(Class<T> wanted) {
        return search(typeName(wanted), wanted);
    }

    /** Like {@link #search(Class)}, for a type with another name. */
    public <T> Search<T> search(String type, Class<T> wanted) {
        Table table = table(type);
        return new Search<>(this, table, readers(table.layout, wanted));
    }

    /**
     * Returns the value that {@link ConsumerBuilder#derive} has computed for this version.
     *
     * @throws IllegalArgumentException if the builder derives no such class, or the value is yet to be computed
     */
    public <T> T derived(Class<T> type) {
        Map<Class<?>, Object> values = derived;
        if (!values.containsKey(type)) {
            throw new IllegalArgumentException("version " + version + " has no derived " + type.getName()
                    + "; pass that class to derive on the builder. Tests and earlier derivations cannot see its value");
        }
        @SuppressWarnings("unchecked") // Each value is stored under its class, which may be that of a primitive.
        T value = (T) values.get(type);
        return value;
    }

    /** Returns an index of intervals. It throws {@link IllegalArgumentException} unless the builder has declared it. */
    public IntervalIndex intervalIndex(String name) {
        IntervalIndex index = intervals.get(name);
        if (index == null) {
            throw new IllegalArgumentException(
                    "there is no index of intervals " + name + "; declared are " + intervals.keySet());
        }
        return index;
    }

    /**
     * Returns the keys of a type that were added, removed or changed since another state, as {@code hollowcast diff}
     * finds them. A type that only one state has is empty in the other. Of a partial type, the parts are compared.
     *
     * <p>After deltas, this takes time proportional to the changes. If the consumer has loaded a snapshot or rewritten
     * the table between the two states, all records are compared, unless none has changed.
     *
     * <p>It does not follow references; {@link #deepChangesSince} does.
     *
     * @param old any other state, or null, which a listener gets at first; all records are then added
     * @throws IllegalArgumentException if the type has no key, or neither state has it
     */
    public Changes<Struct> changesSince(State old, String type) {
        return new Changes<>(new Difference(old, this, type));
    }

    /**
     * Like {@link #changesSince}, and also lists each record from which references lead to an added, removed or changed
     * record. It counts as changed, although its own fields are equal. If the two states track different references or
     * logical types, as after a change of the schema, all records count as changed.
     *
     * @throws IllegalArgumentException also if the builder of this state has no {@link ConsumerBuilder#trackReferences}
     *     for the type
     */
    public Changes<Struct> deepChangesSince(State old, String type) {
        Tracking tracking = trackings.get(type);
        if (tracking == null) {
            throw new IllegalArgumentException("the references of " + type + " are not tracked; call trackReferences(\""
                    + type + "\") on the builder");
        }
        return new Changes<>(tracking.changes(old, this));
    }

    /** Returns the record to which a field refers, or null. The schema must declare the reference. */
    public Struct follow(Struct record, String field) {
        Slot slot = reference(record, field, false);
        return find(slot, record.get(slot, keyClass(slot.type())));
    }

    /** Returns a record or null for each reference in a list. */
    public List<Struct> followAll(Struct record, String field) {
        Slot slot = reference(record, field, true);
        return record.getList(slot, keyClass(slot.type().element())).stream().map(key -> find(slot, key)).toList();
    }

    private <T> Supplier<RecordReader<T>> readers(Layout layout, Class<T> wanted) {
        return layout.reader.readers(this, layout, wanted);
    }

    private static Slot reference(Struct record, String field, boolean isList) {
        Slot slot = record.layout.get(field);
        if (slot.references().isEmpty()) {
            throw new IllegalArgumentException(slot + " is not declared as a reference; look its value up with get");
        } else if (isList != (slot.type().kind() == Kind.LIST)) {
            throw new IllegalArgumentException(slot + " is " + slot.type() + "; use follow" + (isList ? "" : "All"));
        }
        return slot;
    }

    /** Returns the class of a value as it is stored, since a reference need not have the label of its key. */
    static Class<?> keyClass(ValueType type) {
        return type.kind() == Kind.TEXT ? String.class : type.isInteger() ? Long.class : Object.class;
    }

    Struct find(Slot reference, Object key) {
        Table table = table(reference.references());
        if (key instanceof Struct fields) {
            Object[] values = new Object[table.key.length];
            for (int at = 0; at < values.length; at++) {
                Slot named = fields.layout.find(table.key[at].name());
                // The names that are equal are those in the schema, and a view has those in files.
                Slot held = named != null ? named : fields.layout.slots.get(at);
                values[at] = fields.get(held, keyClass(held.type()));
            }
            return Arrays.asList(values).contains(null) ? null : table.get(values);
        }
        return key == null ? null : table.get(key);
    }
}
