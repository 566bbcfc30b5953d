import com.example.shop.FilmTables;
import com.example.shop.Tables;
import com.example.shop.Tables.Item;
import com.example.shop.Tables.ItemTable;
import com.example.shop.Tables.Kind;
import com.fasterxml.jackson.databind.ObjectMapper;
import hollowcast.Change;
import hollowcast.Consumer;
import hollowcast.ForeignKeyException;
import hollowcast.HollowcastException;
import hollowcast.Json;
import hollowcast.State;
import java.io.IOException;
import java.math.BigDecimal;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;

/** Reads the datasets of run.sh with generated code. The expected values are its input. */
public final class Accessors {
    private static final Duration LIMIT = Duration.ofMinutes(1);
    private static final Instant MOMENT = Instant.parse("2026-03-04T05:06:07.500Z");
    private static final UUID ID = UUID.fromString("123e4567-e89b-12d3-a456-426614174000");

    private Accessors() { }

    /** Throws for the first wrong answer. */
    public static void main(String[] arguments) throws IOException {
        try (Consumer consumer = shop(2)) {
            State state = consumer.state();
            values(ItemTable.of(state).get(1));
            nullsAndDefaults(state, ItemTable.of(state).get(2));
            collectionsAndReferences(state, ItemTable.of(state).get(1));
            keys(state);
            json(state);
            changesAndIndexes(consumer);
            otherVersions(consumer);
        }
        maps();
        addresses();
        equal(Set.of(titleInPart(0), titleInPart(1)), Set.of("K\u00f6ln", "in the other part"));
        refused("Item.blob", () -> shop(7).close());
        try (Consumer consumer = Consumer.builder("wild").accept(tables.Tables.SCHEMA_CHECK).start(LIMIT)) {
            var w = tables.Tables.WildTable.of(consumer.state()).get("x");
            equal(List.of(w.n2024(), w.empty(), w.aB(), w.a().b(), w.proto(), w.class_(), w.hashCode_(), w.struct_(),
                    w.poolOr(), w.xU000aBCDU2028Evil()), List.of(3L, 6L, 8L, 9L, 10L, 11L, 15L, 16L, 20L, 23L));
        }
    }

    private static void addresses() throws IOException {
        try (Consumer consumer = Consumer.builder("films").accept(FilmTables.SCHEMA_CHECK)
                .intervalIndex("net", "Host", "net").start(LIMIT)) {
            InetAddress address = InetAddress.getByName("2001:db8::1");
            FilmTables.Host host = FilmTables.HostTable.of(consumer.state()).get(address);
            equal(host.net(), "2001:db8::/32");
            equal(host.peers().contains(InetAddress.getByName("10.0.0.9")), true);
            equal(FilmTables.HostTable.intervalIndex(consumer.state(), "net").get("2001:db8:5::").ip(), address);
            equal(Json.of(List.of(host.ip(), host.peers())), "[\"2001:db8::1\",[\"10.0.0.10\",\"10.0.0.9\"]]");
        }
    }

    private static Consumer shop(long version) {
        return Consumer.builder("shop").accept(Tables.SCHEMA_CHECK).pinned(version).onFailure(failure -> { })
                .sortedIndex("tiny", "Item", "tiny").start(LIMIT);
    }

    private static String titleInPart(int index) {
        try (Consumer consumer = Consumer.builder("shop").accept(Tables.SCHEMA_CHECK).pinned(2).part(index, 2, "Item")
                .start(LIMIT)) {
            return ItemTable.of(consumer.state()).get(1).title();
        } catch (ForeignKeyException foreign) {
            equal(foreign.part(), 1 - index);
            return "in the other part";
        }
    }

    private static void values(Item item) {
        equal(item.title(), "K\u00f6ln");
        equal(List.of(item.tiny(), item.ratio(), item.flag()), List.of((byte) -128, 0.5f, true));
        equal(Long.toUnsignedString(item.huge()), "18446744073709551615");
        equal(item.blob(), new byte[] {0, -1});
        equal(item.kind(), Kind.SHORT_FILM);
        equal(List.of(item.year(), item.yearOr(0), item.sizeWidth(), item.sizeDepth()),
                List.of(1972, 1972, 65535, (short) 255));
        equal(Arrays.asList(item.hasShapeDot(), item.shapeLine(), item.shapeBoxSide()),
                Arrays.asList(false, null, 4_000_000_000L));
        equal(item.node().next().name(), "b");

        equal(item.at(), MOMENT);
        equal(item.local(), LocalDateTime.of(2026, 3, 4, 5, 6, 7));
        equal(item.opens(), LocalTime.of(9, 30, 0, 250_000_000));
        equal(item.took(), Duration.ofMillis(1500));
        equal(item.price(), new BigDecimal("19.90"));
        equal(item.total(), new BigDecimal("12345678901234567890.5000"));
        equal(item.uuid(), ID);
        equal(item.extra(), "{\"a\":[1]}");
        equal(item.packed(), new byte[] {1, 2, 3});
        equal(List.of(item.plain(), item.struct().toMap().get("plain")), List.of("no base64", "no base64"));
        equal(List.of(item.narrow(), item.single()), List.of((short) -300, 0.1f));
    }

    private static void nullsAndDefaults(State state, Item item) {
        equal(List.of(item.tiny(), item.motto(), item.hasShapeDot(), item.yearOr(7)),
                List.of((byte) -5, "none", true, 7));
        equal(new Object[] {item.year(), item.title(), item.node(), item.at(), item.followState(state)}, new Object[5]);
        equal(List.of(item.grid(), item.numbers(), item.stock()), List.of(List.of(), Set.of(), Map.of()));
    }

