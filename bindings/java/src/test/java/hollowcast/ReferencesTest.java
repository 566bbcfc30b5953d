package hollowcast;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Compares indexes along paths and deep changes with a model that follows references forwards. */
class ReferencesTest extends Fixture {
    private static final String SCHEMA = """
            @0xd1c0a5e5b1a2c3db;
            using H = import "/hollowcast.capnp";
            struct Maintainer $H.key(["id"]) { id @0 :Text; name @1 :Text; }
            struct Source $H.key(["id"]) {
                id @0 :Text; name @1 :Text; maintainer @2 :Text $H.references("Maintainer");
            }
            struct Package $H.key(["id"]) {
                id @0 :Text; name @1 :Text; source @2 :Text $H.references("Source");
                depends @3 :List(Text) $H.references("Package");
            }
            """;
    private static final Map<String, Integer> SIZES = Map.of("Maintainer", 40, "Source", 200, "Package", 600);
    private static final int NAMES = 12;

    private final Random random = new Random(Long.getLong("seed", 1));

    /** A record of any type. Its key begins with the name of the type, and {@code parent} may be null or dangle. */
    private record Node(String id, String name, String parent, List<String> depends) {
        String json() {
            var fields = new HashMap<String, Object>(Map.of("id", id, "name", name));
            if (parent != null) {
                fields.put(id.startsWith("Source") ? "maintainer" : "source", parent);
            }
            if (!depends.isEmpty()) {
                fields.put("depends", depends);
            }
            return Json.of(fields);
        }
    }

    private record Seen(State state, Map<String, Node> model) { }

    @Test
    @Timeout(600)
    void pathsAndChangesAgreeWithTheModelAfterDeltasCompactionsAndPins() throws Exception {
        var model = new HashMap<String, Node>();
        SIZES.forEach((type, size) -> IntStream.range(0, size).forEach(number -> put(model, type, number)));
        publish(model);
        UnaryOperator<ConsumerBuilder> indexes = builder -> builder
                .hashIndex("maintainer", "Package", "source.maintainer.name")
                .sortedIndex("sorted", "Package", "source.maintainer.name")
                .sortedIndex("needs", "Package", "depends.depends.name").hashIndex("name", "Package", "name")
                .hashIndex("source", "Package", "source.id").sortedIndex("id", "Package", "id");
        Consumer deep = open(true, builder -> indexes.apply(builder).trackReferences("Package"));
        Consumer flat = open(false, builder -> indexes.apply(builder).trackReferences("Package", "Package.depends"));
        var history = new ArrayList<Seen>();
        for (int version = 1; version <= 30; version++) {
            for (Consumer consumer : List.of(deep, flat)) {
                consumer.refresh();
                var now = new Seen(consumer.state(), Map.copyOf(model));
                history.add(now);
                comparePaths(now);
                if (version > 1) {
                    compareChanges(history.get(history.size() - 3), now, consumer == deep);
                    int earlier = 2 * random.nextInt(version - 1) + (consumer == deep ? 0 : 1);
                    compareChanges(history.get(earlier), now, consumer == deep);
                    compareChanges(now, history.get(earlier), consumer == deep);
                }
            }
            change(model);
            publish(model);
        }
        int most = history.stream().mapToInt(seen -> seen.state.table("Package").parts.length).max().orElseThrow();
        until(() -> refreshes(deep) && deep.state().table("Package").parts.length < most);
        var compacted = new Seen(deep.state(), model);
        comparePaths(compacted);
        compareChanges(history.get(history.size() - 2), compacted, true);
        deep.pin(3);
        var pinned = new Seen(deep.state(), history.get(4).model);
        comparePaths(pinned);
        compareChanges(compacted, pinned, true);
    }

    private void change(Map<String, Node> model) {
        SIZES.forEach((type, size) -> {
            for (int left = type.equals("Package") ? 20 : random.nextInt(3); left > 0; left--) {
                if (random.nextInt(4) == 0) {
                    model.remove(type + random.nextInt(size));
                } else {
                    put(model, type, random.nextInt(size + size / 10));
                }
            }
        });
    }

