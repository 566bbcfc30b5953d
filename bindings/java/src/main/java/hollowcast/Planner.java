package hollowcast;

import hollowcast.JavaType.Property;
import hollowcast.ValueType.Kind;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.Date;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Matches a class and those of its fields with a schema, and throws {@link IllegalArgumentException} if they do not
 * fit. The stored type decides how a value is read, so it does not matter which producer wrote it.
 */
final class Planner {
    private static final Map<Class<?>, Object> HOLLOW_NULLS = Map.of(byte.class, Byte.MIN_VALUE,
            short.class, Short.MIN_VALUE, char.class, Character.MIN_VALUE, int.class, Integer.MIN_VALUE,
            long.class, Long.MIN_VALUE, float.class, Float.NaN, double.class, Double.NaN);

    /** The plans of the records that references lead to. */
    final Map<ObjectPlan, Table> referenced = new LinkedHashMap<>();
    /** Explains each field that cannot be null, and that the version does not populate. */
    final Set<String> unfilledNeeds = new LinkedHashSet<>();
    /** The stored fields that the class of each plan cannot do without. */
    final Map<ObjectPlan, Set<Slot>> needs = new HashMap<>();
    private final ClassReader reader;
    /** Is null if references are not followed. */
    private final State state;
    private final Map<List<Object>, ObjectPlan> plans = new HashMap<>();
    private final KotlinFields kotlin;
    private boolean likeHollow;

    Planner(ClassReader reader, State state) {
        this.reader = reader;
        this.state = state;
        kotlin = new KotlinFields(reader.converters);
        likeHollow = reader.likeHollow;
    }

    ObjectPlan object(JavaType type, Layout layout, String place) {
        ObjectPlan plan = plans.get(List.of(type, layout));
        if (plan != null) {
            return plan;
        } else if (!hasFields(type)) {
            throw misfit(type, layout.name, place);
        }
        likeHollow |= Annotations.isOfHollow(type.raw());
        plan = new ObjectPlan(type.raw());
        plans.put(List.of(type, layout), plan);
        var read = new HashSet<Field>();
        for (Property property : type.declaredProperties()) {
            String field = type.raw().getName() + "." + property.name();
            Slot slot = layout.match(property.name());
            if (slot != null) {
                reader.fieldWatch.noteRead(slot);
                bind(plan, property, slot, field);
                read.add(property.field());
            } else if (!Annotations.isTransient(type, property)) {
                bindMissing(plan, property, layout, field);
                reader.fieldWatch.name(layout.name, property.name(), "similar");
                read.add(property.field());
            }
        }
        KotlinFields.checkSkippedConstructor(type.raw(), read, reader.warnings);
        plan.complete();
        return plan;
    }

    private void bind(ObjectPlan plan, Property property, Slot slot, String field) {
        Reading reading = property(property, slot, slot.type(), field);
        if (ObjectPlan.nullable(property) != null && reading.absent() == null && !plan.hasInitialValue(property)) {
            needs.computeIfAbsent(plan, absent -> new HashSet<>()).add(slot);
        }
        if (reader.isUnfilled(slot) && plan.hasInitialValue(property)) {
            reading = reading.then(Reading.UNCHANGED, ObjectPlan.INITIAL_VALUE);
        } else if (reader.isUnfilled(slot) && ObjectPlan.nullable(property) != null && reading.absent() == null) {
            unfilledNeeds.add(field + " cannot be null, but the version does not populate " + slot + ", so "
                    + remedy(plan, property));
        }
        plan.bind(property, ValuePlan.of(slot, slot.type(), reading));
    }

