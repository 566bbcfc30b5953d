package hollowcast;

import java.util.AbstractList;
import java.util.List;
import java.util.RandomAccess;

/** A list of the reader. Byte arrays count by their content, since each read makes a new one. */
abstract class ValueList<T> extends AbstractList<T> implements RandomAccess {
    static <T> List<T> of(List<T> values) {
        return new ValueList<>() {
            @Override
            public int size() {
                return values.size();
            }

            @Override
            public T get(int index) {
                return values.get(index);
            }
        };
    }

    /** Returns an element in the form that {@link Json} spells. */
    Object exported(int index) {
        return get(index);
    }

    @Override
    public int indexOf(Object value) {
        return value instanceof byte[] ? comparable().indexOf(Content.comparable(value)) : super.indexOf(value);
    }

    @Override
    public int lastIndexOf(Object value) {
        return value instanceof byte[] ? comparable().lastIndexOf(Content.comparable(value)) : super.lastIndexOf(value);
    }

    @Override
    public boolean contains(Object value) {
        return indexOf(value) >= 0;
    }

    /** Other lists compare arrays by identity, and equality must be mutual. */
    @Override
    public boolean equals(Object other) {
        return other instanceof ValueList<?> list ? comparable().equals(list.comparable()) : super.equals(other);
    }

    @Override
    public int hashCode() {
        return comparable().hashCode();
    }

    @Override
    public String toString() {
        return Content.text(this);
    }

    private List<Object> comparable() {
        return stream().map(Content::comparable).toList();
    }
}
