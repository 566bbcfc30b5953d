package hollowcast;

import hollowcast.ValueType.Kind;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.InetAddress;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.Date;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;

/** Reads the classes that {@link Scalars} stores. */
final class ScalarReadings {
    /** The classes that {@link Struct} does not offer, or not for all types that can hold them. */
    private static final Map<Class<?>, Reading> DERIVED = Map.of(
            Byte.class, Reading.of(BigInteger.class, BigInteger::byteValueExact),
            Short.class, Reading.of(BigInteger.class, BigInteger::shortValueExact),
            Character.class, Reading.of(Integer.class, ScalarReadings::letter),
            char[].class, Reading.of(String.class, String::toCharArray),
            BigInteger.class, Reading.of(BigDecimal.class, BigDecimal::toBigIntegerExact),
            Date.class, Reading.of(Instant.class, Date::from),
            OffsetDateTime.class, Reading.of(Instant.class, ScalarReadings::inUtc),
            ZonedDateTime.class, Reading.of(Instant.class, moment -> inUtc(moment).toZonedDateTime()));
    /** The classes that are also read from a text without a logical type, as a CSV file has it. */
    private static final Map<Class<?>, Function<String, Object>> PARSERS = Map.of(Instant.class, Instant::parse,
            LocalDate.class, LocalDate::parse, LocalTime.class, LocalTime::parse, UUID.class, UUID::fromString,
            LocalDateTime.class, LocalDateTime::parse, BigDecimal.class, BigDecimal::new);
    private static final Map<Class<?>, Function<String, Object>> KEY_PARSERS = Map.of(Byte.class, Byte::valueOf,
            Short.class, Short::valueOf, Integer.class, Integer::valueOf, Long.class, Long::valueOf);

    private ScalarReadings() { }

    /** Reads the integer keys of a map from texts, as JSON and Go store them. It is empty for other keys. */
    static Optional<Reading> ofTextKey(Class<?> wanted, ValueType stored) {
        return Optional.ofNullable(stored.kind() == Kind.TEXT ? KEY_PARSERS.get(wanted) : null)
                .map(parser -> Reading.of(String.class, parser));
    }

    /** Returns null if the type cannot be read as the class. */
    static Reading of(Class<?> declared, ValueType stored, String place) {
        Class<?> wanted = Scalars.boxed(declared);
        Reading reading = wanted.isEnum() ? enumeration(wanted, stored, place)
                : InetAddress.class.isAssignableFrom(wanted) ? Reading.of(InetAddress.class, wanted::cast)
                : wanted == Long.class && stored.isUInt64() ? Reading.of(Long.class, ScalarReadings::signed)
                : wanted == Float.class && stored.kind() == Kind.FLOAT && stored.width() == Double.SIZE
                        ? Reading.of(Double.class, ScalarReadings::toFloat)
                : DERIVED.getOrDefault(wanted, Reading.of(wanted));
        if (Values.fits(stored, reading.asked())) {
            return reading;
        }
        Function<String, Object> parser = PARSERS.get(reading.asked());
        return parser == null || stored.kind() != Kind.TEXT || stored.logical() != null ? null
                : Reading.of(String.class, text -> reading.read(parser.apply(text), null));
    }

    /** Rounds a number, and throws if it would become infinite or zero. */
    static float toFloat(double number) {
        float rounded = (float) number;
        if (Float.isInfinite(rounded) && Double.isFinite(number)) {
            throw new IllegalArgumentException(number + " is too large for a float; read a double");
        } else if (rounded == 0 && number != 0) {
            throw new IllegalArgumentException(number + " is too small for a float; read a double");
        }
        return rounded;
    }

    private static Object signed(Long unsigned) {
        if (unsigned < 0) {
            throw new IllegalArgumentException(
                    Long.toUnsignedString(unsigned) + " is too large for a long; read a BigInteger");
        }
        return unsigned;
    }

    private static Reading enumeration(Class<?> type, ValueType stored, String place) {
        var constants = new HashMap<String, Object>();
        for (Object constant : type.getEnumConstants()) {
            constants.put(stored.enumerant((Enum<?>) constant), constant);
        }
        Function<String, Object> find = name -> Optional.ofNullable(constants.get(name)).orElseThrow(
                () -> new IllegalArgumentException(
                        type.getName() + " has no constant " + name + "; add it, or read a String"));
        boolean isBoolean = type.getName().equals(Annotations.HOLLOW + "NullablePrimitiveBoolean");
        return isBoolean ? Reading.of(Boolean.class, truth -> find.apply(truth ? "TRUE" : "FALSE"))
                : Reading.of(String.class, find).withEnums((name, check) -> {
                    if (!constants.containsKey(name)) {
                        check.report(type, (String) name, place);
                    }
                });
    }

    private static Object letter(int code) {
        if (!Character.isBmpCodePoint(code)) {
            throw new IllegalArgumentException(code + " does not fit a char; read an int");
        }
        return (char) code;
    }

    private static OffsetDateTime inUtc(Instant moment) {
        return moment.equals(Instant.MAX) ? OffsetDateTime.MAX
                : moment.equals(Instant.MIN) ? OffsetDateTime.MIN : moment.atOffset(ZoneOffset.UTC);
    }
}
