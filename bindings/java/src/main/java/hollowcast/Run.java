package hollowcast;

import java.nio.ByteBuffer;

/**
 * The keys of an index for some parts of a table, each in a group with the numbers of its rows. It has a bucket.
 *
 * @param groups reaches to the end of the file, so that a key can be read in whole words
 * @param firstRow the {@linkplain Numbering number} that its row 0 has in the table
 * @param guide the nodes that narrow a search in a sorted run, or null
 * @param shared the number of bytes with which all samples of the guide begin
 * @param links the link and the jump of each interval, or null
 */
record Run(ByteBuffer groups, ByteBuffer starts, int buckets, Part[] parts, long firstRow, ByteBuffer guide,
        int shared, ByteBuffer links) {
    /** A length of this value is followed by the real one. */
    private static final int LONG_LENGTH = 255;

    /** The positions of a key, of its rows, and of the next group. */
    record Group(Run run, int key, int rows, int end) {
        int keyLength() {
            return rows - key;
        }

        int compare(byte[] bytes) {
            int order = run.compare(key, keyLength(), 0, bytes);
            return order != 0 ? order : keyLength() - bytes.length;
        }

        int compare(Group other) {
            return compare(other.keyBytes());
        }

        /** Tells whether an interval ends late enough for a probe. No point is the beginning of another one. */
        boolean reaches(Probe probe) {
            boolean isLong = (run.groups.get(rows - 1) & 0xFF) == LONG_LENGTH;
            int last = rows - (isLong ? 5 : 1);
            int start = key + (isLong ? run.groups.getInt(last) : run.groups.get(last) & 0xFF);
            return run.compare(start, last - start, -1, probe.bytes()) >= (probe.excludesEnd() ? 1 : 0);
        }

        byte[] keyBytes() {
            byte[] bytes = new byte[keyLength()];
            run.groups.get(key, bytes);
            return bytes;
        }
    }

    int startOf(int bucket) {
        return starts.getInt(4 * bucket);
    }

    Group groupAt(int at) {
        int count = afterLength(at);
        int key = afterLength(count);
        int rows = key + lengthAt(at);
        return new Group(this, key, rows, rows + 4 * lengthAt(count));
    }

    /** Returns the only group in a bucket of a sorted run. */
    Group groupIn(int bucket) {
        return groupAt(startOf(bucket));
    }

    /** Returns the group of a key in a run that is not sorted, or null. */
    Group find(byte[] key, long hash) {
        int bucket = Part.scale(hash, buckets);
        for (int at = startOf(bucket), end = startOf(bucket + 1); at < end;) {
            int count = afterLength(at);
            int from = afterLength(count);
            int rows = from + lengthAt(at);
            at = rows + 4 * lengthAt(count);
            if (rows - from == key.length && hasBytes(from, key)) {
                return new Group(this, from, rows, at);
            }
        }
        return null;
    }

    /** It begins with the last word, because many keys share their first ones. */
    private boolean hasBytes(int from, byte[] key) {
        if (key.length < Long.BYTES) {
            return compare(from, key.length, 0, key) == 0;
        }
        for (int at = key.length - Long.BYTES; at > 0; at -= Long.BYTES) {
            if (groups.getLong(from + at) != Xxh3.u64(key, at)) {
                return false;
            }
        }
        return groups.getLong(from) == Xxh3.u64(key, 0);
    }

    /** Returns the number of keys in a sorted run that are below some bytes. */
    int below(byte[] bytes) {
        if (guide == null) {
            return bisect(0, buckets, bytes);
        }
        long rank = rank(bytes);
        int low = 0;
        int level = 0;
        int touched = 0;
        for (int shift = (31 - Integer.numberOfLeadingZeros(buckets)) / 3 * 3, next = 0; shift > 0; shift -= 3) {
            level = next;
            next += 64 * ((buckets >> shift >> 3) + 1);
            // Java cannot prefetch. These offsets arrive together with the last node.
            for (int line = 0; shift == 3 && line < 5; line++) {
                touched |= startOf(Math.min(64 * low + 16 * line, buckets));
            }
            int node = level + 64 * low;
            low *= 8;
            for (int at = 0; at < 7; at++) {
                low += isBelow(guide.getLong(node + 8 * at), rank);
            }
        }
        if (low > 0 && low < buckets >> 3 && touched >= 0) {
            // Unlike a bisection, a guess waits for all groups at once. The processor goes on while it is checked.
            int guess = 8 * low;
            for (int at = 0; at < 7; at++) {
                guess += isBelow(wordAt(startOf(8 * low + at) + 2 + shared), rank);
            }
            if (groupIn(guess - 1).compare(bytes) < 0 && groupIn(guess).compare(bytes) >= 0) {
                return guess;
            }
        }
        int high = low;
        for (int step = 1; high < buckets >> 3 && Long.compareUnsigned(guide.getLong(level + 8 * high), rank) <= 0;) {
            high += step;
            step *= 2;
        }
        return bisect(8 * low, (int) Math.min(8L * high + 7, buckets), bytes);
    }

    /** Returns 1 or 0, without a branch. It ignores the lowest bit, which only makes more ranks equal. */
    private static int isBelow(long left, long right) {
        return (int) ((left >>> 1) - (right >>> 1) >>> 63);
    }

    /** Returns the 8 bytes after those that all samples share. */
    private long rank(byte[] bytes) {
        int order = shared == 0 ? 0 : compare(groupIn(7).key, shared, 0, bytes);
        return order < 0 ? -1 : order > 0 ? 0 : wordOf(bytes, shared);
    }

    /** Compares bytes among the groups, whose bits may be flipped, with others, as far as both go. */
    private int compare(int from, int length, long flip, byte[] bytes) {
        int common = Math.min(length, bytes.length);
        for (int at = 0; at < common; at += 8) {
            int beyond = 8 * Math.max(at + 8 - common, 0);
            long left = (wordAt(from + at) ^ flip) >>> beyond;
            long right = wordOf(bytes, at) >>> beyond;
            if (left != right) {
                return Long.compareUnsigned(left, right);
            }
        }
        return 0;
    }

    private long wordAt(int at) {
        return Long.reverseBytes(groups.getLong(at));
    }

    /** Returns 8 bytes as a big-endian number, filled up with zeros. */
    private static long wordOf(byte[] bytes, int from) {
        int rest = bytes.length - from;
        if (rest >= 8) {
            return Long.reverseBytes(Xxh3.u64(bytes, from));
        } else if (rest >= 4) {
            long tail = Xxh3.u32(bytes, bytes.length - 4) << 8 * (rest - 4);
            return Long.reverseBytes(Xxh3.u32(bytes, from) | tail);
        }
        long word = 0;
        for (int at = 0; at < rest; at++) {
            word |= (bytes[from + at] & 0xFFL) << 56 - 8 * at;
        }
        return word;
    }

    private int bisect(int from, int to, byte[] bytes) {
        int low = from;
        for (int high = to; low < high;) {
            int middle = low + high >>> 1;
            if (groupIn(middle).compare(bytes) < 0) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    /** Returns the last interval up to a number that reaches a probe. They count from 1, and 0 is none. */
    int reaching(int number, Probe probe) {
        int entry = number;
        while (entry > 0 && !groupIn(entry - 1).reaches(probe)) {
            int jump = links.getInt(8 * entry - 4);
            entry = jump > 0 && !groupIn(jump - 1).reaches(probe) ? jump : links.getInt(8 * entry - 8);
        }
        return entry;
    }

    /** Returns the record whose number is at a position among the groups; null if its row is dead. */
    Struct recordAt(int at) {
        long row = Integer.toUnsignedLong(groups.getInt(at));
        int number = 0;
        while (row >= parts[number].count()) {
            row -= parts[number++].count();
        }
        return (parts[number].marksOf((int) row) & Part.DEAD) == 0 ? parts[number].record((int) row) : null;
    }

    private int lengthAt(int at) {
        int length = groups.get(at) & 0xFF;
        return length < LONG_LENGTH ? length : groups.getInt(at + 1);
    }

    private int afterLength(int at) {
        return (groups.get(at) & 0xFF) < LONG_LENGTH ? at + 1 : at + 5;
    }
}
