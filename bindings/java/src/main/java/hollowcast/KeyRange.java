package hollowcast;

import java.util.Arrays;

/**
 * The keys of an index from some bytes up to others, which are left out.
 *
 * @param to null for no bound
 */
record KeyRange(byte[] from, byte[] to) {
    static final KeyRange ALL = new KeyRange(new byte[0], null);

    /** Returns the range that has no other key than this one. */
    static KeyRange only(byte[] key) {
        return new KeyRange(key, Arrays.copyOf(key, key.length + 1));
    }

    static KeyRange startingWith(byte[] prefix) {
        int length = prefix.length;
        while (length > 0 && prefix[length - 1] == (byte) 0xFF) {
            length--;
        }
        if (length == 0) {
            return new KeyRange(prefix, null);
        }
        byte[] to = Arrays.copyOf(prefix, length);
        to[length - 1]++;
        return new KeyRange(prefix, to);
    }

    boolean isOneKey() {
        return to != null && to.length == from.length + 1 && to[from.length] == 0
                && Arrays.equals(from, 0, from.length, to, 0, from.length);
    }

    boolean contains(byte[] key) {
        return Arrays.compareUnsigned(from, key) <= 0 && (to == null || Arrays.compareUnsigned(key, to) < 0);
    }

    /** Returns the keys that lie in both ranges. It may end before it begins, and is then empty. */
    KeyRange within(KeyRange other) {
        boolean endsFirst = other.to == null || to != null && Arrays.compareUnsigned(to, other.to) < 0;
        return new KeyRange(Arrays.compareUnsigned(from, other.from) > 0 ? from : other.from,
                endsFirst ? to : other.to);
    }
}
