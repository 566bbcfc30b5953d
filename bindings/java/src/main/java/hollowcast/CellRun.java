package hollowcast;

import hollowcast.ValueType.Kind;
import java.nio.ByteBuffer;
import java.util.stream.LongStream;

/**
 * A hashed run without keys. A cell only suggests a row, whose field is compared, so a damaged one finds no wrong
 * record. It has a bucket.
 *
 * @param cells reaches to the end of the file
 * @param rowBits the number of the lowest bits of a cell that hold its row; the others are from the hash
 * @param firstRow as for a {@link Run}
 */
record CellRun(ByteBuffer cells, ByteBuffer starts, int buckets, int rowBits, Slot field, Part[] parts, long firstRow) {
    /** The feature of views and readers that know such runs. */
    static final String FEATURE = "index-cells";

    /** Returns the position of the first cell in a bucket, or of the end. */
    int startOf(int bucket) {
        return Math.max(Math.min(starts.getInt(4 * bucket), cells.capacity()), 0) & -4;
    }

    /** Returns the position of the first cell from one on that has the bits of a hash, or else the end or more. */
    int nextCandidate(int from, int end, long hash) {
        int at = from;
        while (at < end && rowAt(at, hash) >>> rowBits != 0) {
            at += Integer.BYTES;
        }
        return at;
    }

    /**
     * Reads the record of a candidate. Returns null unless it is live and has the key.
     *
     * @param text as for {@link RecordReader#readIfText}
     */
    <T> T read(int at, long hash, byte[] key, String text, RecordReader<T> reader) {
        int row = rowAt(at, hash);
        for (Part part : parts) {
            if (row < part.count()) {
                boolean isLive = !part.isCopy(row) && (part.marksOf(row) & Part.DEAD) == 0;
                return isLive ? readIfKey(part, part.positionOf(row), key, text, reader) : null;
            }
            row -= part.count();
        }
        return null;
    }

    /** Returns the live rows that have a key. */
    RowList find(byte[] key, long hash) {
        int bucket = Part.scale(hash, buckets);
        int end = startOf(bucket + 1);
        LongStream.Builder rows = LongStream.builder();
        for (int at = startOf(bucket); (at = nextCandidate(at, end, hash)) < end; at += Integer.BYTES) {
            if (read(at, hash, key, null, RecordReader.STRUCTS) != null) {
                rows.add(firstRow + rowAt(at, hash));
            }
        }
        return RowList.sorted(rows.build().toArray());
    }

    private int rowAt(int at, long hash) {
        return cells.getInt(at) ^ (int) hash << rowBits;
    }

    private <T> T readIfKey(Part part, int position, byte[] key, String text, RecordReader<T> reader) {
        if (key[0] != 0 && field.type().kind() == Kind.TEXT) {
            return reader.readIfText(part, position, field, key, key[0] == 1 ? 1 : 0, text);
        }
        Struct record = part.recordAt(position);
        return (key[0] == 0 ? record.isNull(field) : hasNumber(record, key)) ? reader.apply(record) : null;
    }

    private boolean hasNumber(Struct record, byte[] key) {
        boolean isNegative = key[0] > 0;
        long number = isNegative ? -1 : 0;
        for (int at = 1; at < key.length; at++) {
            number = number << 8 | key[at] & 0xFF;
        }
        // A key may be beyond 64 bits, and the highest bit of a UInt64 is no sign.
        boolean fits = key.length <= 9 && isNegative == (field.type().kind() == Kind.INT && number < 0);
        return fits && !record.isNull(field) && field.type().toLong(record.bits(field)) == number;
    }
}
