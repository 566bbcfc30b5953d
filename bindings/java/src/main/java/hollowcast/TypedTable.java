package hollowcast;

import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.function.Supplier;

/**
 * A {@link Table} that returns objects of your own class; see {@link State#table(Class)}.
 *
 * <p>Each call copies the fields that the class declares to the heap, with all records that they refer to. Within one
 * call or iteration, a referenced record becomes one object.
 *
 * @param <T> the class of the records
 */
public final class TypedTable<T> implements Results<T> {
    final Table table;
    private final Supplier<RecordReader<T>> readers;

    TypedTable(Table table, Supplier<RecordReader<T>> readers) {
        this.table = table;
        this.readers = readers;
    }

    /** Like {@link Table#size}. */
    public long size() {
        return table.size();
    }

    /** Like {@link Table#get(Object...)}. */
    public T get(Object... key) {
        return table.read(key, readers.get());
    }

    /** Like {@link Table#getMany(List)}. */
    public List<T> getMany(List<?> keys) {
        return Collections.unmodifiableList(table.readMany(keys, readers.get()));
    }

    @Override
    public Iterator<T> iterator() {
        return new MappedIterator<>(table.iterator(), readers.get());
    }
}
