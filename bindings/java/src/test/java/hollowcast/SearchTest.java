package hollowcast;

import static java.util.Comparator.comparing;
import static java.util.Comparator.naturalOrder;
import static java.util.Comparator.nullsFirst;
import static java.util.stream.Collectors.joining;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.math.BigDecimal;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Compares searches with a scan of the published objects. {@link ReferencesTest} has those along paths. */
class SearchTest extends Fixture {
    private static final int RECORDS = 3 * Query.MOST_SORTED;
    private static final List<String> TAGS = List.of("a", "ab", "b", "c", "");

    private final Random random = new Random(Long.getLong("seed", 1));
    private final Map<Integer, Row> rows = new TreeMap<>();

    record Row(int id, String code, int kind, Integer size, List<String> tags) { }

    record Note(int id, String text) { }

    private record Condition(String name, UnaryOperator<Search<Row>> term, Predicate<Row> test) { }

    @Test
    void searchesAgreeWithAScanAfterDeltasAndPins() throws Exception {
        IntStream.range(0, RECORDS).forEach(this::put);
        dataset.publish(Row.class, "id", rows.values());
        UnaryOperator<ConsumerBuilder> indexes = builder -> builder.hashIndex("code", "Row", "code")
                .hashIndex("kind", "Row", "kind").hashIndex("tag", "Row", "tags").sortedIndex("tags", "Row", "tags")
                .sortedIndex("size", "Row", "size", "id");
        List<Consumer> consumers = List.of(open(true, indexes), open(false, indexes));
        List<Row> first = List.copyOf(rows.values());
        for (int version = 1; version <= 4; version++) {
            consumers.forEach(consumer -> compare(consumer.state(), List.copyOf(rows.values())));
            random.ints(60, 0, RECORDS).forEach(rows::remove);
            random.ints(200, 0, RECORDS + 100).forEach(this::put);
            dataset.publish(Row.class, "id", rows.values());
        }
        consumers.get(0).pin(1);
        compare(consumers.get(0).state(), first);
    }

    private void put(int id) {
        List<String> tags = random.ints(random.nextInt(4), 0, TAGS.size()).mapToObj(TAGS::get).toList();
        Integer size = random.nextInt(10) == 0 ? null : random.nextInt(600) - 300;
        rows.put(id, new Row(id, "c" + random.nextInt(10 * RECORDS), random.nextInt(2), size, tags));
    }

    private void compare(State state, List<Row> all) {
        List<String> codes = random.ints(40, 0, all.size()).mapToObj(at -> all.get(at).code).toList();
        Row one = all.stream().filter(row -> row.size != null && row.size > 0).findAny().orElseThrow();
        List<Condition> conditions = List.of(
                new Condition("all", search -> search, row -> true),
                new Condition("kind", search -> search.equal("kind", 1), row -> row.kind == 1),
                new Condition("tag", search -> search.equal("tag", "a"), row -> row.tags.contains("a")),
                new Condition("sorted tag", search -> search.equal("tags", ""), row -> row.tags.contains("")),
                new Condition("no tag", search -> search.equal("tag", (Object[]) null), row -> row.tags.isEmpty()),
                new Condition("tags", search -> search.anyOf("tag", List.of("c", "b", "c", "z")),
                        row -> row.tags.contains("b") || row.tags.contains("c")),
                new Condition("no key", search -> search.anyOf("tag", List.of()), row -> false),
                new Condition("prefix", search -> search.startingWith("tags", "a"),
                        row -> row.tags.stream().anyMatch(tag -> tag.startsWith("a"))),
                new Condition("code", search -> search.equal("code", one.code), row -> row.code.equals(one.code)),
                new Condition("codes", search -> search.anyOf("code", codes), row -> codes.contains(row.code)),
                new Condition("range", search -> search.range("size", -256, 255),
                        row -> row.size != null && row.size >= -256 && row.size < 255),
                new Condition("open range", search -> search.range("size", null, 8),
                        row -> row.size != null && row.size < 8),
                new Condition("sizes", search -> search.anyOf("size",
                        Arrays.asList(255, List.of(one.size, one.id), null, one.size)),
                        row -> row.size == null || row.size == 255 || row.size.equals(one.size)));
        for (Condition left : conditions) {
            for (Condition right : conditions) {
                compare(left.name + " and " + right.name, right.term.apply(left.term.apply(state.search(Row.class))),
                        all.stream().filter(left.test.and(right.test)).toList());
            }
        }
        List<Row> byTag = state.search(Row.class).equal("kind", 0).range("tags", "ab", "c").orderBy("tags").stream()
                .toList();
        assertEquals(all.stream().filter(row -> row.kind == 0 && (row.tags.contains("ab") || row.tags.contains("b")))
                .sorted(comparing(row -> !row.tags.contains("ab"))).map(row -> row.tags.contains("ab")).toList(),
                byTag.stream().map(row -> row.tags.contains("ab")).toList());
    }