    /** A version from before a field was added lacks it. The field then keeps its initial value, or is null. */
    private void bindMissing(ObjectPlan plan, Property property, Layout layout, String field) {
        Class<?> type = property.type().raw();
        Converter converter = JdkValues.CONVERTERS.forClass(type);
        Object absent = type == Optional.class ? Optional.empty() : converter == null ? null : converter.absent;
        if (layout.hasGroup(property.name())) {
            throw new IllegalArgumentException(field + " is a group in " + layout.name
                    + ", which cannot be read into a class; remove the field, and read the group from a Struct");
        } else if (plan.hasInitialValue(property)) {
            return;
        } else if (absent == null && ObjectPlan.nullable(property) != null) {
            throw new IllegalArgumentException(field + " is not among the fields of " + layout.name + ", "
                    + layout.slots.stream().map(Slot::name).toList() + "; rename it, or " + remedy(plan, property));
        }
        plan.bindMissing(property, absent);
    }

    /** Tells how a field that cannot be null can do without a stored value. */
    private static String remedy(ObjectPlan plan, Property property) {
        return "declare it as " + ObjectPlan.nullable(property) + (plan.type.isRecord() ? ""
                : ", or give it an initial value other than 0 or false and a constructor without arguments");
    }

    private Reading property(Property property, Slot slot, ValueType stored, String place) {
        kotlin.checkType(property, place, stored);
        return value(property.type(), slot, KotlinFields.seenBy(property, stored), place);
    }

    /** {@code stored} is the type of the slot, or of its elements. */
    Reading value(JavaType type, Slot slot, ValueType stored, String place) {
        Converter own = reader.converters.forClass(type.known(place));
        return own == null ? builtIn(type, slot, stored, place)
                : builtIn(JavaType.of(own.stored), slot, stored, place).then(own);
    }

    private Reading builtIn(JavaType type, Slot slot, ValueType stored, String place) {
        Class<?> raw = type.raw();
        boolean isHollowForm = stored.kind() == Kind.STRUCT || raw == Date.class && stored.isInteger();
        Converter converter = (isHollowForm ? HollowFields.CONVERTERS : JdkValues.CONVERTERS).forClass(raw);
        if (converter != null) {
            return builtIn(JavaType.of(converter.stored), slot, stored, place).then(converter);
        } else if (raw == Optional.class) {
            return value(type.element(0, place), slot, stored, place).then(Optional::ofNullable, Optional.empty());
        } else if (type.isList() || type.isMap()) {
            return container(type, slot, stored, place);
        } else if (hasFields(type)) {
            return nested(type, slot, stored, place);
        } else if (raw.isEnum() && stored.kind() == Kind.STRUCT && stored.layout().find("_name") != null) {
            Slot name = stored.layout().get("_name");
            return builtIn(type, name, name.type(), place).inField(name);
        }
        Reading scalar = ScalarReadings.of(raw, stored, place);
        if (scalar == null) {
            throw misfit(type, stored, place);
        }
        return likeHollow ? scalar.then(Reading.UNCHANGED, HOLLOW_NULLS.get(raw)) : scalar;
    }

    /** Reads a class from a referenced record, from a nested struct, or from the value of its only field. */
    private Reading nested(JavaType type, Slot slot, ValueType stored, String place) {
        List<Property> fields = type.declaredProperties().stream()
                .filter(property -> !Annotations.isTransient(type, property)).toList();
        Property only = fields.size() == 1 ? fields.get(0) : null;
        boolean isWrapper = only != null && (only.name().equals("value") || KotlinFields.isValueClass(type.raw()));
        if (state != null && !slot.references().isEmpty() && stored.kind() != Kind.LIST) {
            if (!state.types().contains(slot.references())) {
                throw new IllegalArgumentException(place + " refers to " + slot.references() + ", which is not loaded;"
                        + " add it to the builder's types, or declare the field as the class of the key");
            }
            Table table = state.table(slot.references());
            if (!isWrapper || table.layout.match(only.name()) != null) {
                ObjectPlan plan = object(type, table.layout, place);
                plan.key = table.key;
                referenced.put(plan, table);
                return new Reading(State.keyClass(stored), (key, graph) -> graph.referenced(plan, slot, key), null,
                        (key, graph) -> graph.discover(plan, slot, key), null);
            }
        }
        if (stored.kind() == Kind.STRUCT) {
            return object(type, stored.layout(), place).reading();
        } else if (only == null || hasFields(only.type()) && reader.converters.forClass(only.type().raw()) == null) {
            throw misfit(type, stored, place);
        } else if (!isWrapper && !standsFor(type, only, slot)) {
            throw new IllegalArgumentException(place + " is stored as " + stored + ", which is not the " + only.name()
                    + " of a " + type.raw().getName() + "; if the class only wraps that value, name its field value");
        }
        KotlinFields.checkSkippedConstructor(type.raw(), Set.of(only.field()), reader.warnings);
        return ObjectPlan.wrapper(type.raw(), only, property(only, slot, stored, place));
    }

