package hollowcast;

import java.util.List;

/**
 * A key whose record differs between two states.
 *
 * @param <T> the class of the records
 * @param key a value for each field of the key, of the first class that {@link Struct} lists for its type
 * @param before the record in the old state; null if it was added
 * @param after the record in the new state; null if it was removed
 */
public record Change<T>(List<Object> key, T before, T after) { }