    private void compare(String name, Search<Row> search, List<Row> matches) {
        assertEquals(matches.size(), search.count(), name);
        assertEquals(matches, search.stream().sorted(comparing(Row::id)).toList(), name);
        Comparator<Row> bySize = comparing(Row::size, nullsFirst(naturalOrder()));
        var sorted = new ArrayList<>(matches.stream().sorted(bySize.thenComparing(Row::id)).toList());
        for (Search<Row> ordered : List.of(search.orderBy("size"), search.orderBy("size").reversed())) {
            assertEquals(sorted.stream().limit(30).toList(), ordered.stream().limit(30).toList(), name);
            if (!sorted.isEmpty()) {
                int at = random.nextInt(sorted.size());
                Search<Row> rest = ordered.after(sorted.get(at).size, sorted.get(at).id);
                assertEquals(sorted.subList(at + 1, sorted.size()), rest.stream().toList(), name);
                assertEquals(matches.size(), rest.count(), name);
            }
            Collections.reverse(sorted);
        }
    }

    /** A few matches are sorted by keys that the reader makes, and all records by those of the agent. */
    @Test
    void aFewMatchesHaveTheOrderOfTheIndex() throws Exception {
        Map<String, String> ascending = new TreeMap<>(Map.of(
                "UInt64", "0,255,256,9223372036854775808,18446744073709551615",
                "Float32", "'-Infinity',-0.1,0,0.1,'NaN'",
                "Bool", "false,false,true,true,true",
                "Size", "'small','small','medium','large','large'",
                "Text", "null,'','\\u0000','\uffff','\ud83d\ude00'",
                "Data", "null,'','AA==','AQ==','/w=='"));
        List<String> types = List.copyOf(ascending.keySet());
        var fields = new StringBuilder("enum Size { small @0; medium @1; large @2; } all @1 :Bool;");
        types.forEach(type -> fields.append(" f%s @%d :%1$s;".formatted(type, types.indexOf(type) + 2)));
        publishRows(fields.toString(), IntStream.of(3, 0, 4, 2, 1).mapToObj(id -> types.stream()
                .map(type -> ",'f" + type + "':" + ascending.get(type).split(",")[id])
                .collect(joining("", "{'all':true,'id':" + id, "}"))));
        State state = dataset.open(builder -> {
            types.forEach(type -> builder.sortedIndex(type, "Row", "f" + type, "id"));
            return builder.hashIndex("all", "Row", "all");
        }).state();
        for (String type : types) {
            assertEquals(List.of(0, 1, 2, 3, 4), ids(state.search("Row").equal("all", true).orderBy(type)), type);
        }
    }

