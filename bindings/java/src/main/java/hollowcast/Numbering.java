package hollowcast;

import java.util.stream.LongStream;

/** Numbers the rows of a table from part to part, so that the results of different indexes can be compared. */
final class Numbering {
    private final Part[] parts;
    /** The number of the first row in each part, and that of all rows. */
    private final long[] firstRows;
    private final boolean hasMarks;

    Numbering(Part[] parts) {
        this.parts = parts;
        firstRows = new long[parts.length + 1];
        boolean isMarked = false;
        for (int part = 0; part < parts.length; part++) {
            firstRows[part + 1] = firstRows[part] + parts[part].count();
            isMarked |= parts[part].marks() != null;
        }
        hasMarks = isMarked;
    }

    long firstRowOf(int part) {
        return firstRows[part];
    }

    /** Returns the last part that begins at or before a row, because an empty one begins where the next one does. */
    int partOf(long row) {
        int part = 0;
        for (int count = parts.length; count > 1; count -= count / 2) {
            part += firstRows[part + count / 2] <= row ? count / 2 : 0;
        }
        return part;
    }

    /** It does not prefetch the row, which costs more than it saves among many matches. */
    Struct record(long row) {
        int part = partOf(row);
        return parts[part].recordWithoutColumns((int) (row - firstRows[part]));
    }

    boolean isLive(long row) {
        if (!hasMarks) {
            return true;
        }
        int part = partOf(row);
        return (parts[part].marksOf((int) (row - firstRows[part])) & Part.DEAD) == 0;
    }

    /** Returns the rows of all records. */
    LongStream liveRows() {
        return LongStream.range(0, firstRows[parts.length]).filter(row -> {
            int part = partOf(row);
            return isLive(row) && !parts[part].isCopy((int) (row - firstRows[part]));
        });
    }

    /** Counts the rows that are not dead. It reads only those whose part has marks. */
    int countLive(RowList rows) {
        int live = rows.size();
        for (int from = 0; hasMarks && from < rows.size();) {
            int number = partOf(rows.get(from));
            int to = rows.seek(firstRows[number + 1], from + 1);
            Part part = parts[number];
            long first = firstRows[number];
            for (int at = part.marks() == null ? to : from; at < to; at++) {
                live -= part.marksOf((int) (rows.get(at) - first)) & Part.DEAD;
            }
            from = to;
        }
        return live;
    }
}