    private void put(Map<String, Node> model, String type, int number) {
        String parent = type.equals("Maintainer") || random.nextInt(10) == 0 ? null
                : anyKey(type.equals("Source") ? "Maintainer" : "Source");
        var depends = new ArrayList<String>();
        if (type.equals("Package") && random.nextBoolean()) {
            // Neighbours make short cycles.
            depends.addAll(List.of(anyKey(type), type + (number ^ random.nextInt(2))));
        }
        model.put(type + number, new Node(type + number, "n" + random.nextInt(NAMES), parent, depends));
    }

    private String anyKey(String type) {
        return type + random.nextInt(SIZES.get(type) * 11 / 10);
    }

    private void publish(Map<String, Node> model) throws Exception {
        Files.writeString(folder.resolve("schema.capnp"), SCHEMA);
        for (String type : SIZES.keySet()) {
            Files.write(folder.resolve(type + ".jsonl"), all(model, type).map(Node::json).toList());
        }
        run("publish", "Maintainer=Maintainer.jsonl", "Source=Source.jsonl", "Package=Package.jsonl",
                "--schema=schema.capnp", "--allow-shrink");
    }

    private static Stream<Node> all(Map<String, Node> model, String type) {
        return model.values().stream().filter(node -> node.id.startsWith(type));
    }

    private static Stream<Node> parents(Map<String, Node> model, Stream<Node> nodes) {
        return nodes.map(Node::parent).filter(Objects::nonNull).map(model::get).filter(Objects::nonNull);
    }

    private static Stream<Node> needed(Map<String, Node> model, Stream<Node> nodes) {
        return nodes.flatMap(node -> node.depends.stream()).map(model::get).filter(Objects::nonNull);
    }

    private static String maintainer(Map<String, Node> model, Node node) {
        return parents(model, parents(model, Stream.of(node))).map(Node::name).findAny().orElse("");
    }

    private static List<String> scan(Map<String, Node> model, Predicate<Node> test) {
        return all(model, "Package").filter(test).map(Node::id).sorted().toList();
    }

    private static List<String> ids(Iterable<Struct> records) {
        var ids = new ArrayList<String>();
        records.forEach(record -> ids.add(record.getString("id")));
        return ids;
    }

    private static List<String> sorted(Iterable<Struct> records) {
        return ids(records).stream().sorted().toList();
    }

    private void comparePaths(Seen seen) {
        State state = seen.state;
        Map<String, Node> model = seen.model;
        Search<Struct> packages = state.search("Package");
        String name = "n" + random.nextInt(NAMES);
        List<String> maintained = scan(model, node -> maintainer(model, node).equals(name));
        assertEquals(maintained, sorted(state.index("maintainer").find(name)));
        assertEquals(maintained.size(), packages.equal("maintainer", name).count());
        assertEquals(maintained, ids(packages.equal("sorted", name).orderBy("id")));
        assertEquals(List.of(), ids(state.index("maintainer").find((Object) null)));
        assertEquals(List.of(), ids(state.index("source").find("Source" + 2 * SIZES.get("Source"))));

        String source = anyKey("Source");
        assertEquals(scan(model, node -> source.equals(node.parent) && model.containsKey(source)),
                sorted(state.index("source").find(source)));

        Predicate<Node> needs = node -> needed(model, needed(model, Stream.of(node)))
                .anyMatch(other -> other.name.startsWith("n1"));
        assertEquals(scan(model, needs), sorted(state.index("needs").startingWith("n1")));
        assertEquals(scan(model, needs.and(node -> List.of("n2", name).contains(maintainer(model, node)))),
                sorted(packages.startingWith("needs", "n1").anyOf("maintainer", List.of("n2", name))));

        List<String> inOrder = ids(state.index("sorted").startingWith());
        assertEquals(all(model, "Package").map(node -> maintainer(model, node)).filter(one -> !one.isEmpty()).sorted()
                .toList(), inOrder.stream().map(id -> maintainer(model, model.get(id))).toList());
        Collections.reverse(inOrder);
        assertEquals(inOrder, ids(state.index("sorted").reversed().startingWith()));
        assertEquals(inOrder.stream().filter(id -> model.get(id).name.equals(name)).toList(),
                ids(packages.equal("name", name).startingWith("sorted").orderBy("sorted").reversed()));
    }