    private static void collectionsAndReferences(State state, Item item) {
        equal(item.grid(), List.of(List.of((short) 1, (short) -2), List.of()));
        equal(item.kinds(), Set.of(Kind.FILM, Kind.CLASS));
        equal(item.numbers(), Set.of(-3, 0, 7));
        equal(item.days(),
                Set.of(LocalDate.of(-44, 3, 15), LocalDate.of(2026, 3, 4), LocalDate.of(12000, 2, 29), LocalDate.MAX));
        equal(item.nodes().get("m").next().name(), "n");
        equal(item.stock(), Map.of("bonn", 1L, "k\u00f6ln", 2L, "ulm", 3L));
        equal(item.followState(state).code(), "NRW");
        equal(item.followSales(state).get(0).amount(), 129);
    }

    private static void keys(State state) {
        equal(Tables.SaleTable.of(state).get("Bonn", 63).amount(), 129);
        equal(Tables.SaleTable.of(state).get("Bonn", 63 + 65536), null);
        equal(Tables.TablesTable.of(state).iterator().next().word(), "hello");
        equal(Tables.StringTable.of(state).get(Kind.CLASS, true, ID, MOMENT, new BigDecimal("19.9"),
                LocalTime.of(9, 30), Duration.ofMinutes(1), new BigDecimal(-12), new byte[] {1, 2, 3}, -1,
                new byte[] {0, -1}).type(), Kind.CLASS);
    }

    private static void json(State state) throws IOException {
        var mapper = new ObjectMapper();
        List<String> exported = Files.readAllLines(Path.of("exported"));
        var items = ItemTable.of(state);
        equal(Set.of(Json.of(items.get(1)), Json.of(items.get(2))), Set.copyOf(exported));
        equal(mapper.readTree(mapper.writeValueAsString(items)), mapper.readTree(exported.toString()));
        equal(mapper.convertValue(items.get(1), Map.class).get("extra"), Map.of("a", List.of(1L)));
        equal(mapper.writeValueAsString(Map.of("nodes", items.get(1).nodes().values())),
                "{\"nodes\":[{\"name\":\"m\",\"next\":{\"name\":\"n\",\"next\":null}},{\"name\":\"z\",\"next\":null}]}");
        equal(Json.of(List.of(items.get(1).kind(), items.get(1).grid())), "[\"shortFilm\",[[1,-2],[]]]");
        equal(Tables.StateTable.of(state).get("NRW").toString(), "State{code=NRW}");
    }

    private static void changesAndIndexes(Consumer consumer) {
        State next = consumer.state();
        consumer.pin(1);
        State old = consumer.state();
        consumer.pin(2);
        equal(ItemTable.of(old).get(2), ItemTable.of(next).get(2));
        equal(ItemTable.changes(old, next).stream().toList(),
                List.of(new Change<>(List.of(1L), ItemTable.of(old).get(1), ItemTable.of(next).get(1))));
        equal(ItemTable.changes(null, next).added().stream().mapToLong(change -> change.after().id()).sum(), 3L);

        var byTiny = ItemTable.index(next, "tiny");
        equal(byTiny.get(-128).title(), "K\u00f6ln");
        equal(byTiny.get(0), null);
        equal(byTiny.range(null, 0).stream().map(Item::id).toList(), List.of(1L, 2L));
        equal(byTiny.reversed().startingWith().stream().map(Item::id).toList(), List.of(2L, 1L));
        equal(byTiny.reversed().find(-5).iterator().next().id(), 2L);
    }

    /** The code for a second dataset is in the same package. */
    private static void maps() {
        try (Consumer consumer = Consumer.builder("films").accept(FilmTables.SCHEMA_CHECK).start(LIMIT)) {
            FilmTables.Item film = FilmTables.ItemTable.of(consumer.state()).get(1);
            equal(film.titles().get("de").value(), "Eins");
            equal(film.titlesAsMap(), Map.of("de", "Eins", "en", "One"));
            equal(film.byYearAsMap(), Map.of(1972, Map.of("fr", "Un"), -1, Map.of()));
            equal(film.postersAsMap().get(film.posters().get(0).key()), new byte[] {0, -1});
            equal(film.postersAsMap(), film.postersAsMap());
            equal(FilmTables.ItemTable.of(consumer.state()).get(2).titlesAsMap(), Map.of());
        }
    }

    private static void otherVersions(Consumer consumer) throws IOException {
        equal(ItemTable.of(consumer.state()).get(1).later(), "soon");
        consumer.pin(1);
        equal(ItemTable.of(consumer.state()).get(1).later(), null);
        consumer.pin(4);
        Item item = ItemTable.of(consumer.state()).get(1);
        equal(List.of(item.kind(), item.later(), item.notes()),
                List.of(Kind.UNRECOGNIZED, "soon", List.of(List.of("2026-01-02"))));
        for (String line : Files.readAllLines(Path.of("refusals"))) {
            refused(line.split(" ")[1], () -> consumer.pin(Long.parseLong(line.split(" ")[0])));
            equal(consumer.state().version(), 4L);
        }
    }

    private static void refused(String name, Runnable move) {
        try {
            move.run();
        } catch (HollowcastException refusal) {
            if (refusal.getMessage().contains(name)) {
                return;
            }
            throw refusal;
        }
        throw new AssertionError("a version is not refused for " + name);
    }

    private static void equal(Object found, Object expected) {
        if (!Objects.deepEquals(found, expected)) {
            throw new AssertionError("found " + found + ", expected " + expected);
        }
    }
}
