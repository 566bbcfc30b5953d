package hollowcast;

/**
 * Reads one field of a class, and names it in errors.
 *
 * @param primitive the type of the field if that cannot be null; otherwise null
 * @param position the index among the values from which the object is built
 * @param value null unless the field has a slot of its own
 * @param nullWarning is run when the value is null; null if the field may be
 */
record FieldPlan(String name, Class<?> primitive, int position, ValuePlan value, Runnable nullWarning) {
    /** Puts a value that was read in its place. */
    void store(Object[] values, Object read) {
        if (read == null && primitive != null) {
            throw new IllegalArgumentException(
                    "the value is null; declare the field as " + Scalars.boxed(primitive).getSimpleName());
        } else if (read == null && nullWarning != null) {
            nullWarning.run();
        }
        values[position] = read;
    }

    /** Adds the name of the field to a failure that does not tell its place yet. */
    RuntimeException explain(RuntimeException failure) {
        return failure instanceof HollowcastException || failure instanceof ForeignKeyException
                || failure instanceof Misfit ? failure : new Misfit(name, failure);
    }
}
