package hollowcast;

import static java.nio.charset.StandardCharsets.UTF_8;

import hollowcast.ValueType.Kind;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Turns stored values into objects.
 *
 * <p>A stored value is a long: the bits of a number, or a target. A target has the upper half of a pointer, and in its
 * lower half the position in the file to which that points.
 */
final class Values {
    /** The target of a null pointer. */
    static final long NULL = -1;
    /** Marks a list of structs, which begins with a word that has their number and size. */
    static final int COMPOSITE_LIST = 7;
    /** Marks a list of texts, bytes or lists. */
    static final int POINTER_LIST = 6;
    /** The number of binary digits that a float holds. */
    private static final int FLOAT_DIGITS = 24;
    private static final int DOUBLE_DIGITS = 53;

    private Values() { }

    static long target(ByteBuffer file, int at) {
        long pointer = file.getLong(at);
        return pointer == 0 ? NULL : pointer & 0xFFFFFFFF00000000L | at + 8 + 8 * ((int) pointer >> 2);
    }

    /** Returns the number of bytes in a Text or in Data. */
    static int length(ValueType type, long target) {
        int length = target == NULL ? 0 : (int) (target >>> 35);
        return type.kind() == Kind.TEXT ? Math.max(length - 1, 0) : length;
    }

    /** Tells whether a Text or Data is not null, and consists of the bytes from a position on. */
    static boolean hasBytes(ValueType type, ByteBuffer file, long target, byte[] bytes, int from) {
        return target != NULL && length(type, target) == bytes.length - from
                && Keys.isEqual(file, (int) target, bytes, from, bytes.length - from);
    }

    static String text(ValueType type, ByteBuffer file, long stored) {
        if (type.kind() != Kind.ENUM) {
            // Only unpacked values are on the heap.
            return file.hasArray() ? new String(file.array(), (int) stored, length(type, stored), UTF_8)
                    : new String(bytes(type, file, stored), UTF_8);
        }
        return stored < type.enumerants().size() ? type.enumerants().get((int) stored) : Long.toString(stored);
    }

    /** Throws unless the values of a type can be read as a class. */
    static void check(Slot slot, ValueType type, Class<?> wanted) {
        if (!fits(type, wanted)) {
            throw misfit(slot, type, wanted);
        }
    }

    static boolean fits(ValueType type, Class<?> wanted) {
        Kind kind = type.kind();
        return wanted == Object.class || wanted == type.natural()
                || wanted == String.class && (kind == Kind.TEXT || kind == Kind.ENUM)
                || (wanted == Long.class || wanted == Integer.class) && type.isInteger()
                || wanted == BigInteger.class && type.isInteger()
                || (wanted == Double.class || wanted == Float.class || wanted == BigDecimal.class) && type.isNumber()
                || wanted == byte[].class && kind == Kind.TEXT
                || wanted == List.class && kind == Kind.LIST
                || wanted == Map.class && type.mapKey() != null;
    }

    static IllegalArgumentException misfit(Slot slot, ValueType type, Class<?> wanted) {
        String subject = type == slot.type() ? slot.toString() : "an element of " + slot;
        return new IllegalArgumentException(subject + " is " + type + ", which cannot be read as "
                + wanted.getSimpleName() + "; read it as " + type.natural().getSimpleName());
    }

    /** Reads a value that is not null, as a class that has passed {@link #check}. */
    static Object read(Slot slot, ValueType type, ByteBuffer file, long stored, Class<?> asked) {
        Class<?> wanted = asked == Object.class ? type.natural() : asked;
        return switch (type.kind()) {
            case UNKNOWN -> null;
            case VOID -> Map.of();
            case BOOL -> stored != 0;
            case DATA -> bytes(type, file, stored);
            case STRUCT -> new Struct(file, type.layout(), (int) stored, (int) (stored >>> 32));
            case LIST -> wanted == Map.class
                    ? map(type, list(slot, type, file, stored, Struct.class))
                    : list(slot, type, file, stored, Object.class);
            default -> {
                Object value = scalar(slot, type, file, stored, wanted);
                if (!asked.isInstance(value)) {
                    throw new ArithmeticException(slot + " is " + value + ", which is no " + asked.getSimpleName());
                }
                yield value;
            }
        };
    }

    /** Returns a value that does not fit the wanted class as another class. */
    private static Object scalar(Slot slot, ValueType type, ByteBuffer file, long stored, Class<?> wanted) {
        if (type.logical() != null && wanted == type.natural()) {
            return type.logical().parse(type.isNumber() ? digits(type, stored) : text(type, file, stored));
        } else if (wanted == String.class) {
            return text(type, file, stored);
        } else if (wanted == byte[].class) {
            return bytes(type, file, stored);
        } else if (wanted == Long.class) {
            return type.toLong(stored);
        } else if (wanted == Integer.class) {
            return toInt(slot, type, stored);
        } else if (wanted == BigInteger.class) {
            return type.toBigInteger(stored);
        } else if (wanted == Float.class) {
            return toFloat(slot, type, stored);
        } else if (wanted == BigDecimal.class && Double.isFinite(type.toDouble(stored))) {
            return new BigDecimal(digits(type, stored));
        }
        return toDouble(slot, type, stored);
    }

    static int toInt(Slot slot, ValueType type, long bits) {
        long number = type.toLong(bits);
        if ((int) number != number || number < 0 && type.kind() == Kind.UINT) {
            throw new ArithmeticException(slot + " is " + digits(type, bits) + ", which is too large for an int");
        }
        return (int) number;
    }

