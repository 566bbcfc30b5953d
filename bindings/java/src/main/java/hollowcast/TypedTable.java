package hollowcast;

import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;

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
    private final Class<T> type;
    private final Supplier<RecordReader<T>> readers;

    TypedTable(Table table, Class<T> type, Supplier<RecordReader<T>> readers) {
        this.table = table;
        this.type = type;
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

    /**
     * Like {@link Table#where(String, Object)}. Only the matches become objects, and the class need not declare the
     * field. If it does and this version lacks the field, that is null in all records, so none matches.
     */
    public Results<T> where(String field, Object value) {
        return isMissing(field) ? Collections::emptyIterator : typed(table.where(field, value));
    }

    /** Like {@link #where(String, Object)}, for a range as in {@link Table#where(String, Object, Object)}. */
    public Results<T> where(String field, Object from, Object to) {
        return isMissing(field) ? Collections::emptyIterator : typed(table.where(field, from, to));
    }

    @Override
    public Iterator<T> iterator() {
        return new MappedIterator<>(table.iterator(), readers.get());
    }

    /** Like {@link Table#stream}. */
    @Override
    public Stream<T> stream() {
        return table.sized(iterator());
    }

    private Results<T> typed(Records records) {
        return () -> new MappedIterator<>(records.iterator(), readers.get());
    }

    private boolean isMissing(String field) {
        return table.layout.match(field) == null && JavaType.of(type).declaredProperties().stream()
                .anyMatch(property -> Layout.isSimilar(property.name(), field));
    }
}
