package hollowcast;

/** A set of row numbers. Unlike a bitmap, it costs the same in a table of any size. */
final class SeenRows {
    /** Each row plus one. Zero is empty. */
    private long[] cells = new long[64];
    private int count;

    /** Adds a row, and tells whether it is new. */
    boolean add(long row) {
        if (!insert(row + 1)) {
            return false;
        }
        if (++count > cells.length / 2) {
            long[] old = cells;
            cells = new long[4 * old.length];
            for (long cell : old) {
                if (cell != 0) {
                    insert(cell);
                }
            }
        }
        return true;
    }

    private boolean insert(long cell) {
        int at = Part.scale(cell * 0x9E3779B97F4A7C15L, cells.length);
        for (; cells[at] != 0; at = at + 1 & cells.length - 1) {
            if (cells[at] == cell) {
                return false;
            }
        }
        cells[at] = cell;
        return true;
    }
}
