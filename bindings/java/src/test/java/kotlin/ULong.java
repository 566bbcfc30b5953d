package kotlin;

/** Stands in for the box of Kotlin's unsigned long. Java cannot declare the method that marks a value class. */
public final class ULong {
    private long value;

    @Override
    public String toString() {
        return Long.toUnsignedString(value);
    }
}
