package hollowcast;

import java.nio.ByteBuffer;

/**
 * The rows of a shard, or of a section with changes. Only a shard has {@code populated} and a perfect hash.
 *
 * @param shape the size of a row, as in {@link Struct}
 * @param marks two bits for each row of a shard, or one for each row of the changes; null if all are clear
 * @param packed null for plain rows. Packed ones have the shape 0, since they have no plain words
 */
record Part(ByteBuffer file, Layout layout, int first, int shape, int count, ByteBuffer marks, int markWidth,
        ByteBuffer populated, ByteBuffer pilots, long constant, PackedRows packed) {
    static final int DEAD = 1;
    static final int TOUCHED = 2;
    private static final long MULTIPLIER = 0x9E3779B97F4A7C15L;

    /** Returns the row of a hash in a shard that has rows. That row may have another key. */
    int rowOf(long hash) {
        long mixed = (hash ^ constant) * MULTIPLIER;
        mixed = (mixed ^ mixed >>> 32) * MULTIPLIER;
        long pilot = pilots.get(scale(mixed, pilots.capacity())) & 0xFF;
        return scale((mixed ^ pilot * MULTIPLIER) * MULTIPLIER, count);
    }

    /** Maps a hash to a number below {@code count}, by its highest bits. */
    static int scale(long hash, int count) {
        return (int) ((hash >>> 32) * count >>> 32);
    }

    int marksOf(int row) {
        int position = row * markWidth;
        return marks == null ? 0 : marks.get(position >>> 3) >> (position & 7) & (1 << markWidth) - 1;
    }

    /**
     * Returns the first row from one on that is not dead here, but is dead in a part with the same rows; or else
     * {@code count} or more. Without such a twin, any row that is not dead will do.
     */
    int nextLive(int from, Part twin) {
        if (twin != null && twin.marks == null) {
            return count;
        }
        long deadBits = markWidth == 1 ? -1 : 0x5555555555555555L;
        for (long bit = (long) from * markWidth; bit < (long) count * markWidth; bit = (bit | 63) + 1) {
            int word = (int) (bit >>> 6);
            long found = (twin == null ? -1 : twin.marksAt(word)) & ~marksAt(word) & deadBits & -1L << bit;
            if (found != 0) {
                return (int) ((64L * word + Long.numberOfTrailingZeros(found)) / markWidth);
            }
        }
        return count;
    }

    /** Returns a bit for each of 64 rows that is neither dead nor a copy. The first is a multiple of 64. */
    long liveFrom(int firstRow) {
        int word = firstRow >>> 6;
        long rows = count - firstRow >= Long.SIZE ? -1 : (1L << count - firstRow) - 1;
        long dead = markWidth == 1 || marks == null ? marksAt(word)
                : evenBits(marksAt(2 * word)) | evenBits(marksAt(2 * word + 1)) << 32;
        return rows & ~dead & (populated == null ? -1 : wordOf(populated, word));
    }

    /** Moves the lower bit of each pair into the lower half. */
    private static long evenBits(long pairs) {
        long bits = pairs & 0x5555555555555555L;
        bits = (bits | bits >>> 1) & 0x3333333333333333L;
        bits = (bits | bits >>> 2) & 0x0F0F0F0F0F0F0F0FL;
        bits = (bits | bits >>> 4) & 0x00FF00FF00FF00FFL;
        bits = (bits | bits >>> 8) & 0x0000FFFF0000FFFFL;
        return (bits | bits >>> 16) & 0xFFFFFFFFL;
    }

    private long marksAt(int word) {
        return marks == null ? 0 : wordOf(marks, word);
    }

    /** Beyond the end of the area, the bits are zero. */
    private static long wordOf(ByteBuffer area, int word) {
        if (8 * word + 8 <= area.capacity()) {
            return area.getLong(8 * word);
        }
        long bits = 0;
        for (int at = 8 * word; at < area.capacity(); at++) {
            bits |= (area.get(at) & 0xFFL) << 8 * at;
        }
        return bits;
    }

    boolean isCopy(int row) {
        return populated != null && (populated.get(row >>> 3) >> (row & 7) & 1) == 0;
    }

    int positionOf(int row) {
        return packed == null ? first + row * Struct.bytesOf(shape) : packed.positionOf(row);
    }

    Struct record(int row) {
        return recordAt(positionOf(row));
    }

    /** Returns a record that reads from the columns of its shard, and lets them be built. */
    Struct recordInScan(int row) {
        return recordAt(packed == null ? positionOf(row) : ~row);
    }

    /** Like {@link #record}, for rows that are read in order. */
    Struct recordWithoutColumns(int row) {
        return recordAt(packed == null ? positionOf(row) : packed.positionWithoutPrefetch(row));
    }

    Struct recordAt(int position) {
        return new Struct(file, layout, position, shape, packed);
    }
}
