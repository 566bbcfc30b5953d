package hollowcast;

import java.util.function.Function;

/**
 * An {@link IntervalIndex} that returns the classes of generated code.
 *
 * @param <T> the class of the records
 */
public final class TypedIntervalIndex<T> {
    private final IntervalIndex index;
    private final Function<Struct, T> wrap;

    TypedIntervalIndex(IntervalIndex index, Function<Struct, T> wrap) {
        this.index = index;
        this.wrap = wrap;
    }

    /** Like {@link IntervalIndex#get(Object)}. */
    public T get(Object value) {
        Struct found = index.get(value);
        return found == null ? null : wrap.apply(found);
    }

    /** Like {@link IntervalIndex#get(Object, Object, Object...)}. */
    public T get(Object first, Object second, Object... more) {
        return get(IntervalIndex.listOf(first, second, more));
    }

    /** Like {@link IntervalIndex#find(Object)}. */
    public Results<T> find(Object value) {
        Records records = index.find(value);
        return () -> new MappedIterator<>(records.iterator(), wrap);
    }

    /** Like {@link IntervalIndex#find(Object, Object, Object...)}. */
    public Results<T> find(Object first, Object second, Object... more) {
        return find(IntervalIndex.listOf(first, second, more));
    }
}
