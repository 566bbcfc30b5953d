package hollowcast;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Supplier;

/** The rows of a {@link Term}, including dead ones. One thread uses it, since it remembers where it has looked last. */
final class RowSet {
    /** None is empty, and each ends before the next one begins. */
    private final List<RowList> lists = new ArrayList<>();
    private long size;
    private long lastRow;
    private int list;
    private int place;

    /** Takes lists from different runs, up to the first null. */
    RowSet(Supplier<RowList> found) {
        for (RowList rows; (rows = found.get()) != null;) {
            if (rows.size() > 0) {
                lists.add(rows);
                size += rows.size();
            }
        }
        lists.sort(Comparator.comparingLong(rows -> rows.get(0)));
    }

    long size() {
        return size;
    }

    Supplier<RowList> lists() {
        return RowList.inTurn(lists);
    }

    /** It is fastest if the rows are asked for in ascending order. */
    boolean contains(long row) {
        if (row < lastRow) {
            list = 0;
            place = 0;
        }
        lastRow = row;
        for (; list < lists.size(); list++, place = 0) {
            RowList rows = lists.get(list);
            place = rows.seek(row, place);
            if (place < rows.size()) {
                return rows.get(place) == row;
            }
        }
        return false;
    }
}