    private static void compareChanges(Seen old, Seen next, boolean followsDepends) {
        var expected = new TreeSet<String>();
        Stream.concat(all(old.model, "Package"), all(next.model, "Package")).map(Node::id)
                .filter(id -> leadsToAChange(old.model, next.model, id, followsDepends))
                .forEach(id -> expected.add(id + " " + old.model.containsKey(id) + " " + next.model.containsKey(id)));
        assertEquals(List.copyOf(expected), next.state.deepChangesSince(old.state, "Package").stream()
                .map(change -> change.key().get(0) + " " + (change.before() != null) + " " + (change.after() != null))
                .sorted().toList());
    }

    private static boolean leadsToAChange(Map<String, Node> old, Map<String, Node> next, String start,
            boolean followsDepends) {
        var pending = new ArrayDeque<>(List.of(start));
        var visited = new HashSet<String>();
        for (String id; (id = pending.poll()) != null;) {
            Node node = next.get(id);
            if (!Objects.equals(old.get(id), node)) {
                return true;
            } else if (node != null && visited.add(id)) {
                Stream.ofNullable(node.parent).forEach(pending::add);
                pending.addAll(followsDepends ? node.depends : List.of());
            }
        }
        return false;
    }

    @PrimaryKey("id")
    record Person(long id, String name) { }

    @PrimaryKey({"name", "release"})
    record Project(String name, int release, Person owner) { }

    @PrimaryKey("id")
    record Tool(int id, Project project) { }

    private static List<Tool> tools(String owner) {
        return List.of(new Tool(1, new Project("a", 1, new Person(-1, owner))),
                new Tool(2, new Project("a", 2, new Person(2, "Lin"))), new Tool(3, null));
    }

    private static List<Object> keys(Changes<Struct> changes) {
        return changes.stream().map(change -> change.key().get(0)).sorted().toList();
    }

    @Test
    void objectsWithCompositeKeysAreFollowed() {
        Consumer consumer = dataset.publish(tools("Ada Byron")).open(builder -> builder.trackReferences("Tool")
                .hashIndex("owner", "Tool", "project.owner.name")
                .sortedIndex("words", "Tool", "project.owner.name:words"));
        State old = consumer.state();
        State untracked = dataset.open().state();
        dataset.publish(tools("Ada King"));
        State next = consumer.state();
        assertEquals(List.of(), keys(next.changesSince(old, "Tool")));
        assertEquals(List.of(1L), keys(next.deepChangesSince(old, "Tool").changed()));
        assertEquals(List.of(1L), keys(next.deepChangesSince(untracked, "Tool")));
        assertEquals(List.of(1L, 2L, 3L), keys(next.deepChangesSince(null, "Tool").added()));
        assertEquals(tools("Ada King").get(0), next.index("owner", Tool.class).get("Ada King"));
        assertEquals(tools("Ada King").subList(0, 1),
                next.search(Tool.class).words("words", "ada k").stream().toList());
        assertEquals(0, old.search("Tool").words("words", "ada k").count());
        rejects("call trackReferences(\"Tool\")", () -> untracked.deepChangesSince(old, "Tool"));
        rejects("is on Tool, not on Person", () -> next.search("Person").equal("owner", "Lin"));
    }

    @PrimaryKey({"city", "street"})
    record Place(String note, String city, int visits, String street, String country) { }

    record Stop(Place place) { }

    @PrimaryKey("id")
    record Trip(int id, Place from, Place to) { }

    @PrimaryKey("id")
    record Tour(int id, List<Stop> stops) { }

