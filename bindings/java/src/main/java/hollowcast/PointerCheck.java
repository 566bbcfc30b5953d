package hollowcast;

import static hollowcast.PackedRows.insist;

import hollowcast.ValueType.Kind;
import java.nio.ByteBuffer;

/**
 * Throws if reading an unpacked value as its type would leave its buffer, or take too long. A packed section knows no
 * schema, so damage can put any pointer in any field.
 */
final class PointerCheck {
    static final int MOST_DEPTH = 256;

    private final ByteBuffer file;
    /** In words. The structs of a list count twice, and an element without bits thrice: a row may have 2^19. */
    private long budget = 3 << 19;

    PointerCheck(ByteBuffer file) {
        this.file = file;
    }

    /** Returns a check of another buffer, with the rest of the budget. */
    PointerCheck continuedIn(ByteBuffer other) {
        var next = new PointerCheck(other);
        next.budget = budget;
        return next;
    }

    void struct(Struct struct, int depth) {
        for (Slot slot : struct.layout.slots) {
            if (slot.type().isPointer() && struct.holder(slot) != null) {
                value(slot.type(), struct.target(slot), depth + 1);
            }
        }
    }

    void value(ValueType type, long target, int depth) {
        if (target == Values.NULL) {
            return;
        }
        int at = (int) target;
        int upper = (int) (target >>> 32);
        insist(depth <= MOST_DEPTH);
        if (type.kind() == Kind.STRUCT) {
            take(at, Struct.bytesOf(upper));
            struct(new Struct(file, type.layout(), at, upper), depth);
        } else if (type.kind() == Kind.LIST) {
            ValueType element = type.element();
            boolean hasTag = element.kind() == Kind.STRUCT && upper >>> 3 > 0 || (upper & 7) == 7;
            take(at, hasTag ? 8 : 0);
            int size = Values.size(file, target);
            int shape = hasTag && element.kind() == Kind.STRUCT ? file.getInt(at + 4) : 0;
            long bits = element.kind() == Kind.STRUCT ? 8L * Struct.bytesOf(shape)
                    : element.isPointer() ? 64 : element.width();
            budget -= bits == 0 ? 3L * size : 0;
            take(hasTag ? at + 8 : at, (size * bits + 63) / 64 * 8);
            boolean hasPointers = element.kind() == Kind.STRUCT ? shape >>> 16 > 0 : element.isPointer();
            for (int index = 0; hasPointers && index < size; index++) {
                value(element, Values.element(element, file, at, index), depth + 1);
            }
        } else {
            take(at, upper >>> 3);
        }
    }

    private void take(int at, long bytes) {
        budget -= (bytes + 7) / 8;
        insist(at >= 0 && bytes <= file.capacity() - at && budget >= 0);
    }
}
