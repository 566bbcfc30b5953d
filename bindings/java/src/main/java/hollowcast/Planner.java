package hollowcast;

import hollowcast.JavaType.Property;
import hollowcast.ValueType.Kind;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.Date;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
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
    private final ClassReader reader;
    /** Is null if references are not followed. */
    private final State state;
    private final Map<List<Object>, ObjectPlan> plans = new HashMap<>();
    private final KotlinFields kotlin;
    private boolean likeHollow;

    Planner(ClassReader reader, State state) {
        this.reader = reader;
        this.state = state;
        kotlin = new KotlinFields(reader.warnings, reader.converters);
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
                kotlin.checkType(property, field, slot.type());
                plan.bind(property, slot, value(property.type(), slot, slot.type(), field),
                        kotlin.nullWarning(property, field));
                read.add(property.field());
            } else if (!Annotations.isTransient(type, property)) {
                plan.bindMissing(property, missing(property, layout, field));
                reader.fieldWatch.name(layout.name, property.name(), "similar");
                kotlin.checkMissing(property, field);
                read.add(property.field());
            }
        }
        kotlin.checkSkippedConstructor(type.raw(), read);
        plan.complete();
        return plan;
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
        if (state != null && !slot.references().isEmpty() && stored.kind() != Kind.LIST) {
            if (!state.types().contains(slot.references())) {
                throw new IllegalArgumentException(place + " refers to " + slot.references() + ", which is not loaded;"
                        + " add it to the builder's types, or declare the field as the class of the key");
            }
            Table table = state.table(slot.references());
            if (fields.size() != 1 || table.layout.match(fields.get(0).name()) != null) {
                ObjectPlan plan = object(type, table.layout, place);
                plan.key = table.key;
                referenced.put(plan, table);
                return new Reading(State.keyClass(stored), (key, graph) -> graph.referenced(plan, slot, key), null,
                        (key, graph) -> graph.discover(plan, slot, key), null);
            }
        }
        if (stored.kind() == Kind.STRUCT) {
            return object(type, stored.layout(), place).reading();
        } else if (fields.size() != 1 || hasFields(fields.get(0).type())
                && reader.converters.forClass(fields.get(0).type().raw()) == null) {
            throw misfit(type, stored, place);
        }
        Reading only = value(fields.get(0).type(), slot, stored, place);
        kotlin.checkType(fields.get(0), place, stored);
        kotlin.checkSkippedConstructor(type.raw(), Set.of(fields.get(0).field()));
        return ObjectPlan.wrapper(type.raw(), fields.get(0), only);
    }

    private Reading container(JavaType type, Slot slot, ValueType stored, String place) {
        if (stored.kind() != Kind.LIST || type.isMap() && stored.element().kind() != Kind.STRUCT) {
            throw misfit(type, stored, place);
        }
        Reading content = type.isMap() ? map(type, slot, stored, place)
                : list(value(type.element(0, place), slot, stored.element(), place));
        return content.then(Containers.builder(type, place), null);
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

    /** A version from before a field was added lacks it. Only an Optional says that the class expects that. */
    private Object missing(Property property, Layout layout, String field) {
        Class<?> type = property.type().raw();
        Converter converter = JdkValues.CONVERTERS.forClass(type);
        Object absent = type == Optional.class ? Optional.empty() : converter == null ? null : converter.absent;
        String message = field + " is not among the fields of " + layout.name + ", "
                + layout.slots.stream().map(Slot::name).toList();
        if (type.isPrimitive()) {
            throw new IllegalArgumentException(message + "; rename it, or declare it as a class that can be null");
        } else if (absent == null && reader.fieldWatch.mayExplain(layout.name + "." + property.name())) {
            reader.warnings.once(message + ", and is read as null; rename it, or declare it as Optional");
        }
        return absent;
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