    /** Packed rows share the texts that repeat, and unpack the others from tokens. */
    @Test
    void textKeysAndSeveralWaysToATargetFindEachRecordOnce() throws Exception {
        List<Place> places = IntStream.range(0, 3000).mapToObj(at -> new Place("note " + at,
                List.of("", "K\u00f6ln", "Springfield".repeat(20)).get(at % 3), at,
                at == 0 ? "" : "Stra\u00dfe " + at + " of".repeat(at % 70), "c" + at / 100)).toList();
        var objects = new ArrayList<Object>();
        for (int at = 1; at < places.size(); at++) {
            objects.add(new Trip(at, places.get(at - 1), places.get(at)));
            objects.add(new Tour(at, List.of(new Stop(places.get(at - 1)), new Stop(places.get(at)))));
        }
        dataset.publish(objects);
        State state = open(true, builder -> builder.hashIndex("trips", "Trip", "from.country")
                .hashIndex("tours", "Tour", "stops.place.country")).state();
        assertNotNull(state.table("Place").parts[0].packed());
        assertEquals(IntStream.rangeClosed(1, 100).boxed().toList(),
                state.index("trips", Trip.class).find("c0").stream().map(Trip::id).sorted().toList());
        assertEquals(IntStream.rangeClosed(100, 200).boxed().toList(),
                state.index("tours", Tour.class).find("c1").stream().map(Tour::id).sorted().toList());
    }

    private TestDataset shop() {
        return dataset.publish("Brand", "id", "{\"id\":\"B\",\"name\":\"Acme\"}")
                .publish("Item", "id", "{\"id\":1,\"brand\":\"B\"}", "{\"id\":2,\"brand\":\"C\"}", "{\"id\":3}");
    }

    @Test
    void aNewReferenceChangesAllRecordsAndADanglingOneWaitsForItsTarget() {
        Consumer consumer = shop().open(builder -> builder.trackReferences("Item"));
        State before = consumer.state();
        dataset.reference("Item", "brand", "Brand");
        State declared = consumer.state();
        assertEquals(List.of(1L, 2L, 3L), keys(declared.deepChangesSince(before, "Item").changed()));

        Consumer indexed = dataset.open(builder -> builder.sortedIndex("brand", "Item", "brand.name"));
        assertEquals(0, indexed.state().search("Item").equal("brand", "Bolt").count());
        dataset.publish("Brand", "id", "{\"id\":\"B\",\"name\":\"Acme\"}", "{\"id\":\"C\",\"name\":\"Bolt\"}");
        assertEquals(List.of(2L), keys(consumer.state().deepChangesSince(declared, "Item")));
        assertEquals(2, indexed.state().index("brand").get("Bolt").getInt("id"));

        Search<Struct> byBrand = indexed.state().search("Item").orderBy("brand");
        rejects("also search it", byBrand::iterator);
        rejects("would skip records", () -> byBrand.after("Acme"));
        contains("brand.name", assertThrows(HollowcastException.class, () -> indexed.pin(before.version())));
    }

    @Test
    void declarationsThatCannotWorkFailTheStart() {
        shop().reference("Item", "brand", "Brand");
        Map<String, UnaryOperator<ConsumerBuilder>> mistakes = Map.of(
                "title", builder -> builder.hashIndex("x", "Item", "brand.title"),
                "combine them in a search", builder -> builder.hashIndex("x", "Item", "brand.name", "id"),
                "Brand", builder -> builder.types("Item").hashIndex("x", "Item", "brand.name"),
                "Items", builder -> builder.trackReferences("Items"),
                "Item.maker", builder -> builder.trackReferences("Item", "Item.maker"));
        mistakes.forEach((part, mistake) ->
                contains(part, assertThrows(HollowcastException.class, () -> dataset.open(mistake))));

        Consumer withoutBrands = dataset.open(builder -> builder.types("Item").trackReferences("Item"));
        State old = withoutBrands.state();
        dataset.publish("Brand", "id", "{\"id\":\"B\",\"name\":\"Bolt\"}");
        assertTrue(withoutBrands.state().version() > old.version());
        assertEquals(List.of(), keys(withoutBrands.state().deepChangesSince(old, "Item")));
    }
}
