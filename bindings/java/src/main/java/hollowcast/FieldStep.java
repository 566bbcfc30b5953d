package hollowcast;

/**
 * One call of a decoder in a {@link StructPlan}. It is a record because the JIT compiler trusts that the fields of a
 * record never change, and so can treat them as constants.
 *
 * @param passed the number of pointers that lie behind the decoder when it comes to this step
 * @param pointer that of the field, or -1 for a field in the data section
 * @param isPlainText see {@link FieldPlan#isPlainText}
 */
record FieldStep(FieldPlan field, int passed, int pointer, boolean isPlainText) { }
