package hollowcast;

import java.util.Iterator;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * An {@link Index} that returns the classes of generated code, or your own.
 *
 * @param <T> the class of the records
 */
public final class TypedIndex<T> {
    private final Index index;
    private final Supplier<? extends Function<Struct, T>> wrap;

    TypedIndex(Index index, Supplier<? extends Function<Struct, T>> wrap) {
        this.index = index;
        this.wrap = wrap;
    }

    /** Like {@link Index#get}. */
    public T get(Object... values) {
        Iterator<T> found = find(values).iterator();
        return found.hasNext() ? found.next() : null;
    }

    /** Like {@link Index#find}. */
    public Results<T> find(Object... values) {
        return index.read(values, wrap);
    }

    /** Like {@link Index#startingWith}. */
    public Results<T> startingWith(Object... values) {
        return typed(index.startingWith(values));
    }

    /** Like {@link Index#range}. */
    public Results<T> range(Object from, Object to) {
        return typed(index.range(from, to));
    }

    /** Like {@link Index#reversed}. */
    public TypedIndex<T> reversed() {
        return new TypedIndex<>(index.reversed(), wrap);
    }

    private Results<T> typed(Records records) {
        return () -> new MappedIterator<>(records.iterator(), wrap.get());
    }
}
