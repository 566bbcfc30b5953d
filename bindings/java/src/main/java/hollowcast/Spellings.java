package hollowcast;

import java.math.BigDecimal;
import java.net.InetAddress;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds the one spelling in which a text with a logical type is stored. It takes the notations that {@code publish}
 * takes, so a key is found as it was published.
 *
 * <p>Each lookup that misses comes here, so a text that has its stored spelling already is recognised without parsing.
 */
final class Spellings {
    private static final String TIME = "(?<hour>\\d\\d?):(?<minute>[0-5]\\d)"
            + "(?::(?<second>[0-5]\\d)(?:[.,](?<fraction>\\d{1,9})0*)?)?";
    private static final String OFFSET = "\\s*(?:[Zz]|UTC|(?<sign>[-+])(?<hours>[01]\\d|2[0-3])"
            + "(?::?(?<minutes>[0-5]\\d)(?::?(?<seconds>[0-5]\\d))?)?)";
    private static final Pattern CLOCK = Pattern.compile(TIME);
    private static final Pattern MOMENT = Pattern.compile(
            "(?<year>[-+]?\\d{4,6})-(?<month>\\d\\d)-(?<day>\\d\\d)(?:[Tt ]" + TIME + "(?:" + OFFSET + ")?)?");
    private static final Pattern ANY_UUID = Pattern.compile(
            "(\\p{XDigit}{8})(-?)(\\p{XDigit}{4})\\2(\\p{XDigit}{4})\\2(\\p{XDigit}{4})\\2(\\p{XDigit}{12})");
    private static final String DATE_FORM = "0000-00-00";
    private static final String TIME_FORM = "00:00:00.000000000";
    private static final String TIMESTAMP_FORM = DATE_FORM + "T" + TIME_FORM;
    private static final long SECOND_NANOS = 1_000_000_000;
    private static final long DAY_NANOS = 86_400 * SECOND_NANOS;

    private Spellings() { }

    /** Tells whether a field is a text whose values have several notations. */
    static boolean vary(ValueType type, String label) {
        return type.kind() == ValueType.Kind.TEXT && (type.logical() != null ? type.natural() != byte[].class
                : label.equals("network") || label.equals("json"));
    }

    /** Returns the stored spelling of a text for a field, or null if the text is no value of the field's type. */
    static String stored(ValueType type, String label, String text) {
        Class<?> natural = type.natural();
        if (!vary(type, label)) {
            return text;
        } else if (natural == UUID.class) {
            return uuid(text);
        } else if (natural == InetAddress.class || label.equals("network")) {
            return Addresses.respelled(text, natural != InetAddress.class);
        } else if (natural == BigDecimal.class) {
            return decimal(type.logical(), text);
        } else if (natural == String.class) {
            return json(text);
        }
        return isStoredTime(natural, text) ? text : natural == LocalTime.class ? time(text) : moment(natural, text);
    }

    /** Tells whether stored dates or times of a type can begin with a text, such as {@code 2026-03}. */
    static boolean isBeginning(ValueType type, String text) {
        return isTime(type) && begins(formOf(type.natural()), text, text.length());
    }

    /** Tells whether a type has dates or times, whose order depends on their spelling. */
    static boolean isTime(ValueType type) {
        return type.logical() != null && (type.logical().hasDate() || type.natural() == LocalTime.class);
    }

    private static String formOf(Class<?> natural) {
        return natural == LocalDate.class ? DATE_FORM : natural == LocalTime.class ? TIME_FORM : TIMESTAMP_FORM;
    }

    private static boolean begins(String form, String text, int length) {
        boolean fits = length <= form.length();
        for (int at = 0; fits && at < length; at++) {
            char letter = text.charAt(at);
            fits = form.charAt(at) == (letter >= '0' && letter <= '9' ? '0' : letter);
        }
        return fits;
    }

    private static boolean isStoredTime(Class<?> natural, String text) {
        String form = formOf(natural);
        int length = natural != Instant.class ? text.length() : text.endsWith("Z") ? text.length() - 1 : 0;
        int places = length - form.length() + (natural == LocalDate.class ? -1 : 9);
        return (places == -1 || places > 0 && places % 3 == 0 && !text.startsWith("000", length - 3))
                && begins(form, text, length);
    }

