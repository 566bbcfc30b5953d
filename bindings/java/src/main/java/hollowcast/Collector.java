package hollowcast;

import java.io.IOException;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Forces garbage collections for all consumers that allow them.
 *
 * <p>Only the garbage collector unmaps, since doing so by hand would crash a thread that still reads. But a mapping
 * takes no room on the heap, so it can outlive its state for days, and keep its place on the disk.
 */
final class Collector {
    static final Collector OF_PROCESS = new Collector();
    private static final long MOST_RETIRED_BYTES = 64 << 20;
    /** Well below the 65,530 mappings that Linux allows a process by default. */
    private static final int MOST_RETIRED_FILES = 10_000;
    private static final long PAUSE_NANOS = 60_000_000_000L;
    private static final long URGENT_PAUSE_NANOS = 1_000_000_000;
    private static final long FIRST_PAUSE_NANOS = 500_000_000;
    /** Requests may still use the old state at the first collection. What survives the second is kept on purpose. */
    private static final int COLLECTIONS_PER_VIEW = 2;
    private static final String IGNORED = "System.gc() has no effect; "
            + "replace -XX:+DisableExplicitGC with -XX:+ExplicitGCInvokesConcurrent";

    private final Set<Mappings> members = ConcurrentHashMap.newKeySet();
    private final ReentrantLock turn = new ReentrantLock();
    /** The collections since a file was last mapped or retired. */
    private final AtomicInteger repeats = new AtomicInteger();
    private long collectedAtNanos = System.nanoTime() - PAUSE_NANOS;
    private volatile boolean isIgnored;
    private final int maxMappings;
    /** The mapped files of all consumers. One that was collected counts until its consumer has noticed that. */
    private final AtomicInteger files = new AtomicInteger();

    Collector() {
        this(readMaxMappings());
    }

    Collector(int maxMappings) {
        this.maxMappings = maxMappings;
    }

    private static int readMaxMappings() {
        try {
            return Integer.parseInt(String.join("", Files.readAllLines(Path.of("/proc/sys/vm/max_map_count"))));
        } catch (IOException | NumberFormatException onlyLinuxHasThisLimit) {
            return Integer.MAX_VALUE;
        }
    }

    void countFiles(int change) {
        files.addAndGet(change);
    }

    /** Fails if files take seven eighths of the limit on mappings. The JVM needs the rest, and ends if it gets none. */
    void admit(Path path) throws IOException {
        int most = maxMappings - maxMappings / 8;
        if (files.get() >= most) {
            members.forEach(Mappings::usage);
        }
        if (files.get() >= most) {
            throw new IOException("cannot map " + path + ": this process may have " + maxMappings
                    + " mappings, one for each file in use: raise the limit (sysctl vm.max_map_count) and restart, "
                    + "or keep fewer datasets and old states");
        }
    }

    void add(Mappings mappings) {
        members.add(mappings);
    }

    void noteRetirement() {
        repeats.set(0);
    }

    /** Does some work unless another thread has the turn to collect. No collection is forced meanwhile. */
    void unlessCollecting(Runnable work) {
        if (turn.tryLock()) {
            try {
                work.run();
            } finally {
                turn.unlock();
            }
        }
    }

    /** Tells why a collection has not freed all old versions. */
    String obstacle() {
        return isIgnored ? IGNORED : "the program still refers to their states or records";
    }

    /**
     * Collects if old mappings have piled up, and returns whether it has. That happens at most once a minute, unless
     * files take half of the limit on mappings.
     */
    boolean collectIfMuch(long nowNanos) {
        if (!turn.tryLock()) {
            return false;
        }
        try {
            boolean isUrgent = files.get() >= maxMappings / 2;
            long pause = isUrgent ? URGENT_PAUSE_NANOS : PAUSE_NANOS;
            if (repeats.get() >= COLLECTIONS_PER_VIEW || nowNanos - collectedAtNanos < pause) {
                return false;
            }
            Mappings.Usage all = total();
            return (all.retiredBytes() > Math.max((all.bytes() - all.retiredBytes()) / 2, MOST_RETIRED_BYTES)
                    || all.retiredFiles() > Math.min(MOST_RETIRED_FILES, maxMappings / 4)) && collect(nowNanos);
        } finally {
            turn.unlock();
        }
    }

    /**
     * Unmaps old versions because a disk is full, and returns whether it has collected. Consumers that ask together
     * share a collection. While the program keeps old states, the pause between collections doubles up to a minute.
     */
    boolean release(long nowNanos) {
        turn.lock();
        try {
            int done = repeats.get();
            long pause = Math.min(FIRST_PAUSE_NANOS << Math.min(done, 10), PAUSE_NANOS);
            return total().retiredFiles() > 0 && (done == 0 || nowNanos - collectedAtNanos >= pause)
                    && collect(nowNanos);
        } finally {
            turn.unlock();
        }
    }

    private Mappings.Usage total() {
        var all = new Mappings.Usage(0, 0, 0);
        for (Mappings member : members) {
            Mappings.Usage one = member.collectable();
            if (one == null) {
                members.remove(member);
            } else {
                all = new Mappings.Usage(all.bytes() + one.bytes(), all.retiredBytes() + one.retiredBytes(),
                        all.retiredFiles() + one.retiredFiles());
            }
        }
        return all;
    }

    private boolean collect(long nowNanos) {
        long begun = System.nanoTime();
        repeats.incrementAndGet();
        var queue = new ReferenceQueue<>();
        var witness = new WeakReference<>(new Object(), queue);
        System.gc();
        try {
            if (!witness.refersTo(null) && !isIgnored) {
                System.getLogger("hollowcast").log(System.Logger.Level.WARNING, "old versions stay mapped: " + IGNORED);
            }
            isIgnored = !witness.refersTo(null);
            if (!isIgnored) {
                queue.remove(1000);
                awaitUnmapping();
            }
        } catch (InterruptedException stray) {
            // The agent asks again if the disk is still full.
        }
        collectedAtNanos = nowNanos + (System.nanoTime() - begun);
        return true;
    }

    /** One thread of the JVM unmaps the buffers after a collection, before or after it has passed on the witness. */
    private static void awaitUnmapping() throws InterruptedException {
        Thread handler = Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().equals("Reference Handler")).findAny().orElse(null);
        for (int millis = 0; millis < (handler == null ? 200 : 5000); millis++) {
            StackTraceElement[] stack = handler == null ? new StackTraceElement[0] : handler.getStackTrace();
            if (stack.length > 0 && stack[0].getMethodName().equals("waitForReferencePendingList")) {
                return;
            }
            Thread.sleep(1);
        }
    }
}
