package hollowcast;

import java.util.Iterator;
import java.util.NoSuchElementException;

/** An iterator that finds out whether there is a further record by reading it. */
abstract class Cursor implements Iterator<Struct> {
    private Struct ahead;

    /** Returns the next record, or null at each call after the last one. */
    abstract Struct advance();

    @Override
    public boolean hasNext() {
        if (ahead == null) {
            ahead = advance();
        }
        return ahead != null;
    }

    @Override
    public Struct next() {
        if (!hasNext()) {
            throw new NoSuchElementException();
        }
        Struct record = ahead;
        ahead = null;
        return record;
    }
}
