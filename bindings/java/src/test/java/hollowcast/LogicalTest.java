package hollowcast;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.math.BigDecimal;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class LogicalTest extends Fixture {
    @Test
    void valuesAndKeysHaveTheClassesOfJava() throws Exception {
        Files.writeString(folder.resolve("schema.capnp"), """
                @0xd1c0a5e5b1a2c3d7;
                using H = import "/hollowcast.capnp";
                struct Entry { key @0 :Text; value @1 :Int64; }
                struct Sale $H.key(["id", "at", "local", "day", "time", "total", "took"]) {
                  id @0 :Text $H.logical("uuid");
                  at @1 :Text $H.logical("timestamp(us,utc)");
                  local @2 :Text $H.logical("timestamp(s)");
                  day @3 :Text $H.logical("date");
                  time @4 :Text $H.logical("time(ms)");
                  total @5 :Text $H.logical("decimal(30,2)");
                  took @6 :Int64 $H.logical("duration(ms)");
                  price @7 :Float64 $H.logical("decimal(9,2)");
                  counts @8 :List(Entry) $H.logical("map");
                  ends @9 :List(Text) $H.logical("date");
                  odd @10 :Text $H.logical("decimal");
                }
                """);
        Files.writeString(folder.resolve("sales.jsonl"), """
                {"id": "0F8FAD5B-D9CB-469F-A165-70867728950E", "at": "2026-03-04 06:06:07.5+01:00", \
                "local": "2026-03-04T05:06:00", "day": "2026-03-04", "time": "05:00:00", "total": "100", \
                "took": 1500, "price": 19.9, "counts": {"a": 1}, "ends": ["infinity"], "odd": "NaN"}
                """);
        run("publish", "Sale=sales.jsonl", "--schema", "schema.capnp");
        State state = dataset.open(builder -> builder.sortedIndex("by_day", "Sale", "day", "price")
                .require("Sale", Map.of("at", "timestamp(us,utc)", "day", "Text"))).state();

        Instant at = Instant.parse("2026-03-04T05:06:07.500Z");
        LocalDate day = LocalDate.of(2026, 3, 4);
        Object[] key = {UUID.fromString("0f8fad5b-d9cb-469f-a165-70867728950e"), at, LocalDateTime.of(2026, 3, 4, 5, 6),
            day, LocalTime.of(5, 0), new BigDecimal("100.00"), Duration.ofMillis(1500)};
        Struct sale = state.table("Sale").get(key);
        List<Object> values = List.copyOf(sale.toMap().values());
        assertEquals(List.of(key), values.subList(0, 7));
        assertEquals(List.of(new BigDecimal("19.90"), Map.of("a", 1L), List.of(LocalDate.MAX), Double.NaN),
                values.subList(7, 11));
        assertEquals("2026-03-04", sale.getString("day"));
        assertThrows(ArithmeticException.class, () -> sale.get("odd", BigDecimal.class));
        rejects("Sale.day is date, which cannot be read as Instant", () -> sale.get("day", Instant.class));

        key[1] = at.atOffset(ZoneOffset.ofHours(9));
        key[5] = new BigDecimal("1E+2");
        assertNotNull(state.table("Sale").get(key));
        key[5] = new BigDecimal("100.001");
        assertNull(state.table("Sale").get(key));
        key[2] = at;
        rejects("pass a value of the class LocalDateTime", () -> state.table("Sale").get(key));

        assertNotNull(state.index("by_day").get(day, new BigDecimal("19.90")));
        assertEquals(1, state.index("by_day").startingWith("2026-03").stream().count());
        assertEquals(1, state.index("by_day").range(LocalDate.MIN, LocalDate.MAX).stream().count());
        rejects("up to six digits", () -> state.index("by_day").range(LocalDate.of(-1_000_000, 1, 1), day));
    }
}
