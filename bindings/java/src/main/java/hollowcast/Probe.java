package hollowcast;

import hollowcast.ValueType.Kind;
import java.io.ByteArrayOutputStream;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.List;

/**
 * A value that is searched among intervals.
 *
 * @param bytes lie above the keys of the intervals that begin at or before the value; empty for null and NaN
 * @param hasFraction whether the value was rounded down to an integer
 * @param excludesEnd whether an interval must end after these bytes
 */
record Probe(byte[] bytes, boolean hasFraction, boolean excludesEnd) {
    private static final byte[] NOWHERE = new byte[0];
    /** Lies beyond all stored integers. */
    private static final BigDecimal LIMIT = BigDecimal.TEN.pow(21);

    static Probe of(Index.Column column, Object given, boolean excludesEnd) {
        Object value = column.stored(given);
        boolean isFloat = value instanceof Double || value instanceof Float;
        if (!isFloat && !(value instanceof BigDecimal) || column.type().isPointer()
                || column.type().kind() == Kind.FLOAT) {
            return new Probe(value == null ? NOWHERE : Keys.probe(column, value), false, excludesEnd);
        }
        double rounded = ((Number) value).doubleValue();
        if (Double.isNaN(rounded)) {
            return new Probe(NOWHERE, false, excludesEnd);
        }
        BigDecimal number = isFloat ? new BigDecimal(Math.max(-Double.MAX_VALUE, Math.min(rounded, Double.MAX_VALUE)))
                : (BigDecimal) value;
        // Rounding a number with a huge exponent would take minutes.
        BigDecimal floor = number.abs().compareTo(BigDecimal.ONE) < 0 ? BigDecimal.valueOf(Math.min(number.signum(), 0))
                : number.min(LIMIT).max(LIMIT.negate()).setScale(0, RoundingMode.FLOOR);
        // The bands around 2.5 are those that begin at or before 2, and end after 2.
        boolean hasFraction = number.compareTo(floor) > 0;
        return new Probe(Keys.probe(column, floor.toBigInteger()), hasFraction, excludesEnd || hasFraction);
    }

    /** Puts the values of the fields that must be equal in front. */
    Probe after(List<Index.Column> equal, Object[] values) {
        var key = new ByteArrayOutputStream();
        for (int at = 0; at < equal.size(); at++) {
            Keys.appendIndexed(key, equal.get(at), equal.get(at).stored(values[at]), false, false);
        }
        key.writeBytes(bytes);
        // An inverted end begins with such a byte for each leading null.
        equal.forEach(column -> key.write(0xFF));
        return bytes.length == 0 ? this : new Probe(key.toByteArray(), hasFraction, excludesEnd);
    }
}
