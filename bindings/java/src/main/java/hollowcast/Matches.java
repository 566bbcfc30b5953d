package hollowcast;

import hollowcast.Run.Group;
import java.util.Iterator;
import java.util.NoSuchElementException;

/**
 * Iterates over the records of one key in a hash index: first in its runs of cells, and then in those with keys.
 *
 * <p>A cell only suggests a row. The reader compares the key and builds its result in one pass over that row, so the
 * result exists before {@link #next} is called.
 */
final class Matches<T> implements Iterator<T> {
    private final CellRun[] cellRuns;
    private final Run[] runs;
    private final byte[] key;
    private final String text;
    private final long hash;
    private final RecordReader<T> reader;
    /** Counts through the runs of both kinds. */
    private int nextRun;
    /** The positions of the cells or row numbers that are left in the current run. */
    private int at;
    private int end;
    private T ahead;
    /** Takes the place of a record that cannot be read, so that a program can skip it. */
    private RuntimeException failure;

    /** {@code text} is the key as the program has passed it, if that is how it is stored; otherwise null. */
    Matches(CellRun[] cellRuns, Run[] runs, byte[] key, String text, long hash, RecordReader<T> reader) {
        this.cellRuns = cellRuns;
        this.runs = runs;
        this.key = key;
        this.text = text;
        this.hash = hash;
        this.reader = reader;
    }

    @Override
    public boolean hasNext() {
        while (ahead == null && failure == null) {
            if (at < end) {
                read();
            } else if (nextRun < cellRuns.length + runs.length) {
                beginRun();
            } else {
                return false;
            }
        }
        return true;
    }

    @Override
    public T next() {
        if (!hasNext()) {
            throw new NoSuchElementException();
        }
        T found = ahead;
        RuntimeException reason = failure;
        ahead = null;
        failure = null;
        if (reason != null) {
            throw reason;
        }
        return found;
    }

    private void beginRun() {
        int run = nextRun++;
        if (run < cellRuns.length) {
            int bucket = Part.scale(hash, cellRuns[run].buckets());
            end = cellRuns[run].startOf(bucket + 1);
            at = cellRuns[run].nextCandidate(cellRuns[run].startOf(bucket), end, hash);
        } else {
            Group group = runs[run - cellRuns.length].find(key, hash);
            at = group == null ? 0 : group.rows();
            end = group == null ? 0 : group.end();
        }
    }

    private void read() {
        int run = nextRun - 1;
        int position = at;
        at += Integer.BYTES;
        try {
            if (run < cellRuns.length) {
                at = cellRuns[run].nextCandidate(at, end, hash);
                ahead = cellRuns[run].read(position, hash, key, text, reader);
            } else {
                Struct record = runs[run - cellRuns.length].recordAt(position);
                ahead = record == null ? null : reader.apply(record);
            }
        } catch (RuntimeException unreadable) {
            failure = unreadable;
        }
    }
}
