package hollowcast;

import hollowcast.ValueType.Kind;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Compares structs as {@code hollowcast diff} does, and lets byte arrays in collections count by their content. */
final class Content {
    private static final int MULTIPLIER = 0x9E3779B9;

    private Content() { }

    /** Matches fields by name. One that only one struct has must be null, or have its default. */
    static boolean same(Struct first, Struct second) {
        Struct one = first.unpacked();
        Struct other = second.unpacked();
        for (Slot slot : one.layout.slots) {
            Slot twin = one.layout == other.layout ? slot : other.layout.namesake(slot);
            if (twin == null ? !isUnset(one, slot) : !same(one, slot, other, twin)) {
                return false;
            }
        }
        return one.layout == other.layout || other.layout.slots.stream()
                .allMatch(slot -> one.layout.namesake(slot) != null || isUnset(other, slot));
    }

    /** Leaves out the fields that another version may lack, and does not depend on their order. */
    static int hash(Struct given) {
        Struct struct = given.unpacked();
        int sum = 0;
        for (Slot slot : struct.layout.slots) {
            Stored value = Stored.of(struct, slot);
            if (!isDefault(value, slot)) {
                sum += Integer.rotateLeft(hash(value) * MULTIPLIER ^ slot.steps().hashCode(), 15) * MULTIPLIER;
            }
        }
        return sum;
    }

    /** Returns an object that is equal for byte arrays with equal content. */
    static Object comparable(Object value) {
        return value instanceof byte[] bytes ? ByteBuffer.wrap(bytes) : value;
    }

    /** Prints a value as Java does, but byte arrays with their content. */
    static String text(Object value) {
        if (value instanceof List<?> elements) {
            return elements.stream().map(Content::text).collect(Collectors.joining(", ", "[", "]"));
        } else if (value instanceof Map<?, ?> entries) {
            return entries.entrySet().stream().map(entry -> text(entry.getKey()) + "=" + text(entry.getValue()))
                    .collect(Collectors.joining(", ", "{", "}"));
        }
        return value instanceof byte[] bytes ? Arrays.toString(bytes) : String.valueOf(value);
    }

    private static boolean same(Struct one, Slot slot, Struct other, Slot twin) {
        Stored value = Stored.of(one, slot);
        return same(value, Stored.of(other, twin)) && (value != null || isChosen(one, slot) == isChosen(other, twin));
    }

    private static boolean isUnset(Struct struct, Slot slot) {
        return isDefault(Stored.of(struct, slot), slot) && !isChosen(struct, slot);
    }

    private static boolean isDefault(Stored value, Slot slot) {
        ByteBuffer message = slot.defaultMessage();
        return value == null || !slot.type().isPointer() && value.bits() == slot.defaultBits()
                || message != null && same(value, Stored.of(slot.type(), message, Values.target(message, 0)));
    }

    /** Tells whether a field is set although it is not the first member of its union, which counts even for Void. */
    private static boolean isChosen(Struct struct, Slot slot) {
        boolean isLater = false;
        for (int at = 1; slot.conditions() != null && at < slot.conditions().length; at += 2) {
            isLater |= slot.conditions()[at] != 0;
        }
        return isLater && struct.holder(slot) != null;
    }

    private static boolean same(Stored one, Stored other) {
        if (one == null || other == null) {
            return one == other;
        }
        ValueType type = one.type();
        ValueType otherType = other.type();
        if (type.kind() != otherType.kind() || type.width() != otherType.width()) {
            // After a break, values of different types are the same if they are printed alike.
            return Json.of(one).equals(Json.of(other));
        } else if (type.kind() == Kind.LIST) {
            boolean isSame = one.size() == other.size();
            for (int at = 0; isSame && at < one.size(); at++) {
                isSame = same(one.element(at), other.element(at));
            }
            return isSame;
        } else if (type.kind() == Kind.STRUCT) {
            return same(one.struct(), other.struct());
        }
        return type.isPointer() || type.enumerants() != otherType.enumerants()
                ? one.bytes().equals(other.bytes()) : one.bits() == other.bits();
    }

    private static int hash(Stored value) {
        return value == null ? 0 : switch (value.type().kind()) {
            case STRUCT -> hash(value.struct());
            case TEXT, DATA, ENUM -> value.bytes().hashCode();
            case LIST -> {
                int hash = 1;
                for (int at = 0; at < value.size(); at++) {
                    hash = 31 * hash + hash(value.element(at));
                }
                yield hash;
            }
            default -> Long.hashCode(value.type().toLong(value.bits()));
        };
    }
}
