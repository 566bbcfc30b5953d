package hollowcast;

import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/** A list of converters, of which the first that fits is used. */
record Converters(List<Converter> all) {
    static final Converters NONE = new Converters(List.of());

    Converters with(Converter preferred) {
        return new Converters(Stream.concat(Stream.of(Objects.requireNonNull(preferred)), all.stream()).toList());
    }

    /** Returns the converter for the declared class of a field, or null. */
    Converter forClass(Class<?> type) {
        for (Converter converter : all) {
            if (converter.type == type) {
                return converter;
            }
        }
        return null;
    }

    /** Returns the converter for the class of a value or else for one of its supertypes, or null. */
    Converter forValue(Object value) {
        Converter found = forClass(value.getClass());
        for (int at = 0; found == null && at < all.size(); at++) {
            Class<?> type = all.get(at).type;
            found = type != Object.class && type.isInstance(value) ? all.get(at) : null;
        }
        return found;
    }
}
