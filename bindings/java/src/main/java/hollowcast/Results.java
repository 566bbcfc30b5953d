package hollowcast;

import java.util.Spliterator;
import java.util.Spliterators;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/**
 * Values that are found while you iterate. They can be iterated more than once.
 *
 * @param <T> their class
 */
public interface Results<T> extends Iterable<T> {
    /** Returns the values as a stream. */
    default Stream<T> stream() {
        int traits = Spliterator.ORDERED | Spliterator.NONNULL | Spliterator.IMMUTABLE;
        return StreamSupport.stream(Spliterators.spliteratorUnknownSize(iterator(), traits), false);
    }
}
