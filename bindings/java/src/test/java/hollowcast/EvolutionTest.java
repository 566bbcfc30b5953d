package hollowcast;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import jakarta.persistence.EmbeddedId;
import jakarta.persistence.Id;
import jakarta.persistence.Transient;
import java.math.BigDecimal;
import java.sql.Timestamp;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.TimeZone;
import java.util.logging.Logger;
import org.junit.jupiter.api.Test;

/** Annotations, renames and subclasses never lose or invent a value in silence. */
class EvolutionTest extends Fixture {
    static class Brand {
        long number = 5;
        String cache = "x";

        @Id
        long getNumber() {
            return number;
        }

        @Transient
        String getCache() {
            return cache;
        }
    }

    record Article(@Id int id, Brand brand, @Transient int views) { }

    record Seat(String row, int number) { }

    record Ticket(@EmbeddedId Seat seat, String guest) { }

    @PrimaryKey("id")
    static class Product {
        int id;
    }

    static final class Lamp extends Product {
        int watts = 40;
    }

    @Test
    void jpaCountsForNewTypes() throws Exception {
        var ticket = new Ticket(new Seat("A", 2), "guest");
        List<Object> objects = List.of(new Article(1, new Brand(), 9), ticket);
        State state = dataset.publish(objects).publish(objects).open().state();
        assertEquals(1, state.version());
        assertEquals("{\"id\":1,\"brand\":5}\n", run("export", "--type=Article"));
        assertEquals("{\"number\":5}\n", run("export", "--type=Brand"));
        assertEquals("x", state.table(Article.class).get(1).brand.cache);
        assertEquals(ticket, state.table(Ticket.class).get(ticket.seat));
        builder().build().runIncrementalCycle(changes -> changes.deleteByKey(Ticket.class, ticket.seat));
        assertEquals(0, dataset.open().state().table(Ticket.class).size());
    }

    @Test
    void storedTypesStayInSpiteOfJpaAndARenamedNestedClass() {
        record Label(long number, String cache) { }
        @PrimaryKey("id")
        record Plain(int id, Label brand, int views) { }

        builder().typeName(Plain.class, "Article").build()
                .runCycle(cycle -> cycle.add(new Plain(1, new Label(5, "x"), 9)));
        Producer.Populator<Cycle> articles = cycle -> cycle.add(new Article(1, new Brand(), 9));
        ProducerBuilder producer = builder();
        rejects("Brand.cache has @Transient, but the dataset has the field", () -> producer.build().runCycle(articles));
        producer.includeField(Brand.class, "cache");
        rejects("includeField(Article.class, \"views\")", () -> producer.build().runCycle(articles));
        assertEquals(1, producer.includeField(Article.class, "views").build().runCycle(articles));
        assertEquals(List.of(), warnings);
    }

    @Test
    void aLostFieldOrTypeIsRefusedUntilItIsNamed() {
        @PrimaryKey("id")
        record Item(int id, double price, String title) { }
        @PrimaryKey("id")
        record Untitled(int id, double price) { }
        @PrimaryKey("id")
        record Renamed(int id, double amount) { }

        dataset.publish(List.of(new Item(1, 19.5, "Tea")));
        ProducerBuilder untitled = builder().typeName(Untitled.class, "Item");
        Producer.Populator<Cycle> shorter = cycle -> cycle.add(new Untitled(1, 19.5));
        contains("title", assertThrows(RefusedException.class, () -> untitled.build().runCycle(shorter)));
        assertEquals(2, untitled.allowMissing().build().runCycle(shorter));

        ProducerBuilder renamed = builder().typeName(Renamed.class, "Item").allowMissing().allowMissing("title");
        Producer.Populator<Cycle> records = cycle -> cycle.add(new Renamed(1, 19.5));
        var refusal = assertThrows(RefusedException.class, () -> renamed.build().runCycle(records));
        contains("price may have been renamed to amount", refusal);
        assertEquals("lost fields", refusal.findings().get(0).check());
        assertEquals(3, renamed.allowMissing("price").build().runCycle(records));

        contains("does not write Item",
                assertThrows(RefusedException.class, () -> builder().build().runCycle(records)));
        assertEquals(4, builder().arguments("--keep-type=Item").build().runCycle(records));
        assertEquals(List.of(), warnings);
    }

    @Test
    void requireWarnsOnceOfEachConstantThatAnEnumLacks() {
        enum Size { SMALL }
        @PrimaryKey("name")
        record StoredShop(String name, String size) { }
        record StoredBox(List<String> sizes, String unread) { }
        @PrimaryKey("id")
        record StoredItem(int id, String size, StoredBox box, Map<String, String> swaps, StoredShop shop) { }
        record Shop(String name, Size size) { }
        record Box(List<Size> sizes) { }
        record Item(int id, Size size, Box box, Map<Size, Size> swaps, Shop shop) { }

        Producer producer = builder().typeName(StoredItem.class, "Item").build();
        var known = new StoredItem(1, "SMALL", new StoredBox(List.of("SMALL"), "UNREAD"), Map.of(), null);
        var first = new StoredItem(2, "FIRST", null, null, null);
        producer.runCycle(cycle -> List.of(known, first).forEach(cycle::add));
        Logger logger = Logger.getLogger("hollowcast");
        logger.setFilter(entry -> warnings.add(entry.getMessage()));
        try {
            Consumer consumer = dataset.open(builder -> builder.require(Item.class));
            contains("version 1 has FIRST in " + Item.class.getName() + ".size", warnings);
            for (int id : List.of(3, 4)) {
                var added = new StoredItem(id, "FIRST", new StoredBox(List.of("SMALL", "LISTED"), null),
                        Map.of("KEY", "VALUE"), new StoredShop("Bonn", "REFERENCED"));
                producer.runCycle(cycle -> List.of(known, first, added).forEach(cycle::add));
                consumer.refresh();
            }
            assertEquals(3, consumer.state().version());
            assertEquals(Size.SMALL, consumer.state().table(Item.class).get(1).size());
        } finally {
            logger.setFilter(null);
        }
        warnings.removeIf(text -> !text.contains("has no such constant"));
        assertEquals(5, warnings.size(), warnings::toString);
        List.of("LISTED", "KEY", "VALUE", "REFERENCED").forEach(name -> contains("version 2 has " + name, warnings));
    }

