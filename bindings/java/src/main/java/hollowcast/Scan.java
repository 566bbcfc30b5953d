package hollowcast;

import java.util.Iterator;
import java.util.NoSuchElementException;

/** Iterates over the live rows of a table that pass a filter. It chooses among 64 rows at once. */
final class Scan implements Iterator<Struct> {
    private final Part[] parts;
    private final Filter filter;
    private int nextPart;
    private Part part;
    private Filter.Sieve sieve;
    /** The first of the current 64 rows, and a bit for each of them that is yet to be returned. */
    private int first;
    private long chosen;

    Scan(Part[] parts, Filter filter) {
        this.parts = parts;
        this.filter = filter;
    }

    @Override
    public boolean hasNext() {
        return chosen != 0 || advance();
    }

    @Override
    public Struct next() {
        if (!hasNext()) {
            throw new NoSuchElementException();
        }
        int row = first + Long.numberOfTrailingZeros(chosen);
        chosen &= chosen - 1;
        return part.recordInScan(row);
    }

    private boolean advance() {
        while (chosen == 0) {
            if (part != null && part.count() - first > Long.SIZE) {
                first += Long.SIZE;
            } else if (nextPart < parts.length) {
                part = parts[nextPart++];
                sieve = filter.in(part);
                first = 0;
            } else {
                return false;
            }
            long live = part.liveFrom(first);
            chosen = live == 0 ? 0 : sieve.keep(first, live);
        }
        return true;
    }
}