    /** Tells whether the only field of a class is named like a stored field, or is the key that the class declares. */
    private static boolean standsFor(JavaType type, Property only, Slot slot) {
        return Layout.isSimilar(only.name(), slot.steps().getLast())
                || List.of(only.name()).equals(Annotations.key(type.raw()));
    }

    private Reading container(JavaType type, Slot slot, ValueType stored, String place) {
        if (stored.kind() != Kind.LIST || type.isMap() && stored.element().kind() != Kind.STRUCT) {
            throw misfit(type, stored, place);
        }
        if (type.isMap()) {
            return map(type, slot, stored, place).then(Containers.builder(type, place), null);
        }
        JavaType declared = type.element(0, place);
        // For a primitive, this only checks that the stored elements fit.
        Reading element = value(declared, slot, stored.element(), place);
        return declared.raw().isPrimitive() ? PrimitiveArrays.reading(declared.raw(), stored.element())
                : list(element).then(Containers.builder(type, place), null);
    }

    private static Reading list(Reading element) {
        return new Reading(List.class, null, element, null, null, element.references() == null ? null
                : (list, graph) -> Values.as(list, element.asked()).forEach(value -> element.discover(value, graph)),
                element.enums() == null ? null : (list, check) -> Values.as(list, element.asked())
                        .forEach(value -> element.checkEnums(value, check)));
    }

    private Reading map(JavaType type, Slot slot, ValueType stored, String place) {
        Layout entry = stored.element().layout();
        Slot keySlot = stored.mapKey() != null ? entry.at(stored.mapKey()) : entry.find("key");
        Slot valueSlot = entry.slots.size() == 2 ? entry.find("value") : null;
        if (keySlot == null) {
            throw misfit(type, stored, place);
        }
        Reading key = ScalarReadings.ofTextKey(type.element(0, place).raw(), keySlot.type())
                .orElseGet(() -> value(type.element(0, place), keySlot, keySlot.type(), place)).inField(keySlot);
        Reading value = valueSlot == null ? value(type.element(1, place), slot, stored.element(), place)
                : value(type.element(1, place), valueSlot, valueSlot.type(), place).inField(valueSlot);
        return new Reading(List.class, (list, graph) -> {
            var map = new LinkedHashMap<>();
            ((List<?>) list).forEach(pair -> map.put(key.read(pair, graph), value.read(pair, graph)));
            return map;
        }, null, key.references() == null && value.references() == null ? null : (list, graph) -> {
            for (Object pair : (List<?>) list) {
                key.discover(pair, graph);
                value.discover(pair, graph);
            }
        }, key.enums() == null && value.enums() == null ? null : (list, check) -> {
            for (Object pair : (List<?>) list) {
                key.checkEnums(pair, check);
                value.checkEnums(pair, check);
            }
        });
    }

    private static boolean hasFields(JavaType type) {
        return !type.isOfJdk() && !type.raw().isEnum() && type.raw() != Struct.class
                && !Modifier.isAbstract(type.raw().getModifiers());
    }

    private static IllegalArgumentException misfit(JavaType type, Object stored, String place) {
        return new IllegalArgumentException(place + " is stored as " + stored + ", which cannot be read as "
                + type.raw().getTypeName() + "; declare another class, or give the builder a converter");
    }
}
