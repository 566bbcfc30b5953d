package hollowcast;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.math.BigInteger;
import java.nio.file.Files;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class PartTest extends Fixture {
    private final Map<Long, Long> prices = new HashMap<>();

    @Test
    void eachKeyIsAnsweredByExactlyOnePart() throws Exception {
        LongStream.range(0, 300).forEach(id -> prices.put(id, id));
        publishPrices();
        List<Consumer> consumers = IntStream.range(0, 4)
                .mapToObj(index -> dataset.open(builder -> builder.part(index, 4, "ById", "ByName"))).toList();
        partsHaveThePrices(consumers);
        consumers.forEach(consumer -> answers(consumer.state().table("ById"), BigInteger.TWO.pow(63), null));

        for (long id = 0; id < 10; id++) {
            prices.remove(id);
            prices.putAll(Map.of(10 + id, -1L, 300 + id, -2L));
        }
        publishPrices();
        consumers.forEach(Consumer::refresh);
        partsHaveThePrices(consumers);
    }

    @Test
    void mistakes() {
        Table table = movies().open().state().table("Movie");
        assertEquals(List.of(0, 1), List.of(table.part(), table.partCount()));
        IntStream.of(0, 3, 128).forEach(count -> rejects("power of two", () -> table.partOf(count, 1)));
        rejects("cannot be searched", () -> table.partOf(4, "one"));
        fails(HollowcastException.Kind.INVALID, () -> dataset.open(builder -> builder.part(4, 4, "Movie")));
    }

    private void publishPrices() throws Exception {
        var rows = new StringBuilder("id,name,price\n");
        prices.forEach((id, price) -> rows.append(id + ",n" + id + "," + price + "\n"));
        Files.writeString(folder.resolve("prices.csv"), rows);
        run("publish", "ById=prices.csv", "ByName=prices.csv", "Whole=prices.csv", "--parts", "4",
                "--key", "ById=id", "--key", "ByName=name", "--key", "Whole=id");
    }

    private void partsHaveThePrices(List<Consumer> consumers) {
        Map.<String, LongFunction<Object>>of("ById", id -> id, "ByName", id -> "n" + id).forEach((type, keyOf) -> {
            var scanned = new HashMap<Long, Long>();
            for (int index = 0; index < consumers.size(); index++) {
                State state = consumers.get(index).state();
                Table table = state.table(type);
                assertEquals(List.of(index, 4), List.of(table.part(), table.partCount()));
                assertEquals(prices.size(), state.table("Whole").size());
                assertEquals(table.size(), table.stream().toList().size());
                // The agent has chosen these records, so partOf agrees with it.
                for (Struct record : table) {
                    assertEquals(index, table.partOf(4, keyOf.apply(record.getLong("id"))));
                    assertNull(scanned.put(record.getLong("id"), record.getLong("price")));
                }
                LongStream.range(0, 350).forEach(id -> answers(table, keyOf.apply(id), prices.get(id)));
            }
            assertEquals(prices, scanned);
        });
    }

    private static void answers(Table table, Object key, Long price) {
        int owner = table.partOf(table.partCount(), key);
        List<Supplier<Struct>> lookups = List.of(
                () -> table.get(key),
                () -> key instanceof Long id ? table.get(id.longValue()) : table.get(new Object[] {key}),
                () -> key instanceof String text ? table.get(text) : table.get(key),
                () -> table.getMany(List.of(key)).get(0),
                () -> key instanceof Long id ? table.getMany(id.longValue()).get(0) : table.get(key));
        for (Supplier<Struct> lookup : lookups) {
            if (owner == table.part()) {
                Struct found = lookup.get();
                assertEquals(price, found == null ? null : found.get("price", Long.class));
            } else {
                ForeignKeyException foreign = assertThrows(ForeignKeyException.class, lookup::get);
                assertEquals(owner, foreign.part());
                contains("belongs to partition " + owner + "/4 of " + table.name(), foreign);
            }
        }
    }
}
