package hollowcast;

import java.io.IOException;
import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;

/**
 * Maps the files of a consumer, and counts those that are still mapped.
 *
 * <p>Only the garbage collector unmaps, since doing so by hand would crash a thread that still reads. But a mapping
 * takes no room on the heap, so it can outlive its state for days. If old mappings pile up, a collection is forced.
 */
final class Mappings {
    private static final long MOST_RETIRED_BYTES = 64 << 20;
    /** Well below the 65,530 mappings that Linux allows a process by default. */
    private static final int MOST_RETIRED_FILES = 10_000;
    private static final Duration COLLECTION_PAUSE = Duration.ofMinutes(1);
    /** Requests may still use the old state at the first collection. What survives the second is kept on purpose. */
    private static final int COLLECTIONS_PER_VIEW = 2;

    private final ReferenceQueue<ByteBuffer> collected = new ReferenceQueue<>();
    private final Map<Reference<?>, Integer> lengths = new HashMap<>();
    private long bytes;
    private long currentBytes;
    private int currentFiles;
    private int collectionsLeft;
    private long collectedAtNanos = System.nanoTime() - COLLECTION_PAUSE.toNanos();

    /** The files of all states, and those that only old states need. */
    record Usage(long bytes, long retiredBytes, int retiredFiles) { }

    ByteBuffer map(Path path, int length) throws IOException {
        try (FileChannel file = FileChannel.open(path)) {
            if (file.size() != length) {
                throw new IOException(path + " does not have " + length + " bytes");
            }
            // Lookups should not pay for page faults.
            ByteBuffer mapped = file.map(FileChannel.MapMode.READ_ONLY, 0, length).load();
            add(mapped);
            return mapped.order(ByteOrder.LITTLE_ENDIAN);
        }
    }

    private synchronized void add(ByteBuffer mapped) {
        lengths.put(new WeakReference<>(mapped, collected), mapped.capacity());
        bytes += mapped.capacity();
        collectionsLeft = COLLECTIONS_PER_VIEW;
    }

    synchronized void show(State state) {
        currentBytes = state.files.values().stream().mapToLong(ByteBuffer::capacity).sum();
        currentFiles = state.files.size();
        collectionsLeft = COLLECTIONS_PER_VIEW;
    }

    synchronized Usage usage() {
        for (Reference<?> gone = collected.poll(); gone != null; gone = collected.poll()) {
            bytes -= lengths.remove(gone);
        }
        return new Usage(bytes, bytes - currentBytes, lengths.size() - currentFiles);
    }

    /** Tells whether a collection should be forced now, and if so, counts it as done. */
    synchronized boolean claimCollection(long nowNanos) {
        Usage usage = usage();
        boolean isMuch = usage.retiredBytes > Math.max(currentBytes / 2, MOST_RETIRED_BYTES)
                || usage.retiredFiles > MOST_RETIRED_FILES;
        if (!isMuch || collectionsLeft == 0 || nowNanos - collectedAtNanos < COLLECTION_PAUSE.toNanos()) {
            return false;
        }
        collectionsLeft--;
        collectedAtNanos = nowNanos;
        return true;
    }
}
