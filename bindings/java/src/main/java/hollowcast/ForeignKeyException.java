package hollowcast;

/** A key belongs to a {@linkplain ConsumerBuilder#part part} that the consumer does not hold. It may exist there. */
public final class ForeignKeyException extends RuntimeException {
    private static final long serialVersionUID = 1;

    private final int part;

    ForeignKeyException(Table table, int part) {
        super("the key belongs to partition " + part + "/" + table.partCount() + " of " + table.name()
                + ", but this consumer holds partition " + table.part() + "/" + table.partCount());
        this.part = part;
    }

    /** Returns the part that has the key, from 0. */
    public int part() {
        return part;
    }
}
