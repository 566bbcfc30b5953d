package hollowcast;

import hollowcast.Internal.Member;
import hollowcast.Internal.Presence;
import java.lang.invoke.MethodType;
import java.lang.reflect.Field;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.Inet4Address;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZonedDateTime;
import java.util.Date;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;

/** Knows the classes whose objects are stored as one number, bool, text or bytes. */
final class Scalars {
    private static final Map<Class<?>, String> STORED = Map.ofEntries(Map.entry(Boolean.class, "Bool"),
            Map.entry(Byte.class, "Int32"), Map.entry(Short.class, "Int32"), Map.entry(Character.class, "Int32"),
            Map.entry(Integer.class, "Int32"), Map.entry(Long.class, "Int64"), Map.entry(Float.class, "Float32"),
            Map.entry(Double.class, "Float64"), Map.entry(String.class, "Text"), Map.entry(char[].class, "Text"),
            Map.entry(byte[].class, "Data"));
    private static final String MOMENT = "timestamp(ns,utc)";
    private static final Map<Class<?>, String> LABELS = Map.ofEntries(Map.entry(Instant.class, MOMENT),
            Map.entry(OffsetDateTime.class, MOMENT), Map.entry(ZonedDateTime.class, MOMENT),
            Map.entry(Date.class, "timestamp(ms,utc)"), Map.entry(LocalDateTime.class, "timestamp(ns)"),
            Map.entry(LocalDate.class, "date"), Map.entry(LocalTime.class, "time(ns)"),
            Map.entry(Duration.class, "duration(ns)"), Map.entry(UUID.class, "uuid"),
            Map.entry(InetAddress.class, "ip"), Map.entry(Inet4Address.class, "ip"),
            Map.entry(Inet6Address.class, "ip"),
            Map.entry(BigDecimal.class, "decimal"), Map.entry(BigInteger.class, "decimal"));
    /** Hollow stores these values as null; the second ones unless they are boxed and inline. */
    private static final Set<Object> NULLS = Set.of(Integer.MIN_VALUE, Long.MIN_VALUE);
    private static final Set<Object> UNBOXED_NULLS = Set.of(Byte.MIN_VALUE, Short.MIN_VALUE, Character.MIN_VALUE,
            Float.NaN, Double.NaN);

    private Scalars() { }

    /** Reads a field of a primitive type. */
    record Primitive(Field field, Function<Object, Object> boxed) implements Function<Object, Object> {
        @Override
        public Object apply(Object owner) {
            return boxed.apply(owner);
        }

        /** Prints the common values without boxing them. Returns false for the others. */
        boolean print(Object owner, JsonLine out) {
            Class<?> type = field.getType();
            try {
                if (type == int.class || type == long.class) {
                    long value = field.getLong(owner);
                    if (value != Integer.MIN_VALUE && value != Long.MIN_VALUE) {
                        out.integer(value);
                        return true;
                    }
                } else if (type == float.class || type == double.class) {
                    double value = field.getDouble(owner);
                    if (!Double.isNaN(value)) {
                        out.number(value, type == float.class);
                        return true;
                    }
                }
                return false;
            } catch (IllegalAccessException impossible) {
                throw new AssertionError(impossible);
            }
        }
    }

    /**
     * Returns a member that holds objects of a class, or null if they are not one value.
     *
     * @param field the field that {@code getter} reads; null if it reads an element
     */
    static Member member(String name, Class<?> type, Field field, Function<Object, Object> getter, boolean likeHollow) {
        String stored = STORED.get(boxed(type));
        String label = LABELS.get(type);
        Function<Object, Object> convert;
        if (stored != null) {
            boolean isUnboxed = field == null || type.isPrimitive();
            convert = value -> likeHollow && !(value instanceof String)
                    && (NULLS.contains(value) || isUnboxed && UNBOXED_NULLS.contains(value)) ? null : plain(value);
        } else if (type.isEnum()) {
            stored = "Text";
            convert = value -> ((Enum<?>) value).name();
        } else if (label != null) {
            Logical logical = Logical.of(label);
            stored = type == Duration.class ? "Int64" : "Text";
            convert = value -> value instanceof Duration duration ? (Object) nanos(duration)
                    : logical.spell(value instanceof Date date ? JdkValues.instant(date) : withoutZone(value));
        } else {
            return null;
        }
        Function<Object, Object> boxed = getter.andThen(value -> value == null ? null : convert.apply(value));
        Presence presence = likeHollow ? Presence.AS_IN_HOLLOW
                : type.isPrimitive() ? Presence.REQUIRED : Presence.OPTIONAL;
        return new Member(name, null, stored, label, presence,
                field != null && type.isPrimitive() ? new Primitive(field, boxed) : boxed);
    }

    static Class<?> boxed(Class<?> type) {
        return MethodType.methodType(type).wrap().returnType();
    }

    /** Java also gives a zone to the global addresses of an interface, which mean the same without it. */
    private static Object withoutZone(Object value) {
        if (value instanceof Inet6Address address && address.getScopeId() != 0
                && (address.isLinkLocalAddress() || address.isSiteLocalAddress() || address.isMulticastAddress())) {
            throw new IllegalArgumentException(address.getHostAddress() + " would lose its zone; remove it with "
                    + "InetAddress.getByAddress(address.getAddress()), or declare the field as a String");
        }
        return value;
    }

    private static long nanos(Duration duration) {
        try {
            return duration.toNanos();
        } catch (ArithmeticException overflow) {
            throw new IllegalArgumentException(
                    duration + " is longer than 292 years; use null, or give the builder a converter", overflow);
        }
    }

    /** Converts a text or number to the class of a key's field, so that two changes of one key are spelled alike. */
    static Object asKey(Member field, String name, Object value) {
        boolean isInteger = field.stored().startsWith("Int");
        boolean isPrimitive = value instanceof Character || value instanceof Byte || value instanceof Short
                || value instanceof Integer || value instanceof Long;
        if (isPrimitive ? isInteger : !(value instanceof String || value instanceof Number)) {
            return value;
        }
        String text = value.toString();
        try {
            if (isInteger) {
                return new BigDecimal(text).longValueExact();
            } else if (field.label() == null) {
                return field.stored().equals("Bool") && text.matches("true|false") ? Boolean.valueOf(text) : text;
            }
            Logical logical = Logical.of(field.label());
            return logical.javaClass() == Instant.class && text.contains(":") ? OffsetDateTime.parse(text)
                    : logical.parse(text);
        } catch (RuntimeException misfit) {
            throw new IllegalArgumentException(name + " cannot be " + text + "; pass a value of its class", misfit);
        }
    }

    private static Object plain(Object value) {
        if (value instanceof Character letter) {
            return (int) letter;
        }
        return value instanceof char[] letters ? new String(letters) : value;
    }
}
