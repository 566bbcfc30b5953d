package hollowcast;

import java.lang.invoke.MethodType;
import java.util.Objects;
import java.util.function.Function;

/**
 * Stores the fields of one class as another class. Pass the same converter to {@link ProducerBuilder#converter} and
 * {@link ConsumerBuilder#converter}.
 *
 * <pre>{@code
 * Converter patterns = Converter.of(Pattern.class, String.class, Pattern::pattern, Pattern::compile);
 * }</pre>
 */
public final class Converter {
    final Class<?> type;
    final Class<?> stored;
    /** What a stored null is read as. */
    final Object absent;
    private final Function<Object, Object> write;
    private final Function<Object, Object> read;

    @SuppressWarnings("unchecked")
    <T, S> Converter(Class<T> type, Class<S> stored, Function<? super T, ? extends S> write,
            Function<? super S, ? extends T> read, T absent) {
        this.type = type;
        this.stored = Scalars.boxed(stored);
        this.write = (Function<Object, Object>) Objects.requireNonNull(write);
        this.read = (Function<Object, Object>) Objects.requireNonNull(read);
        this.absent = absent;
    }

    /**
     * Returns a converter for all fields, elements and keys that are declared as {@code type}. Its functions never get
     * null, and several threads may call them at once.
     *
     * @param stored a class that needs no converter, such as String, Long or a record. Indexes sort by its values
     * @throws IllegalArgumentException if {@code type} is String, a primitive or its box
     */
    public static <T, S> Converter of(Class<T> type, Class<S> stored, Function<? super T, ? extends S> write,
            Function<? super S, ? extends T> read) {
        if (type == String.class || MethodType.methodType(type).unwrap().returnType().isPrimitive()) {
            throw new IllegalArgumentException(type.getName() + " cannot have a converter; wrap it in a record");
        }
        return new Converter(type, stored, write, read, null);
    }

    Object write(Object value) {
        return value == null ? null : write.apply(value);
    }

    Object read(Object value) {
        return value == null ? absent : read.apply(value);
    }

    /** Returns a converter that refuses the values that would not be read back equal. */
    Converter checked(String remedy) {
        @SuppressWarnings("unchecked")
        var checked = new Converter((Class<Object>) type, (Class<Object>) stored, value -> {
            Object written = write(value);
            if (!value.equals(read(written))) {
                throw new IllegalArgumentException("the " + type.getName() + " " + value
                        + " would not be read back equal; " + remedy + ", or give the builder a converter");
            }
            return written;
        }, read, absent);
        return checked;
    }
}
