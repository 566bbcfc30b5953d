package hollowcast;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.nio.file.Files;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The corpus compares changes and backward searches with the command line. These are the cases that it lacks. */
class ChangesTest extends Fixture {
    private static String[] rows(int count, IntFunction<Object> valueOf) {
        return IntStream.range(0, count).mapToObj(id -> "{\"id\":%s,\"n\":%s}".formatted(id, valueOf.apply(id)))
                .toArray(String[]::new);
    }

    private static List<Long> ids(Changes<Struct> changes) {
        return changes.stream().map(change -> (Long) change.key().get(0)).sorted().toList();
    }

    @Test
    void aListenerKeepsACopyUpToDate() {
        var titles = new ConcurrentHashMap<Object, String>();
        movies().open(builder -> builder.onChange((old, next) -> next.changesSince(old, "Movie").forEach(change ->
                titles.compute(change.key().get(0),
                        (id, title) -> change.after() == null ? null : change.after().getString("title")))));
        assertEquals(Map.of(1L, "Solaris", 2L, "Stalker"), titles);
        dataset.publish("Movie", "id", SOLARIS.replace("Solaris", "Mirror"), STALKER.replace('2', '3'));
        assertEquals(Map.of(1L, "Mirror", 3L, "Stalker"), titles);
    }

    @Test
    void onlyRowsThatHaveDiedAreVisited() {
        Consumer consumer = dataset.publish("Row", "id", rows(5000, id -> 0)).open();
        State first = consumer.state();
        dataset.publish("Row", "id", rows(4999, id -> id % 2000 == 0 ? 1 : 0));
        State second = consumer.state();
        assertEquals(List.of(0L, 2000L, 4000L, 4999L), ids(second.changesSince(first, "Row")));
        assertEquals(4, new Difference(second, first, "Row").candidates().stream().count());
        assertEquals(0, new Difference(second, second, "Row").candidates().stream().count());

        dataset.publish("Row", "id", rows(4999, id -> id == 0 ? "0,\"more\":1" : id % 2000 == 0 ? 1 : 0));
        assertEquals(List.of(0L), ids(consumer.state().changesSince(second, "Row")));
        assertEquals(1, new Difference(second, consumer.state(), "Row").candidates().stream().count());
    }

    @Test
    void equalFingerprintsSaveReadingOtherFiles() throws Exception {
        Consumer consumer = dataset.publish("Row", "id", rows(100, id -> 0)).open();
        State first = consumer.state();
        dataset.publish("Row", "id", rows(100, id -> id % 2));
        assertEquals(50, ids(consumer.state().changesSince(first, "Row")).size());
        dataset.publish("Row", "id", rows(100, id -> 0));
        State withOtherFiles = open(false, builder -> builder).state();
        assertEquals(0, new Difference(first, withOtherFiles, "Row").candidates().stream().count());
        assertEquals(0, new Difference(first, consumer.state(), "Row").candidates().stream().count());
    }

    @Test
    void partsAndOtherDatasetsAreComparedByContent() throws Exception {
        Files.write(folder.resolve("rows.jsonl"), List.of(rows(100, id -> id == 7 ? 1 : 0)));
        run("publish", "rows.jsonl", "--type", "Row", "--key", "id", "--parts", "2");
        State whole = dataset.open().state();
        State half = dataset.open(builder -> builder.part(0, 2, "Row")).state();
        assertEquals(100 - half.table("Row").size(), half.changesSince(whole, "Row").removed().stream().count());
        assertEquals(ids(half.changesSince(whole, "Row")), ids(whole.changesSince(half, "Row").added()));
        try (TestDataset other = TestDataset.in(folder.resolve("other"))) {
            State withOtherSeed = other.publish("Row", "id", rows(100, id -> 0)).open().state();
            assertEquals(List.of(7L), ids(whole.changesSince(withOtherSeed, "Row")));
        }
    }

    @Test
    void aRenamedFieldChangesEachRecordAlthoughItsBytesStay() throws Exception {
        Consumer consumer = dataset.publish("Row", "id", rows(3, id -> id)).open();
        State old = consumer.state();
        Files.writeString(folder.resolve("rows.jsonl"), String.join("\n", rows(3, id -> id)).replace("\"n", "\"m"));
        run("publish", "rows.jsonl", "--type", "Row", "--key", "id", "--accept-break", "--allow-missing=n");
        consumer.refresh();
        assertEquals(List.of(0L, 1L, 2L), ids(consumer.state().changesSince(old, "Row").changed()));
    }

    @Test
    void aZeroThatBecomesNullIsAChangeAlthoughItsBytesStay() throws Exception {
        publishRows("n @1 :Int8;", Stream.of("{'id':1,'n':0}"));
        Consumer consumer = dataset.open();
        State old = consumer.state();
        publishRows("n @1 :Int8;", Stream.of("{'id':1}"));
        consumer.refresh();
        assertEquals(List.of(1L), ids(consumer.state().changesSince(old, "Row").changed()));
        assertEquals(List.of(1L), ids(old.changesSince(consumer.state(), "Row").changed()));
    }

    @Test
    void mistakesAreExplained() throws Exception {
        Files.writeString(folder.resolve("schema.capnp"), """
                @0xd1c0a5e5b1a2c3da;
                using H = import "/hollowcast.capnp";
                struct Row $H.key([]) { id @0 :Int8; n @1 :Int8; }
                """);
        Files.write(folder.resolve("rows.jsonl"), List.of(rows(1, id -> 0)));
        run("publish", "Row=rows.jsonl", "--schema", "schema.capnp");
        State state = dataset.open(builder -> builder.hashIndex("n", "Row", "n")).state();
        rejects("Row has no key", () -> state.changesSince(null, "Row"));
        rejects("neither state has the type Rows; version 1 has [Row]", () -> state.changesSince(state, "Rows"));
        rejects("is on Row, not on Movie", () -> state.index("n").as("Movie", Function.identity()));
        contains("sortedIndex", assertThrows(UnsupportedOperationException.class, state.index("n")::reversed));
    }

    @Test
    void equalKeysOfSeveralRunsAreReversedToo() {
        dataset.publish("Row", "id", rows(600, id -> id % 7 == 0 ? null : id % 2));
        Consumer consumer = dataset.open(builder -> builder.sortedIndex("n", "Row", "n"));
        dataset.publish("Row", "id", rows(610, id -> id % 7 == 0 ? null : id % 100 == 1 ? 2 : id % 2));
        dataset.publish("Row", "id", rows(612, id -> id % 7 == 0 ? null : id % 100 == 1 ? 2 : id % 2));
        Index index = consumer.state().index("n");
        List<Function<Index, Records>> searches = List.of(Index::startingWith, one -> one.find(1),
                one -> one.find((Object) null), one -> one.find(5), one -> one.range(null, null),
                one -> one.range(1, 2), one -> one.range(2, 1), one -> one.range(null, 1));
        for (Function<Index, Records> search : searches) {
            var expected = new ArrayList<>(search.apply(index.reversed().reversed()).stream().toList());
            Collections.reverse(expected);
            assertEquals(expected, search.apply(index.reversed()).stream().toList());
        }
        assertEquals(612, index.reversed().startingWith().stream().count());
        assertEquals(2, index.reversed().get().getInt("n"));
    }
}