    private static String time(String text) {
        Matcher parts = CLOCK.matcher(text.trim());
        long nanos = parts.matches() ? nanosOf(parts) : Long.MAX_VALUE;
        return nanos > DAY_NANOS ? null
                : nanos == DAY_NANOS ? Logical.END_OF_DAY : Logical.withSeconds(LocalTime.ofNanoOfDay(nanos));
    }

    /** A timestamp without an offset is in UTC, and a date is its midnight. */
    private static String moment(Class<?> natural, String text) {
        Matcher parts = MOMENT.matcher(text.trim());
        if (!parts.matches()) {
            return word(List.of(Logical.LATEST, Logical.EARLIEST), text);
        }
        long offsetSeconds = ("-".equals(parts.group("sign")) ? -1 : 1)
                * (3600L * number(parts, "hours") + 60 * number(parts, "minutes") + number(parts, "seconds"));
        if (nanosOf(parts) > DAY_NANOS || offsetSeconds != 0 && natural != Instant.class) {
            return null;
        }
        try {
            LocalDateTime moment = LocalDate.of(number(parts, "year"), number(parts, "month"), number(parts, "day"))
                    .atStartOfDay().plusNanos(nanosOf(parts)).minusSeconds(offsetSeconds);
            boolean isDate = natural == LocalDate.class && moment.toLocalTime().equals(LocalTime.MIDNIGHT);
            return moment.toLocalDate() + (isDate ? "" : "T" + Logical.withSeconds(moment.toLocalTime()))
                    + (natural == Instant.class ? "Z" : "");
        } catch (DateTimeException noSuchDay) {
            return null;
        }
    }

    private static long nanosOf(Matcher time) {
        String fraction = time.group("fraction");
        return SECOND_NANOS * (3600L * number(time, "hour") + 60 * number(time, "minute") + number(time, "second"))
                + (fraction == null ? 0 : Long.parseLong(fraction + "0".repeat(9 - fraction.length())));
    }

    private static int number(Matcher parts, String group) {
        return parts.group(group) == null ? 0 : Integer.parseInt(parts.group(group));
    }

    private static String word(List<String> words, String text) {
        return words.stream().filter(text::equalsIgnoreCase).findAny().orElse(null);
    }

    private static String decimal(Logical logical, String text) {
        try {
            return logical.spell(new BigDecimal(text.trim()));
        } catch (NumberFormatException | ArithmeticException noNumber) {
            return word(List.of("NaN", "Infinity", "-Infinity"), text);
        }
    }

    private static String uuid(String text) {
        boolean isStored = text.length() == 36;
        for (int at = 0; isStored && at < 36; at++) {
            char letter = text.charAt(at);
            // Branches on random digits would cost more than the lookup.
            isStored = at == 8 || at == 13 || at == 18 || at == 23 ? letter == '-'
                    : (char) (letter - '0') < 10 | (char) (letter - 'a') < 6;
        }
        if (isStored) {
            return text;
        }
        String bare = text.trim();
        boolean hasBraces = bare.startsWith("{") && bare.endsWith("}");
        Matcher parts = ANY_UUID.matcher(hasBraces ? bare.substring(1, bare.length() - 1) : bare);
        return parts.matches() ? parts.replaceFirst("$1-$3-$4-$5-$6").toLowerCase(Locale.ROOT) : null;
    }

    /** Removes the spaces between the tokens. A text that is no JSON stands for a string. */
    private static String json(String text) {
        try {
            Json.parse(text);
        } catch (IllegalArgumentException noJson) {
            return Json.of(text);
        }
        var compact = new StringBuilder();
        boolean isInString = false;
        for (int at = 0; at < text.length(); at++) {
            char letter = text.charAt(at);
            isInString ^= letter == '"';
            if (letter == '\\') {
                compact.append(letter).append(text.charAt(++at));
            } else if (isInString || letter > ' ') {
                compact.append(letter);
            }
        }
        return compact.toString();
    }
}
