package hollowcast;

import static java.nio.charset.StandardCharsets.UTF_8;

import hollowcast.ValueType.Kind;
import java.nio.ByteBuffer;

/**
 * A value as it lies in a file, whatever its label says.
 *
 * @param bits as in {@link Values}
 */
record Stored(ValueType type, ByteBuffer file, long bits) {
    /** Returns null for a field without a value. */
    static Stored of(Struct struct, Slot slot) {
        Struct holder = struct.holder(slot);
        if (holder == null) {
            return null;
        }
        long bits = slot.type().isPointer() ? holder.targetOrDefault(slot) : holder.bits(slot);
        return of(slot.type(), holder.source(slot), bits);
    }

    static Stored of(ValueType type, ByteBuffer file, long bits) {
        boolean isNull = type.isPointer() ? bits == Values.NULL : type.width() == 0;
        return isNull ? null : new Stored(type, file, bits);
    }

    int size() {
        return Values.size(file, bits);
    }

    Stored element(int index) {
        return of(type.element(), file, Values.element(type.element(), file, (int) bits, index));
    }

    Struct struct() {
        return new Struct(file, type.layout(), (int) bits, (int) (bits >>> 32));
    }

    String text() {
        return Values.text(type, file, bits);
    }

    /** Returns the bytes of a Text, of Data, or of the name of an enumerant. */
    ByteBuffer bytes() {
        return type.kind() == Kind.ENUM
                ? ByteBuffer.wrap(text().getBytes(UTF_8)) : file.slice((int) bits, Values.length(type, bits));
    }
}
