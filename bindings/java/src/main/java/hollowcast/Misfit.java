package hollowcast;

/** A value that cannot be stored or read. The message names its field already. */
final class Misfit extends IllegalArgumentException {
    private static final long serialVersionUID = 1;

    Misfit(String field, RuntimeException cause) {
        super(field + ": " + (cause instanceof IllegalArgumentException ? cause.getMessage() : cause), cause);
    }
}
