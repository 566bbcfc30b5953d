package hollowcast;

import static hollowcast.PackedCursor.WORDS;

/**
 * The values of one field in all slots of a packed shard, as codes of equal width. The code 0 stands for null.
 *
 * <p>The other codes of a number ascend with its value. Those of a text are either places in a dictionary, or hashes.
 * All fields are final, so threads share a column without a lock.
 */
final class Column {
    /** The highest code. */
    final long last;
    private final byte[] codes;
    private final int width;
    private final long codeMask;
    /** Is added to the code of a number. */
    private final long base;
    /** The power of ten by which that sum is divided to give a float; 0 for other types. */
    private final double divisor;
    /** Has a one for each bit of the number's type. */
    private final long typeMask;
    /** The dictionary, which begins with null. It is null for numbers and hashes. */
    private final String[] texts;

    private Column(int[] unsigned, long last, long base, double divisor, long typeMask, String[] texts) {
        this.last = last;
        this.base = base;
        this.divisor = divisor;
        this.typeMask = typeMask;
        this.texts = texts;
        width = widthFor(last);
        codeMask = (1L << width) - 1;
        byte[] bytes = new byte[bytesFor(unsigned.length, last)];
        for (int row = 0; row < unsigned.length; row++) {
            int bit = row * width;
            WORDS.set(bytes, bit >>> 3,
                    (long) WORDS.get(bytes, bit >>> 3) | Integer.toUnsignedLong(unsigned[row]) << (bit & 7));
        }
        codes = bytes;
    }

    static Column ofNumbers(int[] codes, long last, long base, double divisor, ValueType type) {
        return new Column(codes, last, base, divisor, type.truncate(-1), null);
    }

    /** Without a dictionary, the codes are those of {@link #hashOf}. */
    static Column ofTexts(int[] codes, long last, String[] dictionary) {
        return new Column(codes, last, 0, 0, 0, dictionary);
    }

    /**
     * Returns the size of so many codes, up to a highest one. There is room for whole groups of 64, and for a read of 8
     * bytes at the last. A shard has at most 2^25 slots, so an int can count the bits.
     */
    static int bytesFor(int count, long last) {
        return Long.BYTES * ((count + Long.SIZE - 1) / Long.SIZE * widthFor(last) + 1);
    }

    private static int widthFor(long last) {
        return Long.SIZE - Long.numberOfLeadingZeros(last | 1);
    }

    /** Returns the code that a text has in a column of hashes. */
    static int hashOf(String text) {
        return Math.max(text.hashCode() * 0x9E3779B9 >>> Character.SIZE, 1);
    }

    /** Returns the bits of the Float32 or Float64 that is nearest to a quotient. */
    static long floatBits(long digits, double divisor, boolean isWide) {
        double value = digits / divisor;
        return isWide ? Double.doubleToRawLongBits(value)
                : Integer.toUnsignedLong(Float.floatToRawIntBits((float) value));
    }

    long code(int row) {
        int bit = row * width;
        return (long) WORDS.get(codes, bit >>> 3) >>> (bit & 7) & codeMask;
    }

    /** Returns the integer with a code that is not 0, as {@link ValueType#toLong} would. */
    long integer(long code) {
        return base + code;
    }

    /** Returns the stored bits of any number with a code that is not 0. */
    long bits(long code) {
        return divisor == 0 ? integer(code) & typeMask : floatBits(integer(code), divisor, typeMask == -1);
    }

    /** Returns an entry of the dictionary. */
    String text(long code) {
        return texts[(int) code];
    }

    /** Returns a bit for each of 64 rows whose code is from one up to another one, which is included. */
    long within(int firstRow, long from, long to) {
        long outside = 0;
        for (int row = firstRow; row < firstRow + Long.SIZE; row++) {
            long code = code(row);
            outside = outside >>> 1 | (code - from | to - code) & Long.MIN_VALUE;
        }
        return ~outside;
    }
}
