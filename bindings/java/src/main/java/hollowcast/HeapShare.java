package hollowcast;

import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.util.HashSet;
import java.util.Set;

/**
 * Limits the heap that all columns of a process take. Rows lie outside the heap, so a program may scan a dataset of
 * which even a quarter is more than its heap could hold.
 */
final class HeapShare {
    /** Columns take at most one in this many bytes of the largest heap. */
    static final int SHARE = 8;
    static final HeapShare OF_PROCESS = new HeapShare(Runtime.getRuntime().maxMemory() / SHARE);

    private final ReferenceQueue<Column> collected = new ReferenceQueue<>();
    private final Set<Claim> claims = new HashSet<>();
    private long room;

    private final class Claim extends WeakReference<Column> {
        private final long bytes;

        Claim(Column column, long bytes) {
            super(column, collected);
            this.bytes = bytes;
        }
    }

    HeapShare(long bytes) {
        room = bytes;
    }

    /** Returns the bytes that are left. Those of a column return when the garbage collector has freed it. */
    synchronized long room() {
        for (var gone = (Claim) collected.poll(); gone != null; gone = (Claim) collected.poll()) {
            claims.remove(gone);
            room += gone.bytes;
        }
        return room;
    }

    /** Takes the room for a column, or returns false. */
    synchronized boolean claim(Column column, long bytes) {
        if (bytes > room()) {
            return false;
        }
        room -= bytes;
        return claims.add(new Claim(column, bytes));
    }
}
