package hollowcast;

import hollowcast.ValueType.Kind;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** The types that the code of {@code hollowcast generate} reads. Pass it to {@link ConsumerBuilder#accept}. */
public final class Expectation implements Consumer.Check {
    private final List<Line> tables = new ArrayList<>();
    private final Map<String, List<Line>> structs = new HashMap<>();
    private final String text;

    private Expectation(String text) {
        this.text = text;
    }

    /** Reads the text that the generator has written, in pieces of whole lines. */
    public static Expectation of(String... pieces) {
        var expected = new Expectation(String.join("", pieces));
        List<Line> fields = null;
        for (Line line : expected.text.lines().map(Line::parse).toList()) {
            switch (line.verb()) {
                case "table" -> expected.tables.add(line);
                case "struct" -> fields = expected.structs.computeIfAbsent(line.word(1), name -> new ArrayList<>());
                case "field" -> fields.add(line);
                default -> { }
            }
        }
        return expected;
    }

    /** Returns a handle for each field of a struct. */
    public Field[] fields(String struct) {
        return structs.get(struct).stream().map(line -> Field.of(line.text(1))).toArray(Field[]::new);
    }

    /** Returns the lines, which {@code publish --declare} also reads. */
    String text() {
        return text;
    }

    /** Returns the lines, and marks each field that the classes lack, so that the program counts it as lost. */
    String withUnwritten(Expectation classes) {
        var matches = new HashMap<String, Set<String>>();
        classes.tables.forEach(table -> match(struct(table.word(1)), table.word(2), classes, matches));
        var result = new StringBuilder();
        Set<String> writers = Set.of();
        for (String spelled : text.lines().toList()) {
            result.append(spelled).append('\n');
            Line line = Line.parse(spelled);
            if (line.verb().equals("struct")) {
                writers = matches.getOrDefault(line.word(1), Set.of());
            } else if (line.verb().equals("field")
                    && writers.stream().anyMatch(own -> classes.fieldAt(own, line.text(1)) == null)) {
                result.append("unwritten ").append(line.word(1)).append('\n');
            }
        }
        return result.toString();
    }

    /** Finds the structs of the classes that write each expected struct. Their names may differ. */
    private void match(String struct, String own, Expectation classes, Map<String, Set<String>> matches) {
        if (struct != null && own != null && matches.computeIfAbsent(struct, name -> new HashSet<>()).add(own)) {
            for (Line line : structs.get(struct)) {
                match(structOf(line), structOf(classes.fieldAt(own, line.text(1))), classes, matches);
            }
        }
    }

    /** Like {@link #field}, but also follows a dotted path, because a nested class can write a group. */
    private Line fieldAt(String struct, String path) {
        Line found = field(struct, path);
        String[] steps = path.split("\\.", 2);
        return found != null || steps.length == 1 ? found : fieldAt(structOf(field(struct, steps[0])), steps[1]);
    }

    /** Returns the struct in a field or in its lists, or null. */
    private static String structOf(Line field) {
        return field != null && field.word(2).contains("Struct(") ? field.word(2).replaceAll(".*\\(|\\)", "") : null;
    }

    /** Returns the fields of the key of a type, or null if the type is not expected. */
    List<String> key(String type) {
        return tables.stream().filter(line -> line.word(1).equals(type))
                .map(line -> line.from(3).stream().map(Line::decode).toList()).findAny().orElse(null);
    }

    /** Returns the struct of a type, or else the struct with that name, or null. */
    String struct(String name) {
        return tables.stream().filter(line -> line.word(1).equals(name)).map(line -> line.word(2)).findAny()
                .orElse(structs.containsKey(name) ? name : null);
    }

    boolean hasKey(String struct) {
        return tables.stream().anyMatch(line -> line.word(2).equals(struct) && !line.from(3).isEmpty());
    }

    /** Returns the line of a field, or null. The struct can be null. */
    Line field(String struct, String name) {
        return structs.getOrDefault(struct, List.of()).stream().filter(line -> line.text(1).equals(name)).findAny()
                .orElse(null);
    }

    /** Returns the columns of a type with their kinds, as {@code --column} spells both. */
    Map<String, String> columns(String type) {
        var columns = new HashMap<String, String>();
        tables.stream().filter(line -> line.word(1).equals(type))
                .forEach(line -> addColumns(columns, "", line.word(2), new HashSet<>()));
        return columns;
    }

    private void addColumns(Map<String, String> columns, String prefix, String struct, Set<String> outer) {
        if (!outer.add(struct)) {
            return;
        }
        for (Line line : structs.get(struct)) {
            String column = prefix + line.text(1) + "[]".repeat(line.word(2).split("List\\(").length - 1);
            String stored = line.word(2).replaceAll("List\\(|\\)", "");
            if (stored.startsWith("Struct(")) {
                if (line.text(4).equals("map")) {
                    columns.put(column.replaceFirst("\\[]$", ""), "map");
                }
                addColumns(columns, column + ".", stored.substring("Struct(".length()), outer);
            } else if (!stored.startsWith("Enum(") && !stored.equals("Void")) {
                columns.put(column, line.text(4).isEmpty() ? stored : line.text(4));
            }
        }
        outer.remove(struct);
    }

    /** Throws {@link IllegalArgumentException} for a version that drops, renames or changes a field. */
    @Override
    public void check(State old, State next) {
        Map<String, Boolean> before = old == null ? Map.of() : new Comparison().of(old);
        new Comparison().of(next).forEach((place, isThere) -> {
            if (!isThere && before.getOrDefault(place, false)) {
                throw missing(place);
            }
        });
    }

    /** Walks through the structs of a version beside the expected ones. */
    private final class Comparison {
        private final Map<String, Boolean> has = new TreeMap<>();
        private final Set<List<Object>> seen = new HashSet<>();

        /** Tells for each expected field whether the version has it. */
        Map<String, Boolean> of(State state) {
            for (Line line : tables) {
                Table table = state.table(line.word(1));
                List<String> key = Arrays.stream(table.key).map(Slot::name).toList();
                List<String> expected = line.from(3).stream().map(Line::decode).toList();
                require(key.equals(expected), "the key of " + table.name(), key, expected);
                struct(line.word(2), table.layout);
                for (Line field : structs.get(line.word(2))) {
                    if (!field.word(3).equals("optional") && !field.word(7).equals("unfilled")) {
                        table.layout.reader.fieldWatch.noteNeed(table.layout.get(field.text(1)), false);
                    }
                }
            }
            return has;
        }

        private void struct(String name, Layout layout) {
            if (!seen.add(List.of(name, layout))) {
                return;
            }
            var unknown = new HashMap<String, Integer>();
            for (int at = 0; at < layout.slots.size(); at++) {
                unknown.put(layout.slots.get(at).name(), at);
            }
            var lacking = new ArrayList<String>();
            for (Line line : structs.get(name)) {
                String place = name + "." + line.text(1);
                Integer at = unknown.remove(line.text(1));
                has.put(place, at != null);
                // A field that was unfilled when the code was generated counts only if its accessor is called.
                if (!line.word(7).equals("unfilled")) {
                    layout.reader.fieldWatch.name(layout.name, line.text(1), "exact");
                }
                if (at != null) {
                    field(place, line, layout.slots.get(at), layout.lines.get(at));
                } else if (line.word(3).equals("optional")) {
                    lacking.add(place);
                } else {
                    throw missing(place);
                }
            }
            // An earlier version lacks fields too, but has no others in their place.
            if (!lacking.isEmpty() && !unknown.isEmpty()) {
                throw missing(lacking.get(0));
            }
        }

        private void field(String place, Line expected, Slot slot, Line found) {
            require(withoutNames(found.word(2)).equals(withoutNames(expected.word(2))), place, slot.type().name(),
                    expected.word(2));
            require(expected.word(3).equals("optional") || slot.conditions() == null, place, "optional",
                    "a value in each record");
            String label = found.text(8);
            require(expected.text(4).isEmpty() || labelFits(label, expected.text(4)), place,
                    label.isEmpty() ? slot.type().name() : label, expected.text(4));
            ValueType type = slot.type();
            String collection = found.text(7).startsWith("map=")
                    ? "map=" + type.element().layout().at(type.mapKey()).name() : found.text(7);
            require(expected.text(5).isEmpty() || collection.equals(expected.text(5)), place,
                    collection.isEmpty() ? "a plain list" : collection, expected.text(5));
            require(expected.text(6).isEmpty() || slot.references().equals(expected.text(6)), place,
                    "a reference to " + (slot.references().isEmpty() ? "nothing" : slot.references()),
                    "one to " + expected.text(6));
            while (type.kind() == Kind.LIST) {
                type = type.element();
            }
            if (type.kind() == Kind.STRUCT) {
                struct(structOf(expected), type.layout());
            }
        }
    }

    /** The names of structs and enums do not count. */
    private static String withoutNames(String type) {
        return type.replaceAll("(Struct|Enum)\\([^)]*", "$1(");
    }

    /** Tells whether the values of a label have the class of the expected one. Units and precisions do not count. */
    private static boolean labelFits(String label, String expectedLabel) {
        String[] found = label.split("[(,)]");
        String[] expected = expectedLabel.split("[(,)]");
        return found[0].equals(expected[0]) && switch (found[0]) {
            case "int", "uint", "float" -> Integer.parseInt(found[1]) <= Integer.parseInt(expected[1]);
            case "timestamp" -> found.length == expected.length;
            default -> !Set.of("bytes(utf8)", "json(text)", "map(entries)").contains(label);
        };
    }

    private static void require(boolean fits, String place, Object found, Object expected) {
        if (!fits) {
            throw new IllegalArgumentException(place + " is " + found + ", but the program expects " + expected);
        }
    }

    private static IllegalArgumentException missing(String place) {
        return new IllegalArgumentException("the field " + place + " is missing");
    }
}
