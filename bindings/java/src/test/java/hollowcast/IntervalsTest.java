package hollowcast;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class IntervalsTest extends Fixture {
    record Block(InetAddress first, InetAddress last, String name) { }

    private static InetAddress address(String literal) throws UnknownHostException {
        return InetAddress.getByName(literal);
    }

    private State blocks() throws UnknownHostException {
        return dataset.publish(Block.class, "first", List.of(
                        new Block(address("10.0.0.0"), address("10.255.255.255"), "Wide"),
                        new Block(address("10.1.0.0"), address("10.1.255.255"), "Narrow"),
                        new Block(address("2001:db8::"), null, "Open")))
                .open(builder -> builder.require("Block", Map.of("last", "ip"))
                        .intervalIndex("ends", "Block", "first", "last")).state();
    }

    @Test
    void addressesKeepTheirClass() throws Exception {
        Struct open = blocks().table("Block").get(address("2001:DB8:0::"));
        assertEquals(address("2001:db8::"), open.toMap().get("first"));
        assertEquals(address("2001:db8::"), Decoder.of(InetAddress.class).read(open, Field.of("first")));
        assertEquals("2001:db8::", open.getString("first"));
        assertNull(open.get("last", InetAddress.class));
        assertEquals("\"2001:db8::\"", Json.of(open.toMap().get("first")));
    }

    @Test
    void intervalsTakeEachFormOfAnAddress() throws Exception {
        State state = blocks();
        TypedIntervalIndex<String> names = state.intervalIndex("ends").as("Block", found -> found.getString("name"));
        byte[] mapped = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, -1, -1, 10, 1, 0, 1};
        for (Object value : List.of(address("10.1.0.1"), Inet6Address.getByAddress(null, mapped, 0), 0x0A010001,
                new BigInteger(mapped), " 10.1.0.1/32\n", "167837697", "[::FFFF:a01:1]", "0::ffff:10.1.0.1/128")) {
            assertEquals("Narrow", names.get(value));
            assertEquals(List.of("Narrow", "Wide"), names.find(value).stream().toList());
        }
        assertEquals("Open", names.get(BigInteger.ONE.shiftLeft(128).subtract(BigInteger.ONE)));
        assertNull(names.get("::10.1.0.1"));
        for (Object value : List.of("", "localhost", "10.1", "10.1.0.01", "10.1.0.256", "10.1.0.1:80", "10.1.0.0/16",
                "10.1.0.1/33", "[10.1.0.1]", "::1%lo", "1::2::3", ":::", "1:2:3:4:5:6:7", "1:2:3:4::5:6:7:8", "12345::",
                "01", -1, 1.5, BigInteger.ONE.shiftLeft(128))) {
            rejects("Block.first is searched by ip", () -> names.get(value));
        }
        rejects("for intervalIndex [ends]", () -> state.index("ends"));
        rejects("declared are [ends]", () -> state.intervalIndex("other"));
        rejects("not on Other", () -> state.intervalIndex("ends").as("Other", found -> found));
    }

    @Test
    void addressesAreSpelledAsTheyAreStored() throws Exception {
        for (String text : List.of("0.0.0.0", "255.0.0.1", "::", "::1", "1::", "::102:304", "1:0:2:3:4:5:6:7",
                "1::2:0:0:3:4", "1:0:0:2::3", "10::a0:0", "ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff")) {
            assertEquals(text, Addresses.spell(address(text)));
            assertEquals(address(text), Addresses.read(text));
        }
        assertEquals("localhost", Addresses.read("localhost"));
    }

    private static String shift(String name, String day, String from, String to) {
        return "{'name':'%s','day':'%s','from':'%s','to':'%s','a':'%2$sT%3$sZ','b':'%2$sT%4$sZ'}"
                .formatted(name, day, from, to).replace('\'', '"');
    }

    /** Texts were compared letter by letter, so 13:00+02:00 was found after noon in UTC. */
    @Test
    void indexesReadTimesInOtherSpellings() {
        State state = dataset
                .columns("Shift", "day=date", "from=time(ms)", "to=time(ms)", "a=timestamp(ms,utc)",
                        "b=timestamp(ms,utc)")
                .publish("Shift", "name", shift("early", "2026-03-07", "00:00:00", "11:59:59.5"),
                        shift("late", "2026-03-07", "12:00:00", "18:00:00"),
                        shift("night", "2026-03-08", "20:00:00", "23:00:00"))
                .open(builder -> builder.intervalIndex("at", "Shift", "a", "b").sortedIndex("a", "Shift", "a")
                        .intervalIndex("clock", "Shift", "from", "to").intervalIndex("day", "Shift", "day", "day"))
                .state();
        for (String[] each : new String[][] {
            {"at", "2026-03-07T13:00:00+02:00", "early"}, {"at", "2026-03-06T23:00:00-13:00", "late"},
            {"at", "2026-03-07T12:00:00", "late"}, {"at", "2026-03-07T18:00:00.000Z", "late"},
            {"at", "2026-03-07T11:59:59.5000Z", "early"}, {"at", "2026-03-07T11:59:59.5001Z", null},
            {"at", "infinity", null}, {"clock", "09:30:00.250", "early"}, {"clock", "24:00:00", null},
            {"day", "2026-03-08", "night"}, {"at", "2026-03-07 13:00:00Z", "late"}, {"at", "2026-03-07", "early"},
            {"day", "2026-03-08T00:00:00Z", "night"}, {"clock", "9:30", "early"}, {"clock", "18:00:00.000", "late"},
        }) {
            Struct found = state.intervalIndex(each[0]).get(each[1]);
            assertEquals(each[2], found == null ? null : found.getString("name"), each[1]);
        }
        Map.of("", "at", "1772884800", "at", "2026-03", "at", "2026-3-8", "day", "08.03.2026", "day", "9.30", "clock")
                .forEach((text, index) -> rejects("cannot be searched", () -> state.intervalIndex(index).get(text)));
        assertEquals(1, state.index("a").range(null, "2026-03-07T13:00:00+02:00").stream().count());
        Map.of("2026-03", 3L, "2026-03-07", 2L, "2026-03-07T12:00", 1L, "2026-03-07T17:00:00+17:00", 1L)
                .forEach((text, count) -> assertEquals(count, state.index("a").startingWith(text).stream().count()));
    }

    @Test
    void nanIsInNoInterval() {
        IntervalIndex bands = dataset.columns("Band", "low=Float64", "high=Float64")
                .publish("Band", "id", "{\"id\": 1, \"low\": 1.5, \"high\": null}")
                .open(builder -> builder.intervalIndex("bands", "Band", "low", "high")).state().intervalIndex("bands");
        assertEquals(1, bands.find(Double.POSITIVE_INFINITY).stream().count());
        assertEquals(0, bands.find(Float.NaN).stream().count());
        assertNull(bands.get(Double.NaN));
    }

    @Test
    void bandsFollowEqualFields() {
        TypedIntervalIndex<String> bands = dataset
                .publish("Band", "id", "{\"id\": \"M\", \"zone\": \"EU\", \"low\": 2, \"high\": 10}")
                .open(builder -> builder.intervalIndex("bands", "Band", "zone", "low", "high:exclusive")).state()
                .intervalIndex("bands").as("Band", band -> band.getString("id"));
        assertEquals("M", bands.get("EU", new BigDecimal("9.99999999999999999999")));
        assertEquals(0, bands.find("EU", 10).stream().count());
        assertNull(bands.get("EU", Double.NaN));
        rejects("needs values for [Band.zone]", () -> bands.get(3));
    }

    @Test
    void ignoreCaseNeedsAnIndex() {
        rejects("no index by;", () -> Consumer.builder(dataset.url()).hashIndex("by name", "A", "b").ignoreCase("by"));
    }
}
