package hollowcast;

import java.net.URI;
import java.sql.Time;
import java.sql.Timestamp;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.MonthDay;
import java.time.OffsetDateTime;
import java.time.OffsetTime;
import java.time.Period;
import java.time.Year;
import java.time.YearMonth;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Currency;
import java.util.Date;
import java.util.Locale;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * The structs that Netflix Hollow makes of the JDK's classes by copying private fields, which Java hides from
 * reflection. Where Hollow loses the value, the struct has one more field, {@code id} or {@code millis}.
 */
final class HollowFields {
    static final Converters CONVERTERS = new Converters(Stream.concat(Stream.of(
            Converter.of(Date.class, Value.class, it -> new Value(it.getTime()), it -> new Date(it.value)),
            Converter.of(UUID.class, Bits.class,
                    it -> new Bits(it.getMostSignificantBits(), it.getLeastSignificantBits()),
                    it -> new UUID(it.mostSigBits, it.leastSigBits)),
            Converter.of(Instant.class, Seconds.class, it -> new Seconds(it.getEpochSecond(), it.getNano()),
                    it -> Instant.ofEpochSecond(it.seconds, it.nanos)),
            Converter.of(Duration.class, Seconds.class, it -> new Seconds(it.getSeconds(), it.getNano()),
                    it -> Duration.ofSeconds(it.seconds, it.nanos)),
            Converter.of(LocalDate.class, Day.class,
                    it -> new Day(it.getYear(), it.getMonthValue(), it.getDayOfMonth()),
                    it -> LocalDate.of(it.year, it.month, it.day)),
            Converter.of(LocalTime.class, Clock.class,
                    it -> new Clock(it.getHour(), it.getMinute(), it.getSecond(), it.getNano()),
                    it -> LocalTime.of(it.hour, it.minute, it.second, it.nano)),
            Converter.of(LocalDateTime.class, Local.class, it -> new Local(it.toLocalDate(), it.toLocalTime()),
                    it -> it.date.atTime(it.time)),
            Converter.of(OffsetDateTime.class, Moment.class, it -> new Moment(it.toLocalDateTime(), it.getOffset()),
                    it -> it.dateTime.atOffset(it.offset)),
            Converter.of(OffsetTime.class, OffsetClock.class, it -> new OffsetClock(it.toLocalTime(), it.getOffset()),
                    it -> it.time.atOffset(it.offset)),
            Converter.of(ZoneOffset.class, Offset.class, it -> new Offset(it.getTotalSeconds()),
                    it -> ZoneOffset.ofTotalSeconds(it.totalSeconds)),
            Converter.of(Year.class, WholeYear.class, it -> new WholeYear(it.getValue()), it -> Year.of(it.year)),
            Converter.of(YearMonth.class, Month.class, it -> new Month(it.getYear(), it.getMonthValue()),
                    it -> YearMonth.of(it.year, it.month)),
            Converter.of(MonthDay.class, Annual.class, it -> new Annual(it.getMonthValue(), it.getDayOfMonth()),
                    it -> MonthDay.of(it.month, it.day)),
            Converter.of(Period.class, Span.class, it -> new Span(it.getYears(), it.getMonths(), it.getDays()),
                    it -> Period.of(it.years, it.months, it.days)),
            Converter.of(Currency.class, Code.class, it -> new Code(it.getCurrencyCode()),
                    it -> Currency.getInstance(it.currencyCode)),
            Converter.of(URI.class, Address.class, it -> new Address(it.toString()), it -> URI.create(kept(it.string))),
            Converter.of(Locale.class, Id.class, it -> new Id(it.toLanguageTag()),
                    it -> Locale.forLanguageTag(kept(it.id))).checked("use Locale.forLanguageTag"),
            Converter.of(ZoneId.class, Id.class, it -> new Id(it.getId()), it -> ZoneId.of(kept(it.id)))),
            JdkValues.HAS_SQL ? Sql.converters() : Stream.empty()).toList());

    private HollowFields() { }

    private record Value(long value) { }
    private record Bits(long mostSigBits, long leastSigBits) { }
    private record Seconds(long seconds, int nanos) { }
    private record Day(int year, int month, int day) { }
    private record Clock(int hour, int minute, int second, int nano) { }
    private record Local(LocalDate date, LocalTime time) { }
    private record Moment(LocalDateTime dateTime, ZoneOffset offset) { }
    private record OffsetClock(LocalTime time, ZoneOffset offset) { }
    private record Offset(int totalSeconds) { }
    private record WholeYear(int year) { }
    private record Month(int year, int month) { }
    private record Annual(int month, int day) { }
    private record Span(int years, int months, int days) { }
    private record Code(String currencyCode) { }
    private record Address(String string) { }
    private record Id(String id) { }
    private record Millis(Long millis) { }
    private record Nanos(int nanos, Long millis) { }

    /** Is loaded only if the module is there. */
    private static final class Sql {
        static Stream<Converter> converters() {
            return Stream.of(
                    Converter.of(Timestamp.class, Nanos.class, it -> new Nanos(it.getNanos(), it.getTime()), it ->
                            Timestamp.from(Instant.ofEpochSecond(Math.floorDiv(kept(it.millis), 1000), it.nanos))),
                    Converter.of(java.sql.Date.class, Millis.class, it -> new Millis(it.getTime()),
                            it -> new java.sql.Date(kept(it.millis))),
                    Converter.of(Time.class, Millis.class, it -> new Millis(it.getTime()),
                            it -> new Time(kept(it.millis))));
        }
    }

    private static <T> T kept(T value) {
        if (value == null) {
            throw new IllegalArgumentException("Hollow has not stored the value; publish it with the Java producer");
        }
        return value;
    }
}
