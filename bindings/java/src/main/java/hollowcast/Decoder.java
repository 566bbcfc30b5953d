package hollowcast;

import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * Turns a stored value into the class that the code of {@code hollowcast generate} returns. Only that code needs it.
 *
 * @param <T> that class
 */
public final class Decoder<T> {
    /** Reads a Text as it is stored. */
    public static final Decoder<String> TEXT = of(String.class);

    /** The class that {@link Struct} is asked for. */
    private final Class<?> asked;
    private final BiFunction<ValueType, Object, T> convert;
    /** The result for null. */
    private final T absent;

    private Decoder(Class<?> asked, BiFunction<ValueType, Object, T> convert, T absent) {
        this.asked = asked;
        this.convert = convert;
        this.absent = absent;
    }

    /** Reads a class that {@link Struct} lists, or a Byte or Short. */
    public static <T> Decoder<T> of(Class<T> wanted) {
        if (wanted == Byte.class) {
            return new Decoder<>(Long.class, (type, value) -> wanted.cast(((Long) value).byteValue()), null);
        } else if (wanted == Short.class) {
            return new Decoder<>(Long.class, (type, value) -> wanted.cast(((Long) value).shortValue()), null);
        }
        return new Decoder<>(wanted, (type, value) -> wanted.cast(value), null);
    }

    /** Reads a struct. */
    public static <T> Decoder<T> struct(Function<Struct, T> wrap) {
        return new Decoder<>(Struct.class, (type, value) -> wrap.apply((Struct) value), null);
    }

    /** Reads an enum as the constant whose {@code toString} is the name of the enumerant, or else as {@code other}. */
    public static <T> Decoder<T> enumeration(T[] constants, T other) {
        var byName = new HashMap<String, T>();
        for (T constant : constants) {
            byName.put(constant.toString(), constant);
        }
        return new Decoder<>(String.class, (type, name) -> byName.getOrDefault(name, other), null);
    }

    /** Reads a list of such values, whose elements are read when they are asked for. */
    public Decoder<List<T>> list() {
        return new Decoder<>(List.class, (type, list) -> new Decoded(type, list), List.of());
    }

    /** Copies a list of such values into a set. */
    public Decoder<Set<T>> set() {
        return new Decoder<>(List.class,
                (type, list) -> Collections.unmodifiableSet(new LinkedHashSet<>(new Decoded(type, list))), Set.of());
    }

    /** Reads such a value from an entry of the logical type map. */
    public Decoder<T> inEntry() {
        return struct(entry -> read(entry, entry.layout.slots.get(1)));
    }

    /** Copies a list of such entries into a map. */
    public <K> Decoder<Map<K, T>> byKey(Decoder<K> key) {
        return new Decoder<>(List.class, (type, list) -> {
            // A version from before the label map(entries) does not name the key.
            Slot slot = type.element().layout().at(type.mapKey() == null ? "0" : type.mapKey());
            var map = new LinkedHashMap<K, T>();
            for (Struct entry : Values.as(list, Struct.class)) {
                map.put(key.read(entry, slot), decode(type.element(), entry));
            }
            return ValueMap.of(map);
        }, Map.of());
    }

    /** Reads a field. If it is null, or the version lacks it, the result is null or an empty collection. */
    public T read(Struct struct, Field field) {
        Slot slot = field.find(struct.layout);
        if (this == TEXT && slot != null) {
            return decode(null, struct.getString(slot));
        }
        return slot == null ? absent : read(struct, slot);
    }

    /** Like {@link State#follow}, for a decoder of structs. */
    public T follow(State state, Struct struct, Field field) {
        return field.find(struct.layout) == null ? null : decode(null, state.follow(struct, field.toString()));
    }

    /** Like {@link State#followAll}, for a decoder of structs. */
    public List<T> followAll(State state, Struct struct, Field field) {
        return field.find(struct.layout) == null ? List.of()
                : state.followAll(struct, field.toString()).stream().map(found -> decode(null, found)).toList();
    }

    private T read(Struct struct, Slot slot) {
        return decode(slot.type(), struct.get(slot, asked));
    }

    private T decode(ValueType type, Object value) {
        return value == null ? absent : convert.apply(type, value);
    }

    private final class Decoded extends ValueList<T> {
        private final ValueType element;
        private final ValueList<?> stored;

        Decoded(ValueType type, Object list) {
            element = type.element();
            stored = Values.as(list, asked);
        }

        @Override
        public int size() {
            return stored.size();
        }

        @Override
        public T get(int index) {
            return decode(element, stored.get(index));
        }

        @Override
        Object exported(int index) {
            return stored.exported(index);
        }
    }
}
