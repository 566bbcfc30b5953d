package hollowcast;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/** Makes the plans for reading the structs of one schema into the program's classes. Threads share it. */
final class ClassReader {
    final Converters converters;
    final boolean likeHollow;
    final FieldWatch fieldWatch;
    final Warnings warnings = new Warnings();
    private final Map<List<Object>, Reading> fields = new ConcurrentHashMap<>();
    private final Set<String> unfilled;

    ClassReader(Converters converters, boolean likeHollow, FieldWatch fieldWatch) {
        this(converters, likeHollow, fieldWatch, Set.of());
    }

    private ClassReader(Converters converters, boolean likeHollow, FieldWatch fieldWatch, Set<String> unfilled) {
        this.unfilled = unfilled;
        this.fieldWatch = fieldWatch;
        this.converters = converters;
        this.likeHollow = likeHollow;
    }

    /** Returns a reader with the same options and no plans, for versions that do not populate these fields. */
    ClassReader withUnfilled(List<String> names) {
        return new ClassReader(converters, likeHollow, fieldWatch, Set.copyOf(names));
    }

    /** Tells whether the version lists a name such as {@code Item.price} as unfilled. */
    boolean isUnfilled(String name) {
        return unfilled.contains(name);
    }

    /** Tells whether the version does not populate a field, or a struct around it. */
    boolean isUnfilled(Slot slot) {
        Slot outer = slot.outer();
        return outer == null ? unfilled.contains(slot.toString()) : isUnfilled(outer)
                || unfilled.contains(outer.type().layout().name + slot.name().substring(outer.name().length()));
    }

    /** Returns a source of functions that read structs. The results of one function share what they refer to. */
    <T> Supplier<RecordReader<T>> readers(State state, Layout layout, Class<T> type) {
        ObjectPlan known = layout.plans.get(type);
        ObjectPlan plan = known != null ? known
                : layout.plans.computeIfAbsent(type, absent -> compile(state, layout, type));
        if (!plan.refers) {
            var reader = new RecordReader.Planned<>(type, plan);
            return () -> reader;
        }
        return () -> {
            var graph = new ObjectGraph(state);
            return struct -> type.cast(graph.read(plan, struct));
        };
    }

    private ObjectPlan compile(State state, Layout layout, Class<?> type) {
        var planner = new Planner(this, state);
        ObjectPlan plan = planner.object(JavaType.of(type), layout, type.getName());
        // Only now is this known for a class that contains itself.
        plan.refers = !planner.referenced.isEmpty();
        return plan;
    }

    /** Tells whether {@link Struct} offers a class beyond those of its table. */
    boolean converts(Class<?> type) {
        return type.isEnum() || converters.forClass(type) != null || JdkValues.CONVERTERS.forClass(type) != null;
    }

    /** Reads one field, without following references. */
    Object field(Struct struct, Slot slot, JavaType type) {
        Reading reading = fields.computeIfAbsent(List.of(slot, type),
                absent -> new Planner(this, null).value(type, slot, slot.type(), slot.toString()));
        Object stored = struct.get(slot, reading.asked());
        try {
            return reading.read(stored, null);
        } catch (RuntimeException failure) {
            throw new Misfit(slot.toString(), failure);
        }
    }
}
