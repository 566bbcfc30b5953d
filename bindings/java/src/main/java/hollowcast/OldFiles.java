package hollowcast;

import java.lang.foreign.MemorySegment;
import java.lang.ref.Reference;
import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * The files that a state with packed rows has replaced: plain shards, and what was compacted. The program may keep
 * records of them for ever, and the agent cannot take a page out of memory while a process has it in its page tables.
 */
final class OldFiles {
    /** The size up to which a file is left to the garbage collector. Each version replaces some of them. */
    private static final int SMALL_FILE = 32 << 10;

    /** The references are as old as their files. A younger one would keep its file through a concurrent collection. */
    private final List<WeakReference<ByteBuffer>> files = new ArrayList<>();

    /** Adds the files that a state with packed rows no longer has, and unloads all. A rollback can need one again. */
    void replace(State old, State next, Mappings mappings) {
        if (old != null && next.packedShards().findAny().isPresent()) {
            old.files.forEach((name, file) -> {
                if (file.capacity() > SMALL_FILE && next.files.get(name) != file) {
                    files.add(mappings.referenceTo(file));
                }
            });
        }
        files.removeIf(known -> next.files.values().stream().anyMatch(known::refersTo));
        unload();
    }

    /**
     * Leaves the files mapped, so their records stay valid. It does nothing during a forced collection, which would
     * take each file that is touched for alive.
     */
    void unload() {
        if (!files.isEmpty()) {
            Collector.OF_PROCESS.unlessCollecting(() -> files.removeIf(known -> !unload(known.get())));
        }
    }

    /** Returns false if the file is unmapped, or if the system refuses, as it does for locked memory. */
    private static boolean unload(ByteBuffer file) {
        try {
            if (file != null) {
                MemorySegment.ofBuffer(file).unload();
            }
            return file != null;
        } catch (RuntimeException refused) {
            System.getLogger("hollowcast").log(System.Logger.Level.WARNING,
                    "old rows stay in memory until a garbage collection finds them unused: " + refused);
            return false;
        } finally {
            Reference.reachabilityFence(file);
        }
    }
}
