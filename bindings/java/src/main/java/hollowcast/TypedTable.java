package hollowcast;

import java.util.Iterator;
import java.util.List;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * A {@link Table} that returns objects of your own class; see {@link State#table(Class)}.
 *
 * <p>Each call copies its records to the heap, with all records that they refer to. Within one call or iteration, a
 * referenced record becomes one object.
 *
 * @param <T> the class of the records
 */
public final class TypedTable<T> implements Results<T> {
    private final Table table;
    private final Supplier<Function<Struct, T>> readers;

    TypedTable(Table table, Supplier<Function<Struct, T>> readers) {
        this.table = table;
        this.readers = readers;
    }

    /** Like {@link Table#size}. */
    public long size() {
        return table.size();
    }

    /** Like {@link Table#get(Object...)}. */
    public T get(Object... key) {
        return readers.get().apply(table.get(key));
    }

    /** Like {@link Table#getMany(List)}. */
    public List<T> getMany(List<?> keys) {
        return table.getMany(keys).stream().map(readers.get()).toList();
    }

    @Override
    public Iterator<T> iterator() {
        return table.stream().map(readers.get()).iterator();
    }
}
