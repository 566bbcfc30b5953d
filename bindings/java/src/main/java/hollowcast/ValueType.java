package hollowcast;

import java.math.BigInteger;
import java.util.List;
import java.util.Map;

/**
 * The type of a field, or of the elements of a list.
 *
 * @param width the number of bits of a value that is no pointer
 * @param logical the logical type, or null
 * @param mapKey the path from an element of a map to its key; null for all other types
 * @param isEntry whether the elements of a map consist of a key and a value
 */
record ValueType(Kind kind, int width, String name, Logical logical, ValueType element, Layout layout,
        List<String> enumerants, String mapKey, boolean isEntry, Class<?> natural) {

    /** The values of an unknown type, which a later release may add, are null. */
    enum Kind { UNKNOWN, VOID, BOOL, INT, UINT, FLOAT, ENUM, TEXT, DATA, LIST, STRUCT }

    static ValueType plain(String name, String label) {
        String digits = name.replaceAll("\\D", "");
        int width = digits.isEmpty() ? 0 : Integer.parseInt(digits);
        return switch (name) {
            case "Void" -> plain(Kind.VOID, 0, name, label, Map.class);
            case "Bool" -> plain(Kind.BOOL, 1, name, label, Boolean.class);
            case "Int8", "Int16", "Int32", "Int64" -> plain(Kind.INT, width, name, label, Long.class);
            case "UInt8", "UInt16", "UInt32" -> plain(Kind.UINT, width, name, label, Long.class);
            case "UInt64" -> plain(Kind.UINT, width, name, label, BigInteger.class);
            case "Float32" -> plain(Kind.FLOAT, width, name, label, Float.class);
            case "Float64" -> plain(Kind.FLOAT, width, name, label, Double.class);
            case "Text" -> plain(Kind.TEXT, 0, name, label, String.class);
            case "Data" -> plain(Kind.DATA, 0, name, label, byte[].class);
            default -> plain(Kind.UNKNOWN, 0, name, "", Object.class);
        };
    }

    private static ValueType plain(Kind kind, int width, String name, String label, Class<?> stored) {
        Logical logical = Logical.of(label);
        Class<?> natural = logical == null ? stored : logical.javaClass();
        return new ValueType(kind, width, name, logical, null, null, null, null, false, natural);
    }

    static ValueType enumeration(String name, List<String> enumerants) {
        return new ValueType(Kind.ENUM, 16, name, null, null, null, enumerants, null, false, String.class);
    }

    static ValueType struct(Layout layout) {
        return new ValueType(Kind.STRUCT, 0, layout.name, null, null, layout, null, null, false, Struct.class);
    }

    static ValueType list(ValueType element, String label, String collection) {
        boolean isEntry = element.kind == Kind.STRUCT && label.startsWith("map");
        String mapKey = isEntry ? "0" : collection.startsWith("map=") ? collection.substring("map=".length()) : null;
        Class<?> natural = isEntry && label.equals("map") ? Map.class : List.class;
        String name = "List(" + element.name + ")";
        return new ValueType(Kind.LIST, 0, name, null, element, null, null, mapKey, isEntry, natural);
    }

    /** Returns the stored name of a constant. An enum of Cap'n Proto spells SOLD_OUT as soldOut. */
    String enumerant(Enum<?> constant) {
        String own = constant.name();
        return kind != Kind.ENUM || enumerants.contains(own) ? own
                : enumerants.stream().filter(stored -> Layout.isSimilar(stored, own)).findFirst().orElse(own);
    }

    boolean isPointer() {
        return kind == Kind.TEXT || kind == Kind.LIST || kind == Kind.STRUCT || kind == Kind.DATA;
    }

    boolean isInteger() {
        return kind == Kind.INT || kind == Kind.UINT || kind == Kind.ENUM;
    }

    boolean isUInt64() {
        return kind == Kind.UINT && width == Long.SIZE;
    }

    boolean isNumber() {
        return kind == Kind.INT || kind == Kind.UINT || kind == Kind.FLOAT;
    }

    /** Returns the lowest {@code width} bits, of which there is at least one. */
    long truncate(long bits) {
        return bits & -1L >>> -width;
    }

    long toLong(long bits) {
        return kind == Kind.INT ? bits << -width >> -width : bits;
    }

    double toDouble(long bits) {
        if (kind == Kind.FLOAT) {
            return width == 64 ? Double.longBitsToDouble(bits) : Float.intBitsToFloat((int) bits);
        }
        return kind == Kind.UINT && bits < 0 ? toBigInteger(bits).doubleValue() : toLong(bits);
    }

    /** Maps a number, enum or Bool to a long of the same order. NaN lies beyond the infinities. */
    long rank(long bits) {
        return kind == Kind.FLOAT ? rankOf(toDouble(bits)) : kind == Kind.UINT ? bits ^ Long.MIN_VALUE : toLong(bits);
    }

    /** Returns the rank of a float. Both zeros have the same one. */
    static long rankOf(double number) {
        long bits = Double.doubleToRawLongBits(number);
        return bits < 0 ? Long.MIN_VALUE - bits : bits;
    }

    BigInteger toBigInteger(long bits) {
        return kind == Kind.UINT && bits < 0
                ? BigInteger.valueOf(bits & Long.MAX_VALUE).setBit(63) : BigInteger.valueOf(toLong(bits));
    }

    @Override
    public String toString() {
        return logical == null ? name : logical.label();
    }
}
