package hollowcast;

import hollowcast.JavaType.Property;
import java.lang.reflect.Array;
import java.lang.reflect.Constructor;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/** Builds the objects of one class from the structs of one layout. */
final class ObjectPlan {
    final Class<?> type;
    /** Whether a field may lead to a reference. It is assumed until all fields are known. */
    boolean refers = true;
    /** Whether a field may have an enum, other than in a referenced record. It is assumed in the same way. */
    boolean hasEnums = true;
    /** The key of the records, if references lead to this plan; otherwise null. */
    Slot[] key;
    private final List<Binding> bindings = new ArrayList<>();
    /** A record has a constructor and the values of its unread components; another class has {@code blank}. */
    private final Constructor<?> constructor;
    private final Object[] defaults;
    private final List<String> components;
    private final Supplier<Object> blank;

    /** The order in which the fields of objects in a cycle are set, so that a hash code is final when it is needed. */
    enum Stage { VALUES, REFERENCES, COLLECTIONS }

    private record Binding(Property property, int position, Reading reading, Stage stage) { }

    ObjectPlan(Class<?> type) {
        this.type = type;
        List<RecordComponent> all = type.isRecord() ? List.of(type.getRecordComponents()) : List.of();
        components = all.stream().map(RecordComponent::getName).toList();
        defaults = all.stream().map(component -> Array.get(Array.newInstance(component.getType(), 1), 0)).toArray();
        constructor = type.isRecord() ? Instances.canonical(type) : null;
        blank = type.isRecord() ? null : Instances.blank(type);
    }

    /** Adds a field. Its reading gets the whole stored value. */
    void bind(Property property, Reading reading, boolean isReference) {
        Stage stage = reading.references() == null ? Stage.VALUES : isReference ? Stage.REFERENCES : Stage.COLLECTIONS;
        bindings.add(new Binding(property, components.indexOf(property.name()), reading, stage));
    }

    void complete() {
        refers = bindings.stream().anyMatch(binding -> binding.stage != Stage.VALUES);
        hasEnums = bindings.stream().anyMatch(binding -> binding.reading.enums() != null);
    }

    Reading reading(Class<?> asked) {
        return new Reading(asked, this::create, null, refers ? this::discover : null,
                hasEnums ? this::checkEnums : null);
    }

    void checkEnums(Object stored, EnumCheck check) {
        for (Binding binding : bindings) {
            binding.reading.checkEnums(stored, check);
        }
    }

    void discover(Object stored, ObjectGraph graph) {
        bindings.forEach(binding -> binding.reading.discover(stored, graph));
    }

    Object create(Object stored, ObjectGraph graph) {
        if (constructor == null) {
            return fill(blank.get(), stored, null, graph);
        }
        Object[] arguments = defaults.clone();
        for (Binding binding : bindings) {
            arguments[binding.position] = read(binding, stored, graph);
        }
        return Instances.call(() -> constructor.newInstance(arguments));
    }

    /** Returns an object without its references, or null for a record, which can only be created whole. */
    Object begin(Struct stored) {
        return blank == null ? null : fill(blank.get(), stored, Stage.VALUES, null);
    }

    /** Sets the fields of a stage, or for null all. */
    Object fill(Object object, Object stored, Stage stage, ObjectGraph graph) {
        return Instances.call(() -> {
            for (Binding binding : bindings) {
                if (stage == null || binding.stage == stage) {
                    binding.property.field().set(object, read(binding, stored, graph));
                }
            }
            return object;
        });
    }

    private Object read(Binding binding, Object stored, ObjectGraph graph) {
        try {
            Object value = binding.reading.read(stored, graph);
            if (value == null && binding.property.type().raw().isPrimitive()) {
                throw new IllegalArgumentException("the value is null; declare the field as "
                        + Scalars.boxed(binding.property.type().raw()).getSimpleName());
            }
            return value;
        } catch (HollowcastException | ForeignKeyException | Misfit named) {
            throw named;
        } catch (RuntimeException failure) {
            throw new Misfit(type.getName() + "." + binding.property.name(), failure);
        }
    }
}