    @Test
    void logicalTypesAndLetterCaseKeepTheirOrder() {
        record Event(int id, boolean all, Instant at, BigDecimal price, String name) { }
        List<Event> events = List.of(
                new Event(2, true, Instant.parse("2026-01-01T00:00:00Z"), new BigDecimal("-1e30"), "a"),
                new Event(1, true, Instant.parse("2026-01-01T00:00:00.5Z"), new BigDecimal("9"), "B"),
                new Event(0, true, Instant.MAX, new BigDecimal("10.5"), "c"));
        State state = dataset.publish(Event.class, "id", Stream.concat(events.stream(),
                Stream.of(new Event(3, false, Instant.MIN, null, null))).toList())
                .open(builder -> builder.sortedIndex("at", "Event", "at").sortedIndex("price", "Event", "price")
                        .sortedIndex("name", "Event", "name").ignoreCase("name").hashIndex("all", "Event", "all"))
                .state();
        for (String index : List.of("at", "price", "name")) {
            assertEquals(List.of(2, 1, 0), ids(state.search("Event").equal("all", true).orderBy(index)), index);
            assertEquals(List.of(3, 2, 1, 0),
                    ids(state.search("Event").anyOf("all", List.of(true, false)).orderBy(index)), index);
        }
    }

    @Test
    void aDurationIsAKeyABoundAndACursor() {
        record Trip(int id, Duration length) { }
        Duration hour = Duration.ofHours(1);
        List<Trip> trips = List.of(new Trip(3, Duration.ofMillis(-1)), new Trip(1, hour), new Trip(2, hour));
        State state = dataset.publish(Trip.class, "id", trips).open(builder -> builder
                .sortedIndex("sorted", "Trip", "length", "id").hashIndex("hashed", "Trip", "length")).state();
        Search<Struct> ordered = state.search("Trip").orderBy("sorted");
        assertEquals(List.of(1, 2), ids(ordered.equal("hashed", hour)));
        assertEquals(List.of(3), ids(ordered.range("sorted", null, Duration.ZERO)));
        assertEquals(List.of(2), ids(ordered.after(hour, 1)));
    }

    @Test
    void pagesEndAtTheLastValuesOfEachType() throws Exception {
        Map<String, String> ascending = new TreeMap<>(Map.of(
                "time(ns)", "null,'23:59:59.999999999','23:59:59.999999999','24:00:00','24:00:00'",
                "time(us)", "null,'00:00:00','23:59:59.999999','24:00:00','24:00:00'",
                "date", "'-infinity','-0044-03-15','9999-12-31','+12345-01-02','infinity'",
                "timestamp(ns,utc)", "null,'-infinity','-0001-01-01T00:00:00Z','2026-01-01T00:00:00.000000001Z',"
                        + "'infinity'",
                "decimal", "'-Infinity','0.10','Infinity','NaN','NaN'"));
        List<String> labels = List.copyOf(ascending.keySet());
        String fields = IntStream.range(0, labels.size())
                .mapToObj(at -> "f%d @%d :Text $H.logical(\"%s\");".formatted(at, at + 1, labels.get(at)))
                .collect(joining(" "));
        publishRows(fields, IntStream.range(0, 5).mapToObj(id -> labels.stream()
                .map(label -> ",'f" + labels.indexOf(label) + "':" + ascending.get(label).split(",")[id])
                .collect(joining("", "{'id':" + id, "}"))));
        State state = dataset.open(builder -> {
            labels.forEach(label -> builder.sortedIndex("f" + labels.indexOf(label), "Row",
                    "f" + labels.indexOf(label), "id"));
            return builder;
        }).state();
        for (String label : labels) {
            String field = "f" + labels.indexOf(label);
            Search<Struct> ordered = state.search("Row").orderBy(field);
            List<Integer> all = List.of(0, 1, 2, 3, 4);
            for (int id : all) {
                Object value = state.table("Row").get(id).get(field, Object.class);
                assertEquals(all.subList(id + 1, 5), ids(ordered.after(value, id)), label);
                assertEquals(id, ids(ordered.reversed().after(value, id)).size(), label);
            }
        }
        Search<Struct> times = state.search("Row").orderBy("f" + labels.indexOf("time(ns)"));
        rejects("pass the time as the text", () -> times.after(LocalTime.MAX, -1));
        assertEquals(List.of(3, 4), ids(times.after("24:00:00", -1)));
    }