    /** Throws if an integer would be rounded. The subject names the value in the message. */
    static double toDouble(Object subject, ValueType type, long bits) {
        if (type.kind() != Kind.FLOAT) {
            checkDigits(subject, type, bits, DOUBLE_DIGITS);
        }
        return type.toDouble(bits);
    }

    /** Like {@link #toDouble}. It rounds a Float64, but throws if that would become infinite or zero. */
    static float toFloat(Object subject, ValueType type, long bits) {
        if (type.kind() != Kind.FLOAT) {
            checkDigits(subject, type, bits, FLOAT_DIGITS);
        }
        return ScalarReadings.toFloat(type.toDouble(bits));
    }

    private static void checkDigits(Object subject, ValueType type, long bits, int digits) {
        long size = type.kind() == Kind.INT ? Math.abs(type.toLong(bits)) : bits;
        if (Long.SIZE - Long.numberOfLeadingZeros(size) - Long.numberOfTrailingZeros(size) > digits) {
            throw new IllegalArgumentException(subject + " is " + digits(type, bits) + ", which a "
                    + (digits == FLOAT_DIGITS ? "float" : "double") + " would round; read it as an integer");
        }
    }

    private static String digits(ValueType type, long bits) {
        if (type.kind() != Kind.FLOAT) {
            return type.toBigInteger(bits).toString();
        }
        return type.width() == 32 ? Float.toString((float) type.toDouble(bits)) : Double.toString(type.toDouble(bits));
    }

    static byte[] bytes(ValueType type, ByteBuffer file, long target) {
        byte[] bytes = new byte[length(type, target)];
        file.get((int) target, bytes);
        return bytes;
    }

    static <T> List<T> list(Slot slot, ValueType type, ByteBuffer file, long target, Class<T> wanted) {
        return new Elements<>(slot, type.element(), file, (int) target, size(file, target), wanted);
    }

    /** Returns the number of elements in a list. */
    static int size(ByteBuffer file, long target) {
        boolean isComposite = (target >>> 32 & 7) == COMPOSITE_LIST;
        return isComposite ? file.getInt((int) target) >>> 2 : (int) (target >>> 35);
    }

    /** Returns a stored element of the list at a position. */
    static long element(ValueType type, ByteBuffer file, int at, int index) {
        if (type.kind() == Kind.STRUCT) {
            int shape = file.getInt(at + 4);
            return (long) shape << 32 | at + 8 + index * Struct.bytesOf(shape);
        } else if (type.isPointer()) {
            return target(file, at + 8 * index);
        }
        long position = (long) index * type.width();
        return type.width() == 0 ? 0 : type.truncate(file.getLong(at + 8 * (int) (position >>> 6)) >>> position);
    }

    /** Returns the elements of a list from {@link #read} as another class, which must fit them. */
    static <T> ValueList<T> as(Object list, Class<T> wanted) {
        Elements<?> old = (Elements<?>) list;
        check(old.slot, old.type, wanted);
        return new Elements<>(old.slot, old.type, old.file, old.at, old.size, wanted);
    }

    /** Returns the words of a list from {@link #read} whose elements are no pointers. */
    static ByteBuffer wordsOf(Object list) {
        Elements<?> elements = (Elements<?>) list;
        int bytes = (int) (((long) elements.size * elements.type.width() + 63) / 64 * 8);
        return elements.file.slice(elements.at, bytes).order(ByteOrder.LITTLE_ENDIAN);
    }

    private static Map<Object, Object> map(ValueType type, List<Struct> elements) {
        List<Slot> slots = type.element().layout().slots;
        Slot key = type.element().layout().at(type.mapKey());
        var map = new LinkedHashMap<Object, Object>();
        for (Struct element : elements) {
            Object value = element;
            if (type.isEntry()) {
                value = slots.size() > 1 ? element.get(slots.get(1), Object.class) : null;
            }
            map.put(element.get(key, Object.class), value);
        }
        return ValueMap.of(map);
    }

    /** A list that reads its elements from the file when they are asked for. */
    private static final class Elements<T> extends ValueList<T> {
        private final Slot slot;
        private final ValueType type;
        private final ByteBuffer file;
        private final int at;
        private final int size;
        private final Class<T> wanted;

        Elements(Slot slot, ValueType type, ByteBuffer file, int at, int size, Class<T> wanted) {
            this.slot = slot;
            this.type = type;
            this.file = file;
            this.at = at;
            this.size = size;
            this.wanted = wanted;
        }

        @Override
        public int size() {
            return size;
        }

        @Override
        @SuppressWarnings("unchecked") // The class was checked for the whole list.
        public T get(int index) {
            Objects.checkIndex(index, size);
            long stored = element(type, file, at, index);
            if (type.kind() == Kind.STRUCT) {
                return (T) new Struct(file, type.layout(), (int) stored, (int) (stored >>> 32));
            } else if (wanted == String.class && stored != NULL) {
                return (T) text(type, file, stored);
            }
            return type.isPointer() && stored == NULL ? null : wanted.cast(read(slot, type, file, stored, wanted));
        }

        @Override
        Object exported(int index) {
            return new JsonTree.Labelled(Stored.of(type, file, element(type, file, at, index)), slot.label());
        }
    }
}
