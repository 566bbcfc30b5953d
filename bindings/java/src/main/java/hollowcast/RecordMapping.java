package hollowcast;

import hollowcast.Internal.Form;
import hollowcast.Internal.Member;
import hollowcast.Internal.Type;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Declares types for {@code publish --declare}, and prints their records as JSON lines that fit them. */
final class RecordMapping {
    /** Hollowcast's limits, which also keep the stack from overflowing. */
    private static final int DEEPEST_RECORD = 60;
    private static final int DEEPEST_COLLECTION = 32;

    private final StructNames names;
    private final boolean likeHollow;
    private final Map<Type, Target> targets = new LinkedHashMap<>();
    private final Map<Type, Shape> shapes = new HashMap<>();
    private final Map<String, Map<String, Declared>> structs = new LinkedHashMap<>();

    @FunctionalInterface
    interface Printer {
        void print(Object value, JsonLine out);
    }

    /** A type of the dataset, with printers for a record, for its key, and for the key with its source fields. */
    record Target(String name, List<String> key, Printer printer, Printer keyPrinter, Printer stubPrinter) { }

    /** The words of a line {@code field}. The last three can be null. */
    private record Declared(String type, boolean isOptional, String label, String collection, String references) {
        Declared(String type) {
            this(type, true, null, null, null);
        }

        Declared to(String target) {
            return new Declared(type, isOptional, label, collection, target);
        }
    }

    /** How a value is declared and printed. */
    private record Shape(Declared declared, Printer printer) { }

    /** Maps the types that have records. {@code all} also names those that are only nested. */
    RecordMapping(Collection<Type> roots, Collection<String> all, boolean likeHollow) {
        this.likeHollow = likeHollow;
        names = new StructNames(all);
        for (Type type : roots) {
            String name = names.struct(type.name);
            Map<String, Shape> key = key(type);
            Printer whole = struct(type).printer;
            var stub = new LinkedHashMap<>(key);
            type.members.stream().filter(member -> Stubs.isInKey(type, member))
                    .forEach(member -> stub.putIfAbsent(member.name(), member(member, true, 0)));
            targets.put(type,
                    new Target(name, List.copyOf(key.keySet()), whole, object(name, key), object(name, stub)));
        }
    }

    Target target(Type type) {
        return targets.get(type);
    }

    Collection<Target> targets() {
        return targets.values();
    }

    String declarations() {
        var text = new StringBuilder();
        for (Target target : targets.values()) {
            text.append("table ").append(target.name).append(' ').append(target.name);
            target.key.forEach(field -> text.append(' ').append(word(field)));
            text.append('\n');
        }
        structs.forEach((struct, fields) -> {
            text.append("struct ").append(struct).append('\n');
            fields.forEach((name, field) -> text.append(String.join(" ", "field", word(name), field.type,
                    field.isOptional ? "optional" : "required", orAbsent(field.label), orAbsent(field.collection),
                    orAbsent(field.references))).append('\n'));
        });
        return text.toString();
    }

    /** Returns the fields of the primary key. A part of it that lies within a field becomes a field of its own. */
    private Map<String, Shape> key(Type type) {
        var fields = new LinkedHashMap<String, Shape>();
        List<String> taken = type.members.stream().map(Member::name).toList();
        for (String path : type.key) {
            Scalar value = Scalar.ofKey(type, path);
            Shape shape = scalar(value, false);
            String name = value.member().name();
            if (!value.equals(Scalar.of(value.member()))) {
                name = path.replace('.', '_').replace("!", "");
                while (taken.contains(name)) {
                    name += "_key";
                }
            } else if (value.next() != null && !value.member().target().key.isEmpty()) {
                shape = new Shape(shape.declared.to(names.struct(value.member().target().name)), shape.printer);
            }
            fields.put(name, shape);
        }
        return fields;
    }

    /** Returns the shape of a whole record. A collection is its field {@code value}. */
    private Shape struct(Type type) {
        if (shapes.containsKey(type)) {
            return shapes.get(type);
        }
        String name = names.struct(type.name);
        // A field may lead back to this type, so its printer is needed before it can be made.
        var later = new Printer[1];
        shapes.put(type, new Shape(new Declared("Struct(" + name + ")"), (value, out) -> later[0].print(value, out)));
        Map<String, Shape> fields = key(type);
        if (type.form == Form.OBJECT) {
            type.members.forEach(member -> fields.putIfAbsent(member.name(), member(member, true, 0)));
        } else {
            fields.put("value", referenced(type, true, 0));
        }
        later[0] = object(name, fields);
        shapes.put(type, new Shape(declare(name, fields), later[0]));
        return shapes.get(type);
    }

    private Shape member(Member member, boolean isNullable, int nesting) {
        if (member.target() == null) {
            return scalar(Scalar.of(member), isNullable);
        }
        Shape shape = referenced(member.target(), isNullable, nesting);
        Declared inner = shape.declared;
        var declared = new Declared(inner.type, isNullable, inner.label, inner.collection, inner.references);
        return new Shape(declared, (owner, out) -> {
            Object value = member.getter().apply(owner);
            if (value != null) {
                out.refer(member.target(), value);
                shape.printer.print(value, out);
            } else if (isNullable) {
                out.value(null);
            } else {
                throw new IllegalArgumentException("an element of a collection, or a key of a map, cannot be null");
            }
        });
    }

