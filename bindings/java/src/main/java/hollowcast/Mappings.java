package hollowcast;

import java.io.IOException;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.HashMap;
import java.util.Map;

/** Maps the files of a consumer, and counts those that are still mapped. */
final class Mappings {
    private final Collector collector;
    private final ReferenceQueue<ByteBuffer> collected = new ReferenceQueue<>();
    private final Map<Identity, Mapping> mapped = new HashMap<>();
    private long bytes;
    private long currentBytes;
    private int currentFiles;
    private boolean isClosed;

    /** The files of all states, and those that only old states need. */
    record Usage(long bytes, long retiredBytes, int retiredFiles) { }

    /** A damaged file is replaced under its name, so the name alone does not tell that a mapping is still good. */
    private record Identity(Path path, Object inode, int length) { }

    private final class Mapping extends WeakReference<ByteBuffer> {
        private final Identity file;

        Mapping(ByteBuffer buffer, Identity file) {
            super(buffer, collected);
            this.file = file;
        }
    }

    Mappings(Collector collector) {
        this.collector = collector;
        collector.add(this);
    }

    /** Maps a file, unless that very file is still mapped. It fails if the file is not whole. */
    ByteBuffer map(Path path, int length) throws IOException {
        BasicFileAttributes found = Files.readAttributes(path, BasicFileAttributes.class);
        if (found.size() != length) {
            throw new IOException(path + " does not have " + length + " bytes");
        }
        var identity = new Identity(path, found.fileKey(), length);
        ByteBuffer buffer = find(identity);
        if (buffer == null) {
            collector.admit(path);
            try (FileChannel file = FileChannel.open(path)) {
                // Lookups should not pay for page faults.
                buffer = file.map(FileChannel.MapMode.READ_ONLY, 0, length).load().order(ByteOrder.LITTLE_ENDIAN);
                add(new Mapping(buffer, identity));
            }
        }
        return buffer;
    }

    private synchronized ByteBuffer find(Identity file) {
        return mapped.containsKey(file) ? mapped.get(file).get() : null;
    }

    private synchronized void add(Mapping mapping) {
        if (mapped.put(mapping.file, mapping) == null) {
            bytes += mapping.file.length;
            collector.countFiles(1);
        }
        collector.noteRetirement();
    }

    /** Returns the reference that was made when a file was mapped. */
    synchronized WeakReference<ByteBuffer> referenceTo(ByteBuffer file) {
        return mapped.values().stream().filter(mapping -> mapping.refersTo(file)).findAny().orElseThrow();
    }

    synchronized void show(State state) {
        currentBytes = state.files.values().stream().mapToLong(ByteBuffer::capacity).sum();
        currentFiles = state.files.size();
        collector.noteRetirement();
    }

    /** Notes that the consumer has ended, so that its last state is old too. */
    synchronized void close() {
        isClosed = true;
        collector.noteRetirement();
    }

    synchronized Usage usage() {
        for (var gone = (Mapping) collected.poll(); gone != null; gone = (Mapping) collected.poll()) {
            if (mapped.remove(gone.file, gone)) {
                bytes -= gone.file.length;
                collector.countFiles(-1);
            }
        }
        return new Usage(bytes, bytes - currentBytes, mapped.size() - currentFiles);
    }

    /** Returns what a collection might free, or null if there will never be anything. */
    synchronized Usage collectable() {
        Usage usage = usage();
        return !isClosed ? usage : mapped.isEmpty() ? null : new Usage(bytes, bytes, mapped.size());
    }
}
