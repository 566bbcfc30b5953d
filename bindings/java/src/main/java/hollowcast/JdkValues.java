package hollowcast;

import java.io.File;
import java.net.MalformedURLException;
import java.net.URI;
import java.net.URL;
import java.nio.ByteBuffer;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.sql.Time;
import java.sql.Timestamp;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalTime;
import java.time.MonthDay;
import java.time.OffsetTime;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.BitSet;
import java.util.Currency;
import java.util.Date;
import java.util.Locale;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.TimeZone;
import java.util.function.Function;
import java.util.stream.Stream;

/** The converters for the JDK's value types that have no logical type of their own. */
final class JdkValues {
    /** A runtime image may lack this module. */
    static final boolean HAS_SQL = ModuleLayer.boot().findModule("java.sql").isPresent();
    static final Converters CONVERTERS = new Converters(Stream.concat(Stream.of(
            text(Currency.class, Currency::getCurrencyCode, Currency::getInstance),
            text(Locale.class, Locale::toLanguageTag, Locale::forLanguageTag).checked("use Locale.forLanguageTag"),
            text(URI.class, URI::toString, URI::create),
            text(URL.class, URL::toString, JdkValues::url),
            text(Path.class, Path::toString, Path::of).checked("use the default file system"),
            text(File.class, File::getPath, File::new),
            text(Charset.class, Charset::name, Charset::forName),
            text(ZoneId.class, ZoneId::getId, ZoneId::of),
            text(TimeZone.class, TimeZone::getID, TimeZone::getTimeZone).checked("use a ZoneId"),
            text(YearMonth.class, JdkValues::sortable, YearMonth::parse),
            text(MonthDay.class, MonthDay::toString, MonthDay::parse),
            text(Period.class, Period::toString, Period::parse),
            text(OffsetTime.class, DateTimeFormatter.ISO_OFFSET_TIME::format, OffsetTime::parse),
            Converter.of(Year.class, Integer.class, Year::getValue, Year::of),
            Converter.of(ZoneOffset.class, Integer.class, ZoneOffset::getTotalSeconds, ZoneOffset::ofTotalSeconds),
            Converter.of(BitSet.class, byte[].class, BitSet::toByteArray, BitSet::valueOf),
            Converter.of(ByteBuffer.class, byte[].class, JdkValues::remaining, ByteBuffer::wrap),
            new Converter(OptionalInt.class, Integer.class, value -> value.isEmpty() ? null : value.getAsInt(),
                    OptionalInt::of, OptionalInt.empty()),
            new Converter(OptionalLong.class, Long.class, value -> value.isEmpty() ? null : value.getAsLong(),
                    OptionalLong::of, OptionalLong.empty()),
            new Converter(OptionalDouble.class, Double.class, value -> value.isEmpty() ? null : value.getAsDouble(),
                    OptionalDouble::of, OptionalDouble.empty())),
            HAS_SQL ? Sql.converters() : Stream.empty()).toList());

    private JdkValues() { }

    /** Returns the instant of a Date. A java.sql.Date is a day, so it gets midnight in UTC whatever the zone is. */
    static Instant instant(Date date) {
        return HAS_SQL && Sql.isDay(date) ? Sql.midnight(date) : Instant.ofEpochMilli(date.getTime());
    }

    /** Is loaded only if the module is there. */
    private static final class Sql {
        static boolean isDay(Date date) {
            return date instanceof java.sql.Date;
        }

        static Instant midnight(Date day) {
            return ((java.sql.Date) day).toLocalDate().atStartOfDay().toInstant(ZoneOffset.UTC);
        }

        static Stream<Converter> converters() {
            return Stream.of(Converter.of(Timestamp.class, Instant.class, Timestamp::toInstant, Timestamp::from),
                    Converter.of(java.sql.Date.class, LocalDate.class, java.sql.Date::toLocalDate,
                            java.sql.Date::valueOf).checked("remove its time of day with Date.valueOf"),
                    Converter.of(Time.class, LocalTime.class,
                            time -> time.toLocalTime().withNano(Math.floorMod(time.getTime(), 1000) * 1_000_000),
                            time -> new Time(Time.valueOf(time).getTime() + time.getNano() / 1_000_000))
                            .checked("remove its date with Time.valueOf"));
        }
    }

    private static <T> Converter text(Class<T> type, Function<T, String> write, Function<String, T> read) {
        return Converter.of(type, String.class, write, read);
    }

    private static String sortable(YearMonth month) {
        if (month.getYear() < 0 || month.getYear() > 9999) {
            throw new IllegalArgumentException(month + " is outside the years 0 to 9999, and would sort wrongly;"
                    + " use null, or give the builder a converter");
        }
        return month.toString();
    }

    private static byte[] remaining(ByteBuffer buffer) {
        byte[] bytes = new byte[buffer.remaining()];
        buffer.duplicate().get(bytes);
        return bytes;
    }

    /** A URI would refuse some valid URLs. */
    @SuppressWarnings("deprecation")
    private static URL url(String text) {
        try {
            return new URL(text);
        } catch (MalformedURLException failure) {
            throw new IllegalArgumentException(failure.getMessage(), failure);
        }
    }
}
