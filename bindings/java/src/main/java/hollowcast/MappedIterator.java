package hollowcast;

import java.util.Iterator;
import java.util.function.Function;

/** Converts each record of an iterator. The iterator of a stream would pass each one through a buffer. */
record MappedIterator<T>(Iterator<Struct> records, Function<Struct, T> convert) implements Iterator<T> {
    @Override
    public boolean hasNext() {
        return records.hasNext();
    }

    @Override
    public T next() {
        return convert.apply(records.next());
    }
}
