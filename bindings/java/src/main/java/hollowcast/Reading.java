package hollowcast;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * Turns stored values of one type into objects of one class.
 *
 * @param asked the class that {@link Struct} is asked for
 * @param object builds an object from a struct before {@code convert} gets it; or null
 * @param element reads the elements of a list into an ArrayList before {@code convert} gets it; or null
 * @param convert null if the value needs no conversion
 * @param absent what null is read as
 * @param references tells a graph the records that a value refers to; null if there can be none
 * @param enums reports the constants in a value that the program's enums lack; null if it has no enum
 */
record Reading(Class<?> asked, ObjectPlan object, Reading element, BiFunction<Object, ObjectGraph, Object> convert,
        Object absent, BiConsumer<Object, ObjectGraph> references, BiConsumer<Object, EnumCheck> enums) {
    /** A conversion that {@link #then} leaves out, so that it costs nothing. */
    static final UnaryOperator<Object> UNCHANGED = value -> value;

    Reading(Class<?> asked, BiFunction<Object, ObjectGraph, Object> convert, Object absent,
            BiConsumer<Object, ObjectGraph> references, BiConsumer<Object, EnumCheck> enums) {
        this(asked, null, null, convert, absent, references, enums);
    }

    static Reading of(Class<?> asked) {
        return new Reading(asked, null, null, null, null);
    }

    static <T> Reading of(Class<T> asked, Function<T, Object> convert) {
        return new Reading(asked, (value, graph) -> convert.apply(asked.cast(value)), null, null, null);
    }

    /** Reads a field of a struct in the place of that struct. */
    Reading inField(Slot slot) {
        return new Reading(Struct.class, (struct, graph) -> read(((Struct) struct).get(slot, asked), graph), absent,
                references == null ? null : (struct, graph) -> discover(((Struct) struct).get(slot, asked), graph),
                enums == null ? null : (struct, check) -> checkEnums(((Struct) struct).get(slot, asked), check));
    }

    Reading withEnums(BiConsumer<Object, EnumCheck> check) {
        return new Reading(asked, object, element, convert, absent, references, check);
    }

    Reading then(UnaryOperator<Object> next, Object nextAbsent) {
        BiFunction<Object, ObjectGraph, Object> both =
                next == UNCHANGED ? convert : (value, graph) -> next.apply(finish(value, graph));
        return new Reading(asked, object, element, both, nextAbsent, references, enums);
    }

    Reading then(Converter converter) {
        return then(converter::read, converter.absent);
    }

    /** Reads a value of the class {@code asked}, or null. */
    Object read(Object value, ObjectGraph graph) {
        if (value == null) {
            return absent;
        } else if (object != null) {
            return finish(object.create((Struct) value, graph), graph);
        } else if (element != null) {
            var elements = new ArrayList<>(((List<?>) value).size());
            Values.as(value, element.asked).forEach(stored -> elements.add(element.read(stored, graph)));
            return finish(elements, graph);
        }
        return finish(value, graph);
    }

    /** Converts a value that is not null, and whose object or elements are built already. */
    Object finish(Object value, ObjectGraph graph) {
        return convert == null ? value : convert.apply(value, graph);
    }

    void checkEnums(Object value, EnumCheck check) {
        if (value != null && enums != null) {
            enums.accept(value, check);
        }
    }

    void discover(Object value, ObjectGraph graph) {
        if (value != null && references != null) {
            references.accept(value, graph);
        }
    }
}
