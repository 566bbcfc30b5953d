package hollowcast;

/** Reads the primary keys of {@linkplain Numbering numbered} rows, for one thread. Most are in the same part. */
final class RowKeys {
    private final Table table;
    private Part part;
    private long firstRow;
    /** Is null if the keys of the part have to be read as fields. */
    private PackedKey packed;

    RowKeys(Table table) {
        this.table = table;
    }

    /** Returns the bytes of the key in a row. */
    byte[] of(long row) {
        if (part == null || row < firstRow || row - firstRow >= part.count()) {
            int number = table.numbering.partOf(row);
            part = table.parts[number];
            firstRow = table.numbering.firstRowOf(number);
            packed = part.packed() == null ? null : PackedKey.in(part.packed(), table.key);
        }
        int inPart = (int) (row - firstRow);
        byte[] bytes = packed == null ? null : packed.read(inPart);
        return bytes != null ? bytes : Keys.of(part.record(inPart), table.key);
    }
}
