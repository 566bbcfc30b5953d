package hollowcast;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class GraphTest extends Fixture {
    @PrimaryKey("id")
    static class Shelf {
        final int id;
        String name;
        Set<Book> books = new HashSet<>();

        Shelf(int id, String name) {
            this.id = id;
            this.name = name;
        }
    }

    @PrimaryKey("id")
    static final class Book {
        final int id;
        final Shelf shelf;

        Book(int id, Shelf shelf) {
            this.id = id;
            this.shelf = shelf;
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Book book && book.id == id && book.shelf.id == shelf.id;
        }

        @Override
        public int hashCode() {
            return 31 * id + shelf.id;
        }
    }

    @PrimaryKey("id")
    record Step(int id, List<Step> next) { }

    public interface LazyInitializer {
        Object getImplementation();
    }

    public interface HibernateProxy {
        LazyInitializer getHibernateLazyInitializer();
    }

    static final class LazyShelf extends Shelf implements HibernateProxy {
        LazyShelf() {
            super(0, null);
        }

        @Override
        public LazyInitializer getHibernateLazyInitializer() {
            return () -> new Shelf(7, "loaded");
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aParentIsWrittenAndReadOnceForAllItsChildren(boolean isIncremental) {
        var passes = new AtomicInteger();
        var shelf = new Shelf(1, "poems");
        List<Book> books = IntStream.range(0, 300).mapToObj(id -> new Book(id, shelf)).toList();
        shelf.books = new HashSet<>(books) {
            @Override
            public Iterator<Book> iterator() {
                passes.incrementAndGet();
                return super.iterator();
            }
        };
        if (isIncremental) {
            dataset.publish(List.of(new Shelf(1, "old")));
            builder().build().runIncrementalCycle(changes -> books.forEach(changes::add));
        } else {
            dataset.publish(books);
        }
        assertEquals(1, passes.get());
        List<Book> found = dataset.open().state().table(Book.class).stream().toList();
        assertEquals("poems", found.get(0).shelf.name);
        assertTrue(found.get(0).shelf.books.containsAll(books));
        found.forEach(book -> assertSame(found.get(0).shelf, book.shelf));
    }

    @Test
    void aLargeParentThatChangesIsWrittenAgain() {
        var shelf = new Shelf(1, "first");
        IntStream.range(0, 50).forEach(id -> shelf.books.add(new Book(id, shelf)));
        Producer.Populator<Cycle> renaming = cycle -> List.of("last", "other", "last").forEach(name -> {
            shelf.name = name;
            cycle.add(new Book(100 + name.length(), shelf));
        });
        dataset.publish(List.of(shelf));
        fails(HollowcastException.Kind.INVALID, () -> builder().build().runCycle(renaming));
        builder().build().runIncrementalCycle(renaming::populate);
        assertEquals("last", dataset.open().state().table(Shelf.class).get(1).name);
    }

    @Test
    void aLongChainNeedsNoStackButRecordsCannotFormACycle() {
        record Keys(List<Integer> next) { }

        var step = new Step(0, List.of());
        for (int id = 1; id <= 5000; id++) {
            step = new Step(id, List.of(step, step));
        }
        var loop = new Step(-1, new ArrayList<>());
        loop.next.add(loop);
        State state = dataset.publish(List.of(step, loop)).open().state();
        step = state.table(Step.class).get(5000);
        for (int id = 5000; id > 0; id--, step = step.next.get(1)) {
            assertEquals(id, step.id);
        }
        rejects("Step.next: the references lead back", () -> state.table(Step.class).get(-1));
        assertEquals(List.of(-1), state.table("Step", Keys.class).get(-1).next);

        builder().build().runIncrementalCycle(changes -> changes.deleteByKey(Step.class, 0));
        rejects("the Step 0, which does not exist", () -> dataset.open().state().table(Step.class).get(1));
    }

    @Test
    void neitherAStubNorAProxyClearsARecord() {
        dataset.publish(List.of(new Shelf(1, "kept")));
        builder().build().runIncrementalCycle(changes -> Stream.of(new Book(1, new Shelf(1, null)),
                new Book(2, new Shelf(2, null)), new Book(3, new LazyShelf())).forEach(changes::add));
        assertEquals(List.of("1 kept", "2 null", "7 loaded"), dataset.open().state().table(Book.class)
                .getMany(List.of(1, 2, 3)).stream().map(book -> book.shelf.id + " " + book.shelf.name).toList());
    }

    @Test
    void aReferenceThatMayBeAStubIsRefusedUntilItsObjectIsAdded() {
        @PrimaryKey("id")
        record Stock(int id, int count) { }
        @PrimaryKey("id")
        record Order(int id, Stock stock) { }

        dataset.publish(List.of(new Order(1, new Stock(7, 5))));
        var order = new Order(2, new Stock(7, 0));
        rejects("the referenced Stock {\"id\":7} has nothing but its key",
                () -> builder().build().runIncrementalCycle(changes -> changes.add(order)));
        assertEquals(2, builder().build().runIncrementalCycle(
                changes -> List.of(order, order.stock).forEach(changes::add)));
        assertEquals(0, dataset.open().state().table(Stock.class).get(7).count);
    }

    @Test
    void recordsBesideAStubAreReplacedWhole() {
        record Extent(Integer width, Map<Integer, String> names) { }
        @PrimaryKey("id")
        record Box(int id, String note, Extent extent, Map<String, Integer> counts) { }

        Producer producer = builder().build();
        for (Box box : List.of(new Box(1, "a", new Extent(1, Map.of(1, "a")), Map.of("a", 1)),
                new Box(1, null, new Extent(null, Map.of(2, "b")), Map.of("b", 2)), new Box(1, "", null, null))) {
            producer.runIncrementalCycle(
                    changes -> List.of(box, new Book(1, new Shelf(1, null))).forEach(changes::add));
            assertEquals(box, dataset.open().state().table(Box.class).get(1));
        }
    }
}
