package hollowcast;

import hollowcast.JavaType.Property;
import java.net.InetAddress;
import java.time.Instant;
import java.time.ZoneId;
import java.util.Comparator;
import java.util.Date;
import java.util.List;
import java.util.Optional;

/** Turns the object that published a key, such as an enum or a record, into the values that {@link Keys} takes. */
final class KeyValues {
    /** Only an object that is its own key is wrapped more often. */
    private static final int MOST_WRAPPERS = 32;
    private static final ClassValue<Fields> FIELDS = new ClassValue<>() {
        @Override
        protected Fields computeValue(Class<?> raw) {
            JavaType type = JavaType.of(raw);
            return new Fields(type.declaredProperties(),
                    Annotations.key(raw) != null ? Annotations.key(raw) : Annotations.jpaKey(type));
        }
    };

    private KeyValues() { }

    /** A value in a class of the JDK would keep the class loader of this library alive after a redeployment. */
    private static Fields fieldsOf(Class<?> raw) {
        return JavaType.of(raw).isOfJdk() || raw.isHidden() || raw == Struct.class ? new Fields(List.of(), null)
                : FIELDS.get(raw);
    }

    private record Fields(List<Property> all, List<String> key) {
        /** Finds the field for a stored name. That of the key {@code seat.country} is {@code seat_country}. */
        Property named(String name) {
            return all.stream().filter(field -> name.equals(field.name()) || name.endsWith("_" + field.name())
                    || name.startsWith(field.name() + "_"))
                    .max(Comparator.comparing((Property field) -> name.endsWith(field.name()))
                            .thenComparing(field -> field.name().length())).orElse(null);
        }

        /** Returns the field that stands for the whole object in a stored field, or null. */
        Property standingFor(String name) {
            if (all.size() == 1) {
                return all.get(0);
            }
            Property byPath = name.contains("_") ? named(name.substring(name.indexOf('_') + 1)) : null;
            return byPath == null && key != null && key.size() == 1 ? named(key.get(0).split("\\.")[0]) : byPath;
        }
    }

    /** Takes apart one object that has all fields of a composite key. It returns other values as they are. */
    static Object[] spread(Object[] values, List<String> names) {
        if (values.length != 1 || names.size() < 2 || values[0] == null) {
            return values;
        }
        List<Property> parts = names.stream().map(fieldsOf(values[0].getClass())::named).toList();
        return parts.contains(null) ? values : parts.stream().map(part -> part.get(values[0])).toArray();
    }

    /** Tells whether a value needs no conversion, whatever its field is. */
    private static boolean isPlain(Object value) {
        return value == null || value instanceof String || value instanceof Integer || value instanceof Long
                || value instanceof Double || value instanceof Boolean;
    }

    /** Converts a value for a field. One that does not fit is returned for the caller to refuse. */
    static Object stored(Object given, String name, ValueType type, Converters converters) {
        Object value = given;
        for (int depth = 0; depth < MOST_WRAPPERS && !isPlain(value); depth++) {
            Converter own = converters.forValue(value);
            value = own == null ? value : own.write(value);
            if (isPlain(value) || type.natural().isInstance(value) || value instanceof Number
                    || value instanceof CharSequence || value instanceof byte[] || value instanceof InetAddress) {
                return value;
            }
            Object converted = ofJdk(value, type);
            if (converted != value) {
                return converted;
            }
            Object owner = Proxies.unwrap(value);
            Property inner = fieldsOf(owner.getClass()).standingFor(name);
            if (inner == null && !(owner instanceof Optional)) {
                return value;
            }
            value = owner instanceof Optional<?> optional ? optional.orElse(null) : inner.get(owner);
        }
        return value;
    }

    private static Object ofJdk(Object value, ValueType type) {
        if (value instanceof Enum<?> constant) {
            return type.enumerant(constant);
        } else if (value instanceof Character letter) {
            return type.isInteger() ? (Object) (int) letter : letter.toString();
        } else if (value instanceof char[] letters) {
            return new String(letters);
        } else if (value instanceof Date date && type.isInteger()) {
            return date.getTime();
        } else if (value instanceof Date date && type.natural() == Instant.class
                && (type.logical().label().contains("(ms") || !value.getClass().getName().endsWith(".Timestamp"))) {
            return JdkValues.instant(date);
        } else if (value instanceof ZoneId zone && !type.isInteger()) {
            return zone.getId();
        }
        Converter converter = JdkValues.CONVERTERS.forValue(value);
        return converter == null ? value : converter.write(value);
    }
}
