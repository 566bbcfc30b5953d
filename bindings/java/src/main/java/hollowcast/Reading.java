package hollowcast;

import java.util.function.BiConsumer;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * Turns stored values of one type into objects of one class.
 *
 * @param asked the class that {@link Struct} is asked for
 * @param absent what null is read as
 * @param references tells a graph the records that a value refers to; null if there can be none
 * @param enums reports the constants in a value that the program's enums lack; null if it has no enum
 */
record Reading(Class<?> asked, BiFunction<Object, ObjectGraph, Object> convert, Object absent,
        BiConsumer<Object, ObjectGraph> references, BiConsumer<Object, EnumCheck> enums) {
    static Reading of(Class<?> asked) {
        return new Reading(asked, (value, graph) -> value, null, null, null);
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
        return new Reading(asked, convert, absent, references, check);
    }

    Reading then(UnaryOperator<Object> next, Object nextAbsent) {
        return new Reading(asked, convert.andThen(next), nextAbsent, references, enums);
    }

    Reading then(Converter converter) {
        return then(converter::read, converter.absent);
    }

    Object read(Object value, ObjectGraph graph) {
        return value == null ? absent : convert.apply(value, graph);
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
