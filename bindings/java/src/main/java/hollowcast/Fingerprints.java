package hollowcast;

/** A set of lines that keeps only two hashes of each. A collision of 127 bits is less likely than a memory fault. */
final class Fingerprints {
    private long[] seen = new long[16];
    private int count;

    /** Adds a line, and tells whether it is new. Equal lines with different salts are different. */
    boolean add(byte[] line, int salt) {
        long first = Xxh3.hash(line, 1) ^ salt;
        long second = Xxh3.hash(line, 0x9E3779B97F4A7C15L) | 1;
        synchronized (this) {
            if (!insert(seen, first, second)) {
                return false;
            }
            if (++count > seen.length / 8 * 3) {
                long[] old = seen;
                seen = new long[2 * old.length];
                for (int at = 0; at < old.length; at += 2) {
                    if (old[at + 1] != 0) {
                        insert(seen, old[at], old[at + 1]);
                    }
                }
            }
            return true;
        }
    }

    synchronized void clear() {
        seen = new long[16];
        count = 0;
    }

    private static boolean insert(long[] table, long first, long second) {
        int at = (int) first & table.length - 2;
        for (; table[at + 1] != 0; at = at + 2 & table.length - 1) {
            if (table[at] == first && table[at + 1] == second) {
                return false;
            }
        }
        table[at] = first;
        table[at + 1] = second;
        return true;
    }
}
