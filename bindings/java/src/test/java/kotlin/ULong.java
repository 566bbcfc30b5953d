package kotlin;

/** Stands in for the box of Kotlin's unsigned long. */
public final class ULong {
    private long data;

    @Override
    public String toString() {
        return Long.toUnsignedString(data);
    }
}
