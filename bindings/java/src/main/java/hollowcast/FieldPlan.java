package hollowcast;

/**
 * Reads one field of a class, and names it in errors.
 *
 * @param nullable how to declare the field so that it can be null; null if it can be already
 * @param position the index among the values from which the object is built
 * @param value null unless the field has a slot of its own
 */
record FieldPlan(String name, String nullable, int position, ValuePlan value) {
    /** Puts a value that was read in its place. */
    void store(Object[] values, Object read) {
        if (read == null && nullable != null) {
            throw new IllegalArgumentException("the value is null; declare the field as " + nullable);
        }
        values[position] = read;
    }

    /** Adds the name of the field to a failure that does not tell its place yet. */
    RuntimeException explain(RuntimeException failure) {
        return failure instanceof HollowcastException || failure instanceof ForeignKeyException
                || failure instanceof Misfit ? failure : new Misfit(name, failure);
    }
}
