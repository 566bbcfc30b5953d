package hollowcast;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.RoundingMode;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.temporal.ChronoUnit;
import java.util.Base64;
import java.util.UUID;

/**
 * A logical type that has a class in Java. It converts between that class and the stored text or number.
 *
 * @param unit the unit of a duration
 * @param scale the places of a decimal; -1 for any number of them
 */
record Logical(String label, Class<?> javaClass, ChronoUnit unit, int scale) {
    /** No stored decimal has more digits before or after its point. */
    static final int MOST_DIGITS = 1000;
    static final String LATEST = "infinity";
    static final String EARLIEST = "-infinity";
    static final String END_OF_DAY = "24:00:00";

    /** Returns null for a label whose values stay as they are stored. */
    static Logical of(String label) {
        String[] words = label.split("[(,)]");
        Class<?> javaClass = switch (words[0]) {
            case "timestamp" -> words.length > 2 ? Instant.class : LocalDateTime.class;
            case "date" -> LocalDate.class;
            case "time" -> LocalTime.class;
            case "duration" -> Duration.class;
            case "decimal" -> BigDecimal.class;
            case "uuid" -> UUID.class;
            case "ip" -> InetAddress.class;
            case "bytes" -> label.equals("bytes(utf8)") ? null : byte[].class;
            default -> null;
        };
        ChronoUnit unit = switch (label) {
            case "duration(s)" -> ChronoUnit.SECONDS;
            case "duration(ms)" -> ChronoUnit.MILLIS;
            case "duration(us)" -> ChronoUnit.MICROS;
            default -> ChronoUnit.NANOS;
        };
        int scale = javaClass == BigDecimal.class && words.length > 2 ? Integer.parseInt(words[2]) : -1;
        return javaClass == null ? null : new Logical(label, javaClass, unit, scale);
    }

    boolean hasDate() {
        return javaClass == Instant.class || javaClass == LocalDateTime.class || javaClass == LocalDate.class;
    }

    /** Reads a stored text, or the digits of a stored number. A decimal that is not finite becomes a Double. */
    Object parse(String text) {
        if (hasDate() && (text.equalsIgnoreCase(LATEST) || text.equalsIgnoreCase(EARLIEST))) {
            return infinity(text.equalsIgnoreCase(LATEST));
        } else if (javaClass == Instant.class) {
            return LocalDateTime.parse(text.substring(0, text.length() - 1)).toInstant(ZoneOffset.UTC);
        } else if (javaClass == LocalDateTime.class) {
            return LocalDateTime.parse(text);
        } else if (javaClass == LocalDate.class) {
            return LocalDate.parse(text);
        } else if (javaClass == LocalTime.class) {
            return text.equals(END_OF_DAY) ? LocalTime.MAX : LocalTime.parse(text);
        } else if (javaClass == Duration.class) {
            return Duration.of(Long.parseLong(text), unit);
        } else if (javaClass == UUID.class) {
            return UUID.fromString(text);
        } else if (javaClass == InetAddress.class) {
            return Addresses.read(text);
        } else if (javaClass == byte[].class) {
            return Base64.getDecoder().decode(text);
        } else if (text.equals("NaN") || text.endsWith("Infinity")) {
            return Double.valueOf(text);
        }
        // A writer that does not know the label may have stored more places.
        var number = new BigDecimal(text);
        return scale < 0 ? number : number.setScale(scale, RoundingMode.HALF_EVEN);
    }

    /** Returns the stored spelling of a value, or null if it has another class than this type. */
    String spell(Object value) {
        if (javaClass == Instant.class && value instanceof OffsetDateTime moment) {
            // PostgreSQL's driver returns these two for the infinities.
            return moment.equals(OffsetDateTime.MAX) ? LATEST
                    : moment.equals(OffsetDateTime.MIN) ? EARLIEST : spell(moment.toInstant());
        } else if (javaClass == Instant.class && value instanceof ZonedDateTime moment) {
            return spell(moment.toInstant());
        } else if (javaClass == BigDecimal.class && value instanceof Number && !(value instanceof BigDecimal)) {
            String digits = value.toString();
            return parse(digits) instanceof Double ? digits : spell(new BigDecimal(digits));
        } else if (!javaClass.isInstance(value)) {
            return null;
        } else if (hasDate() && (value.equals(infinity(true)) || value.equals(infinity(false)))) {
            return value.equals(infinity(true)) ? LATEST : EARLIEST;
        } else if (value instanceof LocalDateTime moment) {
            return moment.toLocalDate() + "T" + withSeconds(moment.toLocalTime());
        } else if (value instanceof LocalTime time) {
            return time.equals(LocalTime.MAX) && !label.equals("time(ns)") ? END_OF_DAY : withSeconds(time);
        } else if (value instanceof InetAddress address) {
            return Addresses.spell(address);
        } else if (value instanceof BigDecimal number) {
            BigDecimal shortest = number.stripTrailingZeros();
            if (Math.abs((long) shortest.scale()) > MOST_DIGITS) {
                return shortest.toString();
            }
            return shortest.setScale(Math.max(shortest.scale(), scale)).toPlainString();
        }
        return value instanceof byte[] bytes ? Base64.getEncoder().encodeToString(bytes) : value.toString();
    }

    /** Returns the number of units in a duration, or null if it is not whole. */
    BigInteger count(Duration duration) {
        BigInteger[] parts = BigInteger.valueOf(duration.getSeconds()).multiply(BigInteger.valueOf(1_000_000_000))
                .add(BigInteger.valueOf(duration.getNano()))
                .divideAndRemainder(BigInteger.valueOf(unit.getDuration().toNanos()));
        return parts[1].signum() == 0 ? parts[0] : null;
    }

    private Object infinity(boolean isLatest) {
        if (javaClass == Instant.class) {
            return isLatest ? Instant.MAX : Instant.MIN;
        }
        LocalDateTime moment = isLatest ? LocalDateTime.MAX : LocalDateTime.MIN;
        return javaClass == LocalDate.class ? moment.toLocalDate() : moment;
    }

    static String withSeconds(LocalTime time) {
        return time.getSecond() == 0 && time.getNano() == 0 ? time + ":00" : time.toString();
    }
}
