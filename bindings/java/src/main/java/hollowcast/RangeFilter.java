package hollowcast;

import hollowcast.ValueType.Kind;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.math.RoundingMode;
import java.util.function.LongPredicate;

/** Passes the records in which a number, enum or Bool has a {@linkplain ValueType#rank rank} from first to last. */
record RangeFilter(Slot slot, long first, long last) implements Filter {
    /** No integer is this far from 0. */
    private static final BigDecimal BEYOND = BigDecimal.valueOf(2).pow(Long.SIZE + 1);
    private static final BigDecimal HALF = new BigDecimal("0.5");

    static Filter equalTo(Slot slot, Object value) {
        if (slot.type().kind() == Kind.FLOAT) {
            long rank = floatRank(slot, value);
            return new RangeFilter(slot, rank, rank);
        }
        return integers(slot, rounded(slot, value, RoundingMode.CEILING), rounded(slot, value, RoundingMode.FLOOR));
    }

    /** The upper bound is left out, and null is no bound. */
    static Filter between(Slot slot, Object from, Object to) {
        if (slot.type().kind() == Kind.FLOAT) {
            return new RangeFilter(slot, floatRank(slot, from == null ? Double.NEGATIVE_INFINITY : from),
                    to == null ? floatRank(slot, Double.POSITIVE_INFINITY) : floatRank(slot, to) - 1);
        }
        return integers(slot, rounded(slot, from == null ? BEYOND.negate() : from, RoundingMode.CEILING),
                rounded(slot, to == null ? BEYOND : to, RoundingMode.CEILING).subtract(BigInteger.ONE));
    }

    /** Returns the value of a finite number. A float stands for the digits with which it is printed. */
    static BigDecimal decimal(Slot slot, Object value) {
        if (value instanceof BigDecimal number) {
            return number;
        } else if (!(value instanceof Number || value instanceof CharSequence)) {
            throw Keys.misfit(slot, slot.type(), value);
        }
        try {
            return new BigDecimal(value.toString());
        } catch (NumberFormatException noNumber) {
            throw Keys.misfit(slot, slot.type(), value);
        }
    }

    private static Filter integers(Slot slot, BigInteger from, BigInteger to) {
        // The ranks of unsigned integers begin at the least long.
        BigInteger shift = BigInteger.valueOf(slot.type().rank(0));
        BigInteger first = from.add(shift).max(BigInteger.valueOf(Long.MIN_VALUE));
        BigInteger last = to.add(shift).min(BigInteger.valueOf(Long.MAX_VALUE));
        return first.compareTo(last) > 0 ? NONE : new RangeFilter(slot, first.longValue(), last.longValue());
    }

    /** Reads a value as an index does, but also takes a fraction for an integer. */
    private static BigInteger rounded(Slot slot, Object value, RoundingMode direction) {
        boolean isFloat = value instanceof Double || value instanceof Float;
        if (!slot.type().isNumber() || !isFloat && !(value instanceof BigDecimal)) {
            return Keys.integer(slot, slot.type(), value);
        }
        BigDecimal exact = isFloat ? new BigDecimal(Math.max(-Double.MAX_VALUE,
                Math.min(comparable(slot, value), Double.MAX_VALUE))) : (BigDecimal) value;
        // Rounding takes as long as the exponent is large.
        BigDecimal near = exact.abs().compareTo(HALF) < 0 ? HALF.multiply(BigDecimal.valueOf(exact.signum()))
                : exact.min(BEYOND).max(BEYOND.negate());
        return near.setScale(0, direction).toBigInteger();
    }

    /** As in an index, a bound is first rounded to the type of the field, so 0.1 finds that Float32. */
    private static long floatRank(Slot slot, Object value) {
        double number = comparable(slot, value);
        return ValueType.rankOf(slot.type().width() == Float.SIZE ? ((Number) value).floatValue() : number);
    }

    private static double comparable(Slot slot, Object value) {
        if (!(value instanceof Number number)) {
            throw Keys.misfit(slot, slot.type(), value);
        } else if (Double.isNaN(number.doubleValue())) {
            throw new IllegalArgumentException(slot + " cannot be compared with NaN; pass null for no bound");
        }
        return number.doubleValue();
    }

    @Override
    public Sieve in(Part part) {
        PackedRows section = part.packed();
        Column column = section == null ? null : section.columns.values(section, slot);
        if (column != null) {
            return Sieve.ofCodes(column, codesBefore(column, rank -> rank >= first) + 1,
                    codesBefore(column, rank -> rank > last));
        } else if (section == null && slot.outer() == null && !slot.hidesNull()) {
            return (firstRow, rows) -> keepPlain(part, firstRow, rows);
        }
        return Sieve.ofRecords(part, record -> {
            Struct holder = record.holder(slot);
            return holder != null && passes(holder.bits(slot));
        });
    }

    /** Counts the codes below the first one whose rank passes a test, which all later ones pass too. */
    private long codesBefore(Column column, LongPredicate test) {
        long low = 0;
        for (long high = column.last; low < high;) {
            long middle = low + high + 1 >>> 1;
            if (test.test(slot.type().rank(column.bits(middle)))) {
                high = middle - 1;
            } else {
                low = middle;
            }
        }
        return low;
    }

    /** Reads the words of plain rows without making records of them. */
    private long keepPlain(Part part, int firstRow, long rows) {
        long kept = 0;
        for (long left = rows; left != 0; left &= left - 1) {
            int at = part.positionOf(firstRow + Long.numberOfTrailingZeros(left));
            if (passes(Struct.bits(part.file(), at, part.shape(), null, slot))
                    && (slot.conditions() == null || part.recordAt(at).meets(slot.conditions()))) {
                kept |= Long.lowestOneBit(left);
            }
        }
        return kept;
    }

    private boolean passes(long bits) {
        long rank = slot.type().rank(bits);
        return rank >= first && rank <= last;
    }
}
