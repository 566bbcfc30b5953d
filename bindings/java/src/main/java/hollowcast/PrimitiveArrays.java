package hollowcast;

import hollowcast.ValueType.Kind;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * Copies lists of numbers or Bools into arrays of primitives, without an object for each element. If the stored
 * elements have the bits of the declared ones, that is one bulk copy.
 */
final class PrimitiveArrays {
    private PrimitiveArrays() { }

    /** Fills a new array from the little-endian words of a list. */
    private interface Copy {
        Object of(ValueType stored, ByteBuffer words, int size);
    }

    /** The stored elements must fit the primitive, which is neither byte nor char. */
    static Reading reading(Class<?> primitive, ValueType stored) {
        Copy copy = switch (primitive.getName()) {
            case "float" -> PrimitiveArrays::floats;
            case "double" -> PrimitiveArrays::doubles;
            case "long" -> PrimitiveArrays::longs;
            case "int" -> PrimitiveArrays::ints;
            case "short" -> PrimitiveArrays::shorts;
            case "boolean" -> PrimitiveArrays::booleans;
            default -> throw new AssertionError(primitive + "[] is no list");
        };
        return Reading.of(List.class, list -> copy.of(stored, Values.wordsOf(list), list.size()));
    }

    private static float[] floats(ValueType stored, ByteBuffer words, int size) {
        float[] array = new float[size];
        if (is(stored, Kind.FLOAT, Float.SIZE)) {
            words.asFloatBuffer().get(array);
            return array;
        }
        for (int at = 0; at < size; at++) {
            array[at] = Values.toFloat("an element", stored, Values.element(stored, words, 0, at));
        }
        return array;
    }

    private static double[] doubles(ValueType stored, ByteBuffer words, int size) {
        double[] array = new double[size];
        if (is(stored, Kind.FLOAT, Double.SIZE)) {
            words.asDoubleBuffer().get(array);
            return array;
        }
        for (int at = 0; at < size; at++) {
            array[at] = Values.toDouble("an element", stored, Values.element(stored, words, 0, at));
        }
        return array;
    }

    private static long[] longs(ValueType stored, ByteBuffer words, int size) {
        long[] array = new long[size];
        if (is(stored, Kind.INT, Long.SIZE)) {
            words.asLongBuffer().get(array);
            return array;
        }
        for (int at = 0; at < size; at++) {
            array[at] = integer(stored, words, at, Long.SIZE);
        }
        return array;
    }

    private static int[] ints(ValueType stored, ByteBuffer words, int size) {
        int[] array = new int[size];
        if (is(stored, Kind.INT, Integer.SIZE)) {
            words.asIntBuffer().get(array);
            return array;
        }
        for (int at = 0; at < size; at++) {
            array[at] = (int) integer(stored, words, at, Integer.SIZE);
        }
        return array;
    }

    private static short[] shorts(ValueType stored, ByteBuffer words, int size) {
        short[] array = new short[size];
        if (is(stored, Kind.INT, Short.SIZE)) {
            words.asShortBuffer().get(array);
            return array;
        }
        for (int at = 0; at < size; at++) {
            array[at] = (short) integer(stored, words, at, Short.SIZE);
        }
        return array;
    }

    private static boolean[] booleans(ValueType stored, ByteBuffer words, int size) {
        boolean[] array = new boolean[size];
        for (int at = 0; at < size; at++) {
            array[at] = Values.element(stored, words, 0, at) != 0;
        }
        return array;
    }

    private static boolean is(ValueType stored, Kind kind, int width) {
        return stored.kind() == kind && stored.width() == width;
    }

    /** Returns an element, or throws unless it fits a signed integer of a width. */
    private static long integer(ValueType stored, ByteBuffer words, int at, int width) {
        long bits = Values.element(stored, words, 0, at);
        long number = stored.toLong(bits);
        if (number << -width >> -width != number || number < 0 && stored.kind() == Kind.UINT) {
            throw new IllegalArgumentException("the element " + stored.toBigInteger(bits) + " does not fit a signed"
                    + " integer of " + width + " bits; declare an array of a wider type, or a List<BigInteger>");
        }
        return number;
    }
}
