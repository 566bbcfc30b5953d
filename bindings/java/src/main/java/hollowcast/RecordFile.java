package hollowcast;

import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;

/** A file of JSON lines, which several threads can write. */
final class RecordFile implements Closeable {
    private final OutputStream out;
    private final Fingerprints seen = new Fingerprints();

    RecordFile(Path path) throws IOException {
        out = new BufferedOutputStream(Files.newOutputStream(path), 1 << 16);
    }

    synchronized void add(byte[] line) throws IOException {
        out.write(line);
    }

    /** Adds a line unless this method has added an equal one, and tells whether it has. */
    boolean addOnce(byte[] line) throws IOException {
        boolean isNew = seen.add(line, 0);
        if (isNew) {
            add(line);
        }
        return isNew;
    }

    @Override
    public synchronized void close() throws IOException {
        seen.clear();
        out.close();
    }
}
