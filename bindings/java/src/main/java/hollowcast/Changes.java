package hollowcast;

import java.util.Iterator;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The keys of a type whose records differ between two states, in no particular order. Each iteration finds them anew.
 *
 * @param <T> the class of the records
 * @see State#changesSince
 */
public final class Changes<T> implements Results<Change<T>> {
    private final Iterable<Change<T>> found;

    Changes(Iterable<Change<T>> found) {
        this.found = found;
    }

    /** Returns the keys that only the new state has. */
    public Changes<T> added() {
        return only(change -> change.before() == null);
    }

    /** Returns the keys that only the old state has. */
    public Changes<T> removed() {
        return only(change -> change.after() == null);
    }

    /** Returns the keys that have another record in the new state. */
    public Changes<T> changed() {
        return only(change -> change.before() != null && change.after() != null);
    }

    /** Converts the records, for example with the constructor of a generated class. */
    public <R> Changes<R> map(Function<? super T, ? extends R> convert) {
        Function<T, R> unlessNull = record -> record == null ? null : convert.apply(record);
        return new Changes<>(() -> stream()
                .map(one -> new Change<>(one.key(), unlessNull.apply(one.before()), unlessNull.apply(one.after())))
                .iterator());
    }

    @Override
    public Iterator<Change<T>> iterator() {
        return found.iterator();
    }

    private Changes<T> only(Predicate<Change<T>> test) {
        return new Changes<>(() -> stream().filter(test).iterator());
    }
}
