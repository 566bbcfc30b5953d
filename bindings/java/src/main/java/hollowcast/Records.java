package hollowcast;

import java.util.Spliterator;
import java.util.Spliterators;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/** Records of one version, which are read while you iterate. They can be iterated more than once. */
public interface Records extends Iterable<Struct> {
    /** Returns the records as a stream. */
    default Stream<Struct> stream() {
        int traits = Spliterator.ORDERED | Spliterator.NONNULL | Spliterator.IMMUTABLE;
        return StreamSupport.stream(Spliterators.spliteratorUnknownSize(iterator(), traits), false);
    }
}
