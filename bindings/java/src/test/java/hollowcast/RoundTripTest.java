package hollowcast;

import static java.nio.charset.StandardCharsets.UTF_16;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.io.File;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.URI;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.sql.Time;
import java.sql.Timestamp;
import java.time.DayOfWeek;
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
import java.time.ZonedDateTime;
import java.util.BitSet;
import java.util.Currency;
import java.util.Date;
import java.util.Deque;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.LinkedList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TimeZone;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** An object returns equal, is found by its own key and sorts by its value, or it is refused with the remedy. */
class RoundTripTest extends Fixture {
    private static final Converter PRICES = Converter.of(BigDecimal.class, BigDecimal.class,
            price -> price, price -> price.setScale(2));
    private static final Converter FIGURES = Converter.of(Figure.class, Integer.class,
            figure -> figure instanceof Circle circle ? circle.radius : -((Square) figure).side,
            size -> size > 0 ? new Circle(size) : new Square(-size));

    private final Random random = new Random(3);

    enum Size { SMALL, LARGE { } }

    sealed interface Figure { }

    record Circle(int radius) implements Figure { }

    record Square(int side) implements Figure { }

    record Range<T>(T low, T high) { }

    record Page<K, V>(List<Range<K>> ranges, Map<K, ? extends V> entries) { }

    record Code<T>(long value) { }

    record Sku(String text) { }

    record Tree(int height, List<Tree> children) { }

    @PrimaryKey({"country", "number"})
    record Maker(String country, int number, Size size) { }

    record Times(Instant at, OffsetDateTime offset, Date old, Timestamp stamp, LocalDate day, LocalTime time,
            LocalDateTime local, Duration span, Period period, Year year, YearMonth month, MonthDay annual,
            ZoneId zone, ZoneOffset shift, OffsetTime opens, TimeZone oldZone, DayOfWeek weekday) { }

    record Simple(byte tiny, short small, char letter, long large, float single, double twice, boolean flag,
            Integer boxed, String text, UUID uuid, BigInteger huge, BigDecimal price, Currency currency, Locale locale,
            URI link, Path path, File file, Charset charset, BitSet bits, ByteBuffer bytes, InetAddress address,
            OptionalInt count, OptionalDouble share, Optional<Currency> fallback) { }

    @PrimaryKey("id")
    record Sample(Code<Sample> id, Times times, Simple simple, Size size, Figure figure, Range<Integer> numbers,
            Range<LocalDate> days, Page<Year, Sku> page, Tree tree, Maker maker, List<Maker> makers,
            Map<Maker, Figure> figures, EnumSet<Size> sizes, EnumMap<Size, Optional<Long>> stock,
            SortedSet<String> tags, Deque<List<Short>> rows, SortedMap<Integer, Set<Locale>> locales) { }

    @PrimaryKey("id")
    record Unequal(int id, java.sql.Date day, Time time, ZonedDateTime zoned, int[][] grid, Range<byte[]>[] ranges,
            char[] letters) { }

