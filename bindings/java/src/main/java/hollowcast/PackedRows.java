package hollowcast;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;

/** A packed section, as docs/internals/packed-rows.md specifies it. */
final class PackedRows {
    /** The number of words in a code, and in a lane, which has its position before its code. */
    static final int CODE = 16;
    static final int LANE = 1 + CODE;

    final ByteBuffer file;
    final int slots;
    final Columns columns;
    final ByteBuffer rows;
    /** The position of the rows in the file. */
    final int rowsAt;
    final ByteBuffer tables;
    final SharedTexts sharedTexts;
    /** The size of a row, as in {@link Struct}. */
    final int shape;
    /** The words of all fields. */
    final long[] codes;
    /** For the code at each position, divided by {@link #CODE}, a byte with the bits that each bin takes in a row. */
    final long[] binLengths;
    /** The first one is the record. */
    final Path[] fields;
    /** For each data word of a row, and for their end, the position of its first lane in {@link #codes}. */
    final int[] firstLanes;
    private final ByteBuffer blocks;
    private final ByteBuffer offsets;
    private final int offsetBits;

    /** A field of the section. Its header and its lanes, up to {@code end}, are positions in {@link #codes}. */
    record Path(int header, int end, int firstChild, int children, int tokens, int tokenBits) { }

    /** Checks the section at a position, one of {@code shards} in its table. Damage causes a RuntimeException. */
    PackedRows(ByteBuffer file, int at, int slots, int shape, int shards, Columns columns) {
        this.file = file;
        this.slots = slots;
        this.columns = columns;
        ByteBuffer rest = file.duplicate().position(at);
        ByteBuffer head = cut(rest, 5);
        this.shape = shape;
        offsetBits = head.getInt(20);
        insist(head.getLong(0) == 4L << 32 && head.getInt(8) == 1 && head.getInt(12) == slots && slots <= 1 << 25
                && head.getInt(16) == shape && offsetBits >= 0 && offsetBits <= 32);
        var words = cut(rest, head.getInt(24)).asLongBuffer();
        tables = cut(rest, head.getInt(28));
        sharedTexts = new SharedTexts(tables, shards);
        rowsAt = rest.position();
        rows = cut(rest, head.getInt(32));
        blocks = cut(rest, ((slots + 31) / 32 + 2) / 2);
        offsets = cut(rest, ((long) slots * offsetBits + 63) / 64 + 1);
        insist(rest.remaining() == (slots + 63) / 64 * 8 && rows.capacity() > 0 && words.capacity() <= 1 << 18);
        codes = new long[words.capacity()];
        words.get(codes);
        binLengths = new long[codes.length / CODE + 1];
        fields = readFields();
        firstLanes = new int[(char) shape + 1];
        for (int word = 0, lane = fields[0].header + CODE; word < firstLanes.length; word++) {
            while (lane < fields[0].end && codes[lane] >> 6 < word) {
                lane += LANE;
            }
            firstLanes[word] = lane;
        }
    }

    private Path[] readFields() {
        var found = new ArrayList<Path>();
        int firstChild = 1;
        for (int at = 0; at < codes.length; at = found.get(found.size() - 1).end) {
            long lanes = codes[at] & 0xFFFFFFFFL;
            long children = codes[at] >>> 32;
            long tokens = codes[at + 1] & 0xFFFFFFFFL;
            long tokenBits = codes[at + 1] >>> 32;
            insist(lanes <= 8192 && children < 2048 && tokenBits <= 12
                    && (tokenBits == 0 || tokens + (1 << tokenBits) <= tables.capacity() / 8));
            int end = at + 2 + CODE + LANE * (int) lanes;
            long least = 0;
            for (int code = at + 2; code < end; code += LANE) {
                for (int bin = code + 1; bin < code + CODE; bin += 2) {
                    insist((codes[bin] & 0xFF) <= 3 && (codes[bin] >> 8 & 0xFF) <= 64 && codes[bin] >>> 16 <= 17);
                    binLengths[code / CODE] |= (codes[bin] & 3) + (codes[bin] >> 8 & 0xFF) << 8 * ((bin - code) / 2);
                }
                if (code > at + 2) {
                    insist(codes[code - 1] % 8 == 0 && codes[code - 1] >= least && codes[code - 1] < 1 << 22);
                    least = codes[code - 1] + 8;
                }
            }
            found.add(new Path(at + 2, end, firstChild, (int) children, 8 * (int) tokens, (int) tokenBits));
            firstChild += (int) children;
        }
        insist(firstChild == found.size() && shape >>> 16 <= found.get(0).children);
        return found.toArray(Path[]::new);
    }

    private static ByteBuffer cut(ByteBuffer rest, long words) {
        insist(words >= 0 && words <= rest.remaining() / 8);
        ByteBuffer area = rest.slice(rest.position(), 8 * (int) words).order(ByteOrder.LITTLE_ENDIAN);
        rest.position(rest.position() + area.capacity());
        return area;
    }

    static void insist(boolean isSound) {
        if (!isSound) {
            throw new HollowcastException(HollowcastException.Kind.CORRUPT,
                    "a file with packed rows is damaged; restart the agent, which packs it anew", null);
        }
    }

    /** Returns at least 57 bits. Beyond the end, they are zero. */
    static long peek(ByteBuffer area, long bit) {
        return bit >>> 3 <= area.capacity() - 8 ? area.getLong((int) (bit >>> 3)) >>> (bit & 7) : 0;
    }

    /** Returns where a row is in the file. It reads where it probably is, so that both waits for memory overlap. */
    int positionOf(int row) {
        long block = blocks.getLong(row >> 5 << 2);
        int guess = (int) block + (int) (((block >> 32) - (int) block) * (row & 31) >> 5);
        int position = positionWithoutPrefetch(row);
        // The compiler would drop reads on which nothing depends.
        if (peek(rows, 8L * (guess - 24)) + peek(rows, 8L * (guess + 40)) == Long.MIN_VALUE) {
            Thread.onSpinWait();
        }
        return position;
    }

    /** Like {@link #positionOf}, for rows that are read in order, which the processor prefetches by itself. */
    int positionWithoutPrefetch(int row) {
        long block = Integer.toUnsignedLong(blocks.getInt(row >> 5 << 2));
        long offset = peek(offsets, (long) row * offsetBits) & (1L << offsetBits) - 1;
        return rowsAt + (int) Math.min(block + offset, rows.capacity());
    }
}
