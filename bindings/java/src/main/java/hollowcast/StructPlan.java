package hollowcast;

import java.util.Comparator;
import java.util.List;

/** The wanted fields of a struct, arranged so that a decoder passes over it once and skips all others. */
final class StructPlan {
    /** A loop over a class with more fields builds no columns, since they would seldom all fit. */
    static final int MOST_COLUMNS = 4;

    /** Whether the fields are few, and none is a pointer. */
    final boolean suitsColumns;
    /** Tells for each data word, up to the last that is needed, whether a field or its presence depends on it. */
    final boolean[] wantedWords;
    /** The fields that are pointers, in stored order. */
    final FieldPlan[] pointers;
    /** The offset of the first of them, or MAX_VALUE if there is none. */
    final int firstPointer;
    private final FieldPlan[] data;
    private final int valueCount;

    StructPlan(List<FieldPlan> fields, int valueCount) {
        this.valueCount = valueCount;
        data = fields.stream().filter(field -> !field.value().type().isPointer()).toArray(FieldPlan[]::new);
        pointers = fields.stream().filter(field -> field.value().type().isPointer())
                .sorted(Comparator.comparingInt(field -> field.value().slot().offset())).toArray(FieldPlan[]::new);
        firstPointer = pointers.length == 0 ? Integer.MAX_VALUE : pointers[0].value().slot().offset();
        suitsColumns = pointers.length == 0 && data.length <= MOST_COLUMNS;
        wantedWords = Slot.wordsOf(fields.stream().map(field -> field.value().slot()).toList());
    }

    /** Returns the values for an object from the columns of a record's shard, or null if it lacks one of them. */
    Object[] readColumns(Struct record, int row, ObjectGraph graph) {
        Column[] columns = new Column[data.length];
        for (int at = 0; at < data.length; at++) {
            columns[at] = record.column(data[at].value().slot());
            if (columns[at] == null) {
                return null;
            }
        }
        Object[] values = new Object[valueCount];
        for (int at = 0; at < data.length; at++) {
            ValuePlan value = data[at].value();
            long code = columns[at].code(row);
            try {
                data[at].store(values,
                        code == 0 ? value.reading().absent() : value.readBits(columns[at].bits(code), graph));
            } catch (RuntimeException failure) {
                throw data[at].explain(failure);
            }
        }
        return values;
    }

    /** Returns the values for an object, to which the decoder still has to add those of the pointers. */
    Object[] readData(long[] words, ObjectGraph graph) {
        Object[] values = new Object[valueCount];
        for (FieldPlan field : data) {
            try {
                field.store(values, field.value().readData(words, graph));
            } catch (RuntimeException failure) {
                throw field.explain(failure);
            }
        }
        return values;
    }
}