    @Test
    void aCursorNeedsAKnownEnumerant() throws Exception {
        publishRows("enum Size { small @0; large @1; } size @1 :Size;", Stream.of("{'id':1,'size':'large'}"));
        Search<Struct> ordered = dataset.open(builder -> builder.sortedIndex("size", "Row", "size", "id")).state()
                .search("Row").orderBy("size");
        assertEquals(List.of(1), ids(ordered.after("small", 7)));
        rejects("Row.size has no enumerant huge", () -> ordered.after("huge", 1));
    }

    @Test
    void wordsAreSplitAndFolded() {
        State state = dataset.publish(Note.class, "id", List.of(new Note(1, "Chess engine, for CHESS"),
                new Note(2, "chess\u00a0board\u2014English"), new Note(3, "Échecs_2\u3001chessboard"),
                new Note(4, null), new Note(5, "--")))
                .open(builder -> builder.sortedIndex("sorted", "Note", "text:words")
                        .hashIndex("hashed", "Note", "text:words")).state();
        Map.of("chess", List.of(1, 2, 3), " CHESS\u2003eng!", List.of(1, 2), "eng chess", List.of(),
                "2/éCH", List.of(3), "e", List.of(1, 2), "", List.of(1, 2, 3, 4, 5), "\u3000-", List.of(1, 2, 3, 4, 5))
                .forEach((text, expected) -> {
                    Search<Struct> search = state.search("Note").words("sorted", text);
                    assertEquals(expected, ids(search).stream().sorted().toList(), text);
                    assertEquals(expected.size(), search.count(), text);
                });
        assertEquals(List.of(), ids(state.search("Note").words("hashed", "chess eng")));
        assertEquals(List.of(2), ids(state.search("Note").words("hashed", "english`Chess")));
        assertEquals(List.of(2), ids(state.search("Note").words("hashed", "¿english🍕«Chess»")));
        rejects("give no order", () -> state.search("Note").orderBy("sorted"));
    }

    @Test
    void mistakesAreExplained() {
        State state = dataset.publish(Note.class, "text", List.of(new Note(1, "a"))).publish("Movie", "id", SOLARIS)
                .open(builder -> builder.hashIndex("hashed", "Note", "text").sortedIndex("id", "Note", "id")
                        .sortedIndex("both", "Note", "id", "text").sortedIndex("folded", "Note", "text")
                        .ignoreCase("folded")).state();
        Search<Note> notes = state.search(Note.class);
        rejects("there is no index text", () -> notes.equal("text", "a"));
        rejects("is on Note, not on Movie", () -> state.search("Movie").equal("hashed", "a"));
        rejects("Note.id is Int32", () -> notes.anyOf("id", List.of("a")));
        rejects("declare it on \"FIELD:words\"", () -> notes.words("hashed", "a"));
        rejects("order by an index that also has [Note.text]", () -> notes.orderBy("id").after(1));
        rejects("letter case", () -> notes.orderBy("folded").after("a"));
        rejects("is on [Note.id, Note.text], but the values are [1]", () -> notes.orderBy("both").after(1));
        contains("sortedIndex", assertThrows(UnsupportedOperationException.class, () -> notes.orderBy("hashed")));
        contains("call orderBy first", assertThrows(IllegalStateException.class, notes::reversed));
        contains("call orderBy first", assertThrows(IllegalStateException.class, () -> notes.after(1)));
    }

    @Test
    void countingATableReadsNoRecord() {
        State state = dataset.publish(Note.class, "id", List.of(new Note(1, "a"), new Note(2, "b"))).open().state();
        var read = new AtomicInteger();
        assertEquals(2, state.table(Note.class).stream().peek(note -> read.incrementAndGet()).count());
        assertEquals(2, state.table("Note").stream().peek(note -> read.incrementAndGet()).count());
        assertEquals(0, read.get());
        assertTrue(state.table(Note.class).stream().toList().contains(new Note(2, "b")));
    }

    private static List<Integer> ids(Search<Struct> search) {
        return search.map(record -> record.getInt("id")).stream().toList();
    }
}