    /** Returns what stands for a record where another one refers to it, inside of {@code nesting} collections. */
    private Shape referenced(Type type, boolean isNullable, int nesting) {
        if (nesting > DEEPEST_COLLECTION) {
            throw new IllegalArgumentException(
                    "the collection " + type.name + " contains itself; put an object type in between");
        } else if (type.form != Form.OBJECT) {
            return type.form == Form.MAP ? map(type, nesting) : list(type, nesting);
        }
        Scalar value = Scalar.of(type);
        if (type.key.isEmpty()) {
            return value == null ? struct(type) : scalar(value, isNullable);
        } else if (value != null) {
            Shape key = scalar(value, false);
            return new Shape(key.declared.to(names.struct(type.name)), key.printer);
        }
        String name = names.reference(type.name);
        Map<String, Shape> key = key(type);
        key.replaceAll((field, shape) -> new Shape(shape.declared.to(null), shape.printer));
        return new Shape(declare(name, key).to(names.struct(type.name)), object(name, key));
    }

    private Shape list(Type type, int nesting) {
        Shape element = member(type.members.get(0), false, nesting + 1);
        Declared inner = element.declared;
        boolean isSet = type.form == Form.SET && hasOrder(type.members.get(0));
        // The label map(entries) is not passed on, as its collection is not.
        String label = "map(entries)".equals(inner.label) ? null : inner.label;
        return new Shape(new Declared("List(" + inner.type + ")", true, label, isSet ? "set" : null, inner.references),
                elements(type, element.printer, type.form == Form.SET));
    }

    private Shape map(Type type, int nesting) {
        var fields = new LinkedHashMap<String, Shape>();
        fields.put("key", member(type.members.get(0), false, nesting + 1));
        fields.put("value", member(type.members.get(1), true, nesting + 1));
        String list = "List(" + declare(names.entry(type.name), fields).type + ")";
        Printer key = fields.get("key").printer;
        Printer value = fields.get("value").printer;
        Declared keys = fields.get("key").declared;
        boolean isObject = !likeHollow && keys.type.equals("Text") && keys.label == null && keys.references == null;
        Declared declared = isObject ? new Declared(list, true, "map", null, null)
                : hasOrder(type.members.get(0)) ? new Declared(list, true, "map(entries)", "map=key", null)
                : new Declared(list);
        // The program also takes a list of entries for the label map.
        return new Shape(declared, elements(type, (entry, out) -> {
            key.print(entry, out.raw("{\"key\":"));
            value.print(entry, out.raw(",\"value\":"));
            out.raw("}");
        }, true));
    }

    /** The order of a set or map can change while its content stays. Equal records must get equal lines. */
    private static Printer elements(Type type, Printer element, boolean needsSorting) {
        return (collection, out) -> {
            Iterable<?> elements = type.elements.apply(collection);
            if (out.abridges(elements)) {
                return;
            } else if (needsSorting) {
                out.sorted(elements, element);
            } else {
                out.list(elements, element);
            }
        };
    }

    private static Printer object(String name, Map<String, Shape> fields) {
        List<String> members = new ArrayList<>(fields.keySet());
        String[] beginnings = members.stream()
                .map(field -> (field.equals(members.get(0)) ? "\"" : ",\"") + field + "\":").toArray(String[]::new);
        Printer[] printers = fields.values().stream().map(Shape::printer).toArray(Printer[]::new);
        return (object, out) -> {
            if (++out.depth > DEEPEST_RECORD) {
                throw new IllegalArgumentException("records of " + name + " are nested more than " + DEEPEST_RECORD
                        + " deep; give the type a primary key, so that they refer to each other instead");
            }
            out.raw("{");
            for (int at = 0; at < printers.length; at++) {
                try {
                    printers[at].print(object, out.raw(beginnings[at]));
                } catch (RuntimeException failure) {
                    throw failure instanceof Misfit ? failure : new Misfit(name + "." + members.get(at), failure);
                }
            }
            out.raw("}").depth--;
        };
    }

    private Declared declare(String struct, Map<String, Shape> fields) {
        var declared = new LinkedHashMap<String, Declared>();
        fields.forEach((name, shape) -> {
            if (!name.matches("[^\"\\\\\\p{C}\\p{Zl}\\p{Zp}]+")) {
                throw new IllegalArgumentException(struct + " has the field `" + name + "`; give it a name that is not"
                        + " empty and has no quotes, backslashes or control characters");
            }
            declared.put(name, shape.declared);
        });
        if (!structs.computeIfAbsent(struct, name -> declared).equals(declared)) {
            throw new IllegalArgumentException("two different types would both be called " + struct + "; rename one");
        }
        return new Declared("Struct(" + struct + ")");
    }

    private static Shape scalar(Scalar value, boolean isNullable) {
        Member last = value.last();
        return new Shape(new Declared(last.stored(), isNullable && !value.isRequired(), last.label(), null, null),
                (owner, out) -> value.print(owner, isNullable, out));
    }

    /** Tells whether Hollowcast can sort and search the values of a member. */
    private static boolean hasOrder(Member member) {
        Scalar value = Scalar.of(member);
        return value != null && !value.isFloat();
    }

    private static String word(String name) {
        return Line.format("", name).strip().replace(".", "%2E");
    }

    private static String orAbsent(String word) {
        return word == null ? Line.ABSENT : word;
    }
}