    @PrimaryKey({"size", "currency", "month", "stamp", "old", "letter", "zone", "code", "sku", "figure"})
    record Keyed(Size size, Currency currency, YearMonth month, Timestamp stamp, Date old, char letter, ZoneId zone,
            Code<Keyed> code, Sku sku, Figure figure) {
        Object[] key() {
            return new Object[] {size, currency, month, stamp, old, letter, zone, code, sku, figure};
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void seededObjectsReturnEqualInTwoTimeZones(boolean likeHollow) {
        List<Sample> samples = IntStream.range(0, 100).mapToObj(this::sample).toList();
        Producer producer = builder().likeHollow(likeHollow).converter(PRICES).converter(FIGURES).build();
        dataset.converter(PRICES).converter(FIGURES);
        inTwoZones(() -> {
            assertEquals(1, producer.runCycle(cycle -> samples.forEach(cycle::add)));
            var table = dataset.open(builder -> builder.likeHollow(likeHollow)).state().table(Sample.class);
            samples.forEach(sample -> assertEquals(sample, table.get(sample.id)));
            assertEquals(Set.copyOf(samples), table.stream().collect(Collectors.toSet()));
        });
    }

    @Test
    void anAddressThatNeedsItsZoneIsRefused() throws UnknownHostException {
        @PrimaryKey("id")
        record Host(int id, List<InetAddress> addresses) { }

        var local = new Host(1, List.of(InetAddress.getByName("fe80::1%7")));
        rejects("Host.addresses: fe80:0:0:0:0:0:0:1%7 would lose its zone",
                () -> builder().build().runCycle(cycle -> cycle.add(local)));
        var host = new Host(1, List.of(InetAddress.getByName("fe80::1"), InetAddress.getByName("2001:db8::1%7")));
        builder().build().runCycle(cycle -> cycle.add(host));
        assertEquals(host, dataset.open().state().table(Host.class).get(1));
    }

    @Test
    @SuppressWarnings("unchecked")
    void arraysAndLocalTimesReturnWithTheirContent() {
        inTwoZones(() -> {
            var given = new Unequal(1, java.sql.Date.valueOf("2026-03-04"),
                    new Time(Time.valueOf("01:02:03").getTime() + 4),
                    Instant.EPOCH.atZone(ZoneId.systemDefault()), new int[][] {{1, 2}, {}},
                    (Range<byte[]>[]) new Range<?>[] {new Range<>(new byte[] {-1}, null)}, new char[] {'é'});
            State state = dataset.publish(List.of(given)).open().state();
            contains("\"day\":\"2026-03-04\",\"time\":\"01:02:03.004\"", Json.of(state.table("Unequal").get(1)));
            Unequal found = state.table(Unequal.class).get(1);
            assertArrayEquals(
                    new Object[] {given.day, given.time, Instant.EPOCH, given.grid, given.ranges[0].low, given.letters},
                    new Object[] {found.day, found.time, found.zoned.toInstant(), found.grid, found.ranges[0].low,
                        found.letters});
        });
    }

    @Test
    void aRecordIsFoundSortedAndDeletedByItsOwnValues() {
        List<Keyed> all = IntStream.of(9, 10, 100).mapToObj(number -> new Keyed(Size.LARGE, Currency.getInstance("EUR"),
                YearMonth.of(number, 1), Timestamp.from(Instant.ofEpochSecond(0, number * 100)), new Date(number), 'x',
                ZoneOffset.UTC, new Code<>(number), new Sku("T"), new Circle(number))).toList();
        Consumer consumer = dataset.converter(FIGURES).publish(all).open(builder -> {
            List.of("month", "stamp", "old", "code", "figure").forEach(on -> builder.sortedIndex(on, "Keyed", on));
            return builder.intervalIndex("months", "Keyed", "size", "stamp", "stamp");
        });
        State state = consumer.state();
        Keyed second = all.get(1);
        assertEquals(second, state.table(Keyed.class).get(second.key()));
        assertEquals(second, state.table(Keyed.class).get(second));
        assertEquals(second, state.intervalIndex("months", Keyed.class).get(Size.LARGE, second.stamp));
        Map.of("month", second.month, "stamp", second.stamp, "old", second.old, "code", second.code,
                "figure", second.figure).forEach((name, from) -> assertEquals(all.subList(1, 3),
                        state.index(name, Keyed.class).range(from, null).stream().toList(), name));
        Struct struct = state.table("Keyed").get(second.key());
        assertEquals(List.of(Size.LARGE, second.currency, second.figure), List.of(struct.get("size", Size.class),
                struct.get("currency", Currency.class), struct.get("figure", Figure.class)));

        builder().converter(FIGURES).build()
                .runIncrementalCycle(changes -> changes.deleteByKey(Keyed.class, second.key()));
        consumer.refresh();
        assertNull(consumer.state().table(Keyed.class).get(second.key()));
    }

    @Test
    void whatCannotReturnEqualIsRefused() {
        @PrimaryKey({ })
        record Odd(java.sql.Date day, YearMonth month, Duration span) { }
        record Growing<T>(T head, Growing<List<T>> tail) { }
        record Endless(Growing<String> all) { }

        Map.of("Odd.day", new Odd(new java.sql.Date(1), null, null),
                "Odd.month", new Odd(null, YearMonth.of(10_000, 1), null),
                "Odd.span", new Odd(null, null, Duration.ofDays(200_000)),
                "Sample.figure", sample(1), "Growing.", new Endless(null)).forEach((field, object) -> {
                    rejects(field, () -> dataset.publish(List.of(object)));
                    rejects("a converter", () -> dataset.publish(List.of(object)));
                });
    }

    @Test
    void aClassReadsAFileAndInventsNothing() {
        record Item(short id, BigDecimal unitPrice, LocalDate since, List<Size> sizes, Optional<String> note) { }
        record Renamed(double amount) { }
        record Required(double unitPrice) { }
        record Narrow(byte id) { }
        record Wrong(int since) { }

        State state = dataset.publish("Item", "id", """
                {"id": 1, "unit_price": 19.5, "since": "2026-03-04", "sizes": ["SMALL"]}
                {"id": 300, "sizes": ["HUGE"]}""").open(builder -> builder.require(Item.class)).state();
        assertEquals(new Item((short) 1, new BigDecimal("19.5"), LocalDate.of(2026, 3, 4), List.of(Size.SMALL),
                Optional.empty()), state.table(Item.class).get(1));
        assertEquals(List.of(Size.SMALL), state.table("Item").get(1).getList("sizes", Size.class));
        rejects("has no constant HUGE", () -> state.table(Item.class).get(300));
        rejects("Renamed.amount is not among", () -> state.table("Item", Renamed.class));
        rejects("Wrong.since is stored as Text", () -> state.table("Item", Wrong.class));
        rejects("Required.unitPrice: the value is null", () -> state.table("Item", Required.class).get(300));
        rejects("Narrow.id", () -> state.read(state.table("Item").get(300), Narrow.class));
    }

    @Test
    void theKeysOfAJsonObjectCanBeIntegers() {
        record Item(Map<Integer, String> names) { }

        dataset.columns("Item", "names=map").publish("Item", "id", "{\"id\": 1, \"names\": {\"-7\": \"tea\"}}");
        assertEquals(Map.of(-7, "tea"), dataset.open().state().table(Item.class).get(1).names);
    }

    private static void inTwoZones(Runnable test) {
        TimeZone before = TimeZone.getDefault();
        try {
            for (String zone : List.of("America/St_Johns", "Pacific/Auckland")) {
                TimeZone.setDefault(TimeZone.getTimeZone(zone));
                test.run();
            }
        } finally {
            TimeZone.setDefault(before);
        }
    }

    private Sample sample(int id) {
        int number = random.nextInt(9);
        var maker = new Maker(pick("", "de"), number, Size.values()[number % 2]);
        Year year = Year.of(random.nextInt(-9999, 9999));
        return new Sample(new Code<>(id), times(), simple(), any(Size.values()), any(new Circle(2), new Square(id)),
                any(new Range<>(id, any(7))), any(new Range<>(any(year.atDay(1).withYear(id + 1)), LocalDate.MAX)),
                any(new Page<>(List.of(new Range<>(year, null)), Map.of(year, new Sku(any("T"))))),
                any(new Tree(1, List.of(new Tree(id, any(List.of()))))), any(maker), any(List.of(maker, maker)),
                any(Map.of(maker, new Circle(1))), any(EnumSet.noneOf(Size.class), EnumSet.allOf(Size.class)),
                any(new EnumMap<>(Map.of(Size.LARGE, Optional.ofNullable(any(5L))))),
                any(new TreeSet<>(List.of("b", "名"))), any(new LinkedList<>(List.of(List.of(), List.of((short) id)))),
                any(new TreeMap<>(Map.of(10, Set.of(Locale.UK, Locale.ROOT), 9, Set.<Locale>of()))));
    }

    private Times times() {
        Instant at = Instant.ofEpochSecond(random.nextInt(), pick(0, random.nextInt(1_000_000_000)));
        OffsetDateTime utc = at.atOffset(ZoneOffset.UTC);
        ZoneOffset shift = ZoneOffset.ofTotalSeconds(random.nextInt(-60_000, 60_000));
        return new Times(any(at, Instant.MIN, Instant.MAX), any(utc, OffsetDateTime.MIN, OffsetDateTime.MAX),
                any(Date.from(at)), any(Timestamp.from(at)),
                any(utc.toLocalDate()), any(utc.toLocalTime(), LocalTime.MAX), any(utc.toLocalDateTime()),
                any(Duration.ofNanos(random.nextLong())), any(Period.of(1, -14, random.nextInt(99))),
                any(Year.from(utc)), any(YearMonth.from(utc)), any(MonthDay.from(utc)),
                any(shift, ZoneId.of("Asia/Tokyo")), any(shift), any(at.atOffset(shift).toOffsetTime()),
                any(TimeZone.getTimeZone("Europe/Oslo")), any(utc.getDayOfWeek()));
    }

    private Simple simple() {
        long bits = pick(Long.MIN_VALUE, 0L, random.nextLong(), random.nextLong());
        Currency currency = any(Currency.getInstance(pick("EUR", "JPY")));
        return new Simple((byte) bits, (short) bits, (char) bits, bits, Float.intBitsToFloat((int) bits),
                pick(Double.NaN, Double.longBitsToDouble(bits)), bits > 0, any(0, -1), any("", "\"名\n"),
                any(new UUID(bits, 1)), any(BigInteger.valueOf(bits).pow(3), BigInteger.TEN),
                any(BigDecimal.valueOf(bits, 2)), currency, any(Locale.ROOT, Locale.forLanguageTag("zh-Hant-TW")),
                any(URI.create("urn:isbn:" + bits)), any(Path.of("a", "b")), any(new File("c")), any(UTF_16),
                any(BitSet.valueOf(new long[] {bits})), any(ByteBuffer.allocate(9).putLong(1, bits).position(1)),
                any(InetAddress.getLoopbackAddress()), pick(OptionalInt.empty(), OptionalInt.of(0)),
                pick(OptionalDouble.empty(), OptionalDouble.of(0.1)), Optional.ofNullable(currency));
    }

    /** Returns one of the values, or null. */
    @SafeVarargs
    private <T> T any(T... values) {
        return random.nextInt(5) == 0 ? null : values[random.nextInt(values.length)];
    }

    @SafeVarargs
    private <T> T pick(T... values) {
        return values[random.nextInt(values.length)];
    }
}
