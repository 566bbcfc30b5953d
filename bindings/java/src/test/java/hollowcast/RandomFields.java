package hollowcast;

import hollowcast.ValueType.Kind;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.function.UnaryOperator;

/**
 * Reads random fields of any type, and of its nested structs, as if a program had declared classes for them.
 *
 * <p>It needs no compiler: the chosen fields are renamed to those of a generic class, whose arguments are their types.
 */
final class RandomFields {
    private static final List<String> NAMES = List.of("first", "second", "third");
    private static final int MAX_DEPTH = 4;

    private final ClassReader classes = new ClassReader(Converters.NONE, false, new FieldWatch());
    private final Random random;
    private final Choice root;
    private final RecordReader<Object> reader;

    /** {@code project} leaves out of a value of {@link Struct} what the declared class lacks. */
    private record Choice(ValueType renamed, JavaType declared, UnaryOperator<Object> project) { }

    private record AsRecord<A, B, C>(A first, B second, C third) implements Iterable<Object> {
        @Override
        public Iterator<Object> iterator() {
            return Arrays.asList(first, second, third).iterator();
        }
    }

    private static final class AsClass<A, B, C> implements Iterable<Object> {
        private A first;
        private B second;
        private C third;

        @Override
        public Iterator<Object> iterator() {
            return Arrays.asList(first, second, third).iterator();
        }
    }

    RandomFields(Layout layout, Random random) {
        this.random = random;
        root = struct(layout, 0);
        reader = new RecordReader.Planned<>(Object.class,
                new Planner(classes, null).object(root.declared, root.renamed.layout(), layout.name));
    }

    TypedTable<Object> of(Table table) {
        return new TypedTable<>(table, Object.class, () -> reader);
    }

    TypedIndex<Object> of(Index index) {
        return new TypedIndex<>(index, () -> reader);
    }

    Object read(Struct record) {
        return reader.apply(record);
    }

    /** Fails unless the objects have the chosen fields of the records, as these are unpacked without a plan. */
    void compare(Iterable<Struct> records, Iterable<Object> objects) {
        Iterator<Object> read = objects.iterator();
        for (Struct record : records) {
            Object expected = Json.tree(record == null ? null : root.project.apply(record.unpacked()));
            Object found = Json.tree(read.next());
            // An Integer and a Long differ, though their JSON is the same.
            if (!Objects.equals(expected, found) && !Json.of(expected).equals(Json.of(found))) {
                throw new AssertionError(root.declared + " reads " + found + " instead of " + expected);
            }
        }
        if (read.hasNext()) {
            throw new AssertionError("no record belongs to " + Json.of(read.next()));
        }
    }

    private Choice struct(Layout layout, int depth) {
        var renamed = new Layout(layout.name, classes);
        var types = new ArrayList<JavaType>();
        var getters = new ArrayList<UnaryOperator<Object>>();
        for (String name : NAMES) {
            Slot slot = layout.slots.get(random.nextInt(layout.slots.size()));
            Choice field = value(slot.type(), depth + 1);
            // The columns of a scan know the field by its number in the stored layout.
            renamed.add(new Slot(renamed, slot.number(), null, List.of(name), field.renamed, slot.offset(),
                    slot.defaultBits(), slot.defaultMessage(), slot.conditions(), slot.hidesNull(), "", slot.label()),
                    null);
            types.add(random.nextInt(4) == 0 ? JavaType.of(Optional.class, field.declared) : field.declared);
            getters.add(struct -> field.project.apply(((Struct) struct).get(slot, Object.class)));
        }
        Class<?> holder = random.nextBoolean() ? AsRecord.class : AsClass.class;
        return new Choice(ValueType.struct(renamed), JavaType.of(holder, types.toArray(JavaType[]::new)),
                struct -> struct == null ? null : getters.stream().map(getter -> getter.apply(struct)).toList());
    }

    private Choice value(ValueType type, int depth) {
        if (depth > MAX_DEPTH || random.nextInt(8) == 0 || type.logical() != null || type.kind() == Kind.VOID
                || type.mapKey() != null) {
            return new Choice(type, JavaType.of(Object.class), value -> value);
        } else if (type.kind() == Kind.STRUCT) {
            return struct(type.layout(), depth);
        } else if (type.kind() == Kind.LIST) {
            Choice element = value(type.element(), depth + 1);
            return new Choice(ValueType.list(element.renamed, "", ""), JavaType.of(List.class, element.declared),
                    list -> list == null ? null : ((List<?>) list).stream().map(element.project).toList());
        }
        boolean asInt = type.kind() == Kind.INT && type.width() <= Integer.SIZE && random.nextBoolean();
        return new Choice(type, JavaType.of(asInt ? Integer.class : type.natural()), value -> value);
    }
}
