package hollowcast;

import hollowcast.ValueType.Kind;
import java.nio.ByteBuffer;

/**
 * Tells the decoders how to read a field, or an element of a list, into the class that the program has declared.
 *
 * @param type that of the slot, or of its elements
 * @param element the plan for the elements in the step LIST; otherwise null
 */
record ValuePlan(Step step, Slot slot, ValueType type, Reading reading, ValuePlan element) {
    /** GENERAL is the slow step, which can read any value. The others are shortcuts for common values. */
    enum Step { LONG, INT, DOUBLE, BOOLEAN, TEXT, OBJECT, LIST, GENERAL }

    static ValuePlan of(Slot slot, ValueType type, Reading reading) {
        Step step = stepFor(type, reading);
        return new ValuePlan(step, slot, type, reading,
                step == Step.LIST ? of(slot, type.element(), reading.element()) : null);
    }

    private static Step stepFor(ValueType type, Reading reading) {
        Class<?> asked = reading.asked();
        if (reading.object() != null) {
            return Step.OBJECT;
        } else if (reading.element() != null && type.element().isPointer()) {
            return Step.LIST;
        } else if (type.logical() != null && asked == type.natural()) {
            return Step.GENERAL;
        } else if (asked == String.class && type.kind() == Kind.TEXT) {
            return Step.TEXT;
        } else if (asked == Long.class) {
            return Step.LONG;
        } else if (asked == Integer.class) {
            return Step.INT;
        } else if (asked == Double.class) {
            return Step.DOUBLE;
        }
        return asked == Boolean.class ? Step.BOOLEAN : Step.GENERAL;
    }

    /** Reads a field that is no pointer from the data words of its struct. */
    Object readData(long[] words, ObjectGraph graph) {
        return slot.isPresentIn(words) ? readBits(slot.bitsIn(words), graph) : reading.absent();
    }

    /** Reads a value that is no pointer, and not null. */
    Object readBits(long bits, ObjectGraph graph) {
        if (step == Step.LONG) {
            return reading.finish(type.toLong(bits), graph);
        } else if (step == Step.INT) {
            return reading.finish(Values.toInt(slot, type, bits), graph);
        } else if (step == Step.DOUBLE) {
            return reading.finish(Values.toDouble(slot, type, bits), graph);
        } else if (step == Step.BOOLEAN) {
            return reading.finish(bits != 0, graph);
        }
        return readGeneral(null, bits, graph);
    }

    /** Reads a null pointer, for which the schema may give a field a default. */
    Object readNull(ObjectGraph graph) {
        ByteBuffer message = slot.defaultMessage();
        boolean hasDefault = message != null && type == slot.type() && reading.absent() != ObjectPlan.INITIAL_VALUE;
        long target = hasDefault ? Values.target(message, 0) : Values.NULL;
        return target == Values.NULL ? reading.absent() : readGeneral(message, target, graph);
    }

    /** Reads a {@linkplain Values stored value} that is not null. Its pointers must be sound. */
    Object readGeneral(ByteBuffer file, long stored, ObjectGraph graph) {
        return reading.read(Values.read(slot, type, file, stored, reading.asked()), graph);
    }
}