    @Test
    void aNumberThatTheProducerNoLongerWritesIsNull() {
        record Box(int width, int depth) { }
        record Flat(int width) { }
        @PrimaryKey("id")
        record Full(int id, int stock, int size, int unread, Box box) { }
        @PrimaryKey("id")
        record Reduced(int id, Flat box) { }
        record Item(int id, Integer stock) { }
        record Needy(int stock) { }

        builder().typeName(Full.class, "Item").build()
                .runCycle(cycle -> cycle.add(new Full(1, 7, 5, 8, new Box(1, 2))));
        Consumer consumer = dataset.open(builder -> builder.require(Item.class));
        builder().typeName(Reduced.class, "Item").allowMissing().build()
                .runCycle(cycle -> cycle.add(new Reduced(1, new Flat(3))));
        consumer.refresh();
        Table items = consumer.state().table("Item");
        assertEquals(new Item(1, null), consumer.state().table(Item.class).get(1));
        rejects("Needy.stock: the value is null", () -> consumer.state().table("Item", Needy.class).get(1));
        contains("Item.size is null", assertThrows(NoSuchElementException.class, () -> items.get(1).getInt("size")));
        assertEquals(Map.of("id", 1L, "box", Map.of("width", 3L)), items.get(1).toMap());
        assertEquals(0, items.where("stock", 0).stream().count() + items.where("box.depth", 0).stream().count());
    }

    @Test
    void anExpectedFieldThatTheClassLacksIsLost() {
        record Piece(int grams) { }
        record Box(int width) { }
        @PrimaryKey("id")
        record Item(int id, List<Piece> parts, Box size) { }

        ProducerBuilder producer = builder();
        producer.like = Expectation.of("""
                table Item Item id
                struct Item
                field id Int32 required
                field price Int32 required
                field size.width Int32 required
                field parts List(Struct(Item.Parts)) optional
                struct Item.Parts
                field grams Int32 required
                field count Int32 required
                """);
        dataset.like(producer.like).publish("Item", "id", """
                {"id": 1, "price": 2, "size": {"width": 3}, "parts": [{"grams": 4, "count": 5}]}""");
        Producer.Populator<Cycle> records = cycle -> cycle.add(new Item(1, List.of(new Piece(4)), new Box(3)));
        var refusal = assertThrows(RefusedException.class, () -> producer.build().runCycle(records));
        List.of("price", "parts[].count").forEach(field -> contains(field, refusal));
        assertEquals(2, producer.allowMissing("price", "parts[].count").build().runCycle(records));
        assertEquals(List.of(), warnings);
    }

    @Test
    void anIntegerAndADurationDoNotMix() {
        @PrimaryKey("id")
        record Route(int id, long timeout) { }
        @PrimaryKey("id")
        record Timed(int id, Duration timeout) { }

        dataset.publish(List.of(new Route(1, 30)));
        Producer producer = builder().typeName(Timed.class, "Route").arguments("--widen").build();
        contains("`Route.timeout`: changed from Int64 to duration(ns)", assertThrows(HollowcastException.class,
                () -> producer.runCycle(cycle -> cycle.add(new Timed(1, Duration.ofSeconds(30))))));
    }

    @Test
    void whatWouldBeStoredOnlyInPartIsRefused() {
        record Name(String value) { }
        @PrimaryKey({ })
        record Offer(List<Product> products, BigDecimal price, Date at, Name name) { }

        Producer producer = builder().build();
        var whole = new Offer(List.of(new Product() { }), new BigDecimal("1.50"), new Timestamp(1), new Name(""));
        producer.runCycle(cycle -> cycle.add(whole));
        Map.of("Lamp would be a type of its own", new Lamp(),
                "as a Product without [watts]", new Offer(List.of(new Product(), new Lamp()), null, null, null),
                "Offer.at: a Date would keep only",
                new Offer(null, null, Timestamp.from(Instant.ofEpochSecond(0, 1)), null),
                "Offer.name: a Name whose value is null", new Offer(null, null, null, new Name(null)))
                .forEach((reason, object) -> rejects(reason, () -> producer.runCycle(cycle -> cycle.add(object))));
        assertEquals(2, builder().types(Lamp.class).build().runCycle(
                cycle -> List.of(whole, new Lamp()).forEach(cycle::add)));
        assertEquals(List.of(), warnings);
    }

    @Test
    void aDayInAFieldOfInstantsIsTheSameInEachTimeZone() throws Exception {
        @PrimaryKey("day")
        record Delivery(Date day) { }

        TimeZone before = TimeZone.getDefault();
        try {
            for (String zone : List.of("Pacific/Auckland", "America/St_Johns")) {
                TimeZone.setDefault(TimeZone.getTimeZone(zone));
                var day = java.sql.Date.valueOf("2026-03-04");
                assertEquals(1, builder().build().runCycle(cycle -> cycle.add(new Delivery(day))));
                assertEquals(Instant.parse("2026-03-04T00:00:00Z"),
                        dataset.open().state().table(Delivery.class).get(day).day.toInstant());
            }
        } finally {
            TimeZone.setDefault(before);
        }
    }
}
