package hollowcast;

import java.nio.ByteBuffer;

/** The keys of an index for some parts of a table, each in a group with the numbers of its rows. It has a bucket. */
record Run(ByteBuffer groups, ByteBuffer starts, int buckets, Part[] parts) {
    /** A length of this value is followed by the real one. */
    private static final int LONG_LENGTH = 255;

    /** The positions of a key, of its rows, and of the next group. */
    record Group(Run run, int key, int rows, int end) {
        int keyLength() {
            return rows - key;
        }

        /** Compares the key, or only its beginning, with some bytes. */
        int compare(byte[] bytes, boolean isPrefix) {
            for (int at = 0; at < Math.min(keyLength(), bytes.length); at++) {
                int order = Byte.compareUnsigned(run.groups.get(key + at), bytes[at]);
                if (order != 0) {
                    return order;
                }
            }
            return isPrefix ? Math.min(keyLength() - bytes.length, 0) : keyLength() - bytes.length;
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

    /** Returns the group of a key in a run that is not sorted, or null. */
    Group find(byte[] key, long hash) {
        int bucket = Part.scale(hash, buckets);
        for (int at = startOf(bucket); at < startOf(bucket + 1);) {
            Group group = groupAt(at);
            if (group.compare(key, false) == 0) {
                return group;
            }
            at = group.end;
        }
        return null;
    }

    /** Returns the first bucket of a sorted run whose key is above some bytes, or equal to them if that is allowed. */
    int firstFrom(byte[] bytes, boolean isPrefix, boolean mayBeEqual) {
        int low = 0;
        for (int high = buckets; low < high;) {
            int middle = low + high >>> 1;
            if (groupAt(startOf(middle)).compare(bytes, isPrefix) < (mayBeEqual ? 0 : 1)) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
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
