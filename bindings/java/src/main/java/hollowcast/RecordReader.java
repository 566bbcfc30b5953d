package hollowcast;

import java.util.function.Function;

/** Makes the result of a search from a record, which is never null. */
interface RecordReader<T> extends Function<Struct, T> {
    RecordReader<Struct> STRUCTS = record -> record;

    /** Reads the row at a position if its key, which is one text without a default, has these bytes; or else null. */
    default T readIfKey(Part part, int position, Slot key, byte[] bytes) {
        Struct record = part.recordAt(position);
        return record.hasText(key, bytes, Integer.BYTES) ? apply(record) : null;
    }

    /** Builds the objects of a class without references. For a packed row, it compares the key in the same pass. */
    record Planned<T>(Class<T> type, ObjectPlan plan) implements RecordReader<T> {
        @Override
        public T apply(Struct record) {
            return type.cast(plan.create(record, null));
        }

        @Override
        public T readIfKey(Part part, int position, Slot key, byte[] bytes) {
            if (part.packed() == null || key.outer() != null || key.conditions() != null) {
                return RecordReader.super.readIfKey(part, position, key, bytes);
            }
            Object[] values = new PackedDecoder(new Unpacker(part.packed(), position, null), null)
                    .recordWithKey(plan.allFields, key, bytes);
            return values == null ? null : type.cast(plan.build(values));
        }
    }
}
