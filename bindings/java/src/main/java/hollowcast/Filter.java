package hollowcast;

import hollowcast.ValueType.Kind;
import java.math.BigDecimal;
import java.util.function.Predicate;

/** The condition of a {@link Scan}. Null passes none but {@link #ALL}. */
interface Filter {
    Filter ALL = part -> (first, rows) -> rows;
    Filter NONE = part -> Sieve.NONE;

    /** Tests the rows of one part. */
    interface Sieve {
        Sieve NONE = (first, rows) -> 0;

        /** Takes a bit for each of the 64 rows from one on, and clears those of the rows that do not pass. */
        long keep(int first, long rows);

        /** Tests the codes of a column, from one up to another one, which is included. */
        static Sieve ofCodes(Column column, long from, long to) {
            return from > to ? NONE : (first, rows) -> rows & column.within(first, from, to);
        }

        /** Tests each record in its row. */
        static Sieve ofRecords(Part part, Predicate<Struct> test) {
            return (first, rows) -> {
                long kept = rows;
                for (long left = rows; left != 0; left &= left - 1) {
                    if (!test.test(part.recordWithoutColumns(first + Long.numberOfTrailingZeros(left)))) {
                        kept ^= Long.lowestOneBit(left);
                    }
                }
                return kept;
            };
        }
    }

    /** Prepares the test of a part, and builds the column that this needs. */
    Sieve in(Part part);

    /** Returns the filter of {@link Table#where(String, Object)}. */
    static Filter equalTo(Slot slot, Object given) {
        ValueType type = slot.type();
        Object value = stored(slot, given);
        if (value == null) {
            throw new IllegalArgumentException("where never finds null; to find the records without " + slot
                    + ", scan the table and ask isNull");
        } else if (Keys.isLongDecimal(type)) {
            BigDecimal number = RangeFilter.decimal(slot, value);
            return decimals(slot, stored -> stored.compareTo(number) == 0, infinity -> false);
        } else if (type.kind() == Kind.TEXT) {
            Object spelled = value instanceof String text ? Spellings.stored(type, slot.label(), text) : value;
            if (spelled == null) {
                throw new IllegalArgumentException(slot + " is " + slot.label() + ", but " + value + " is none");
            }
            return new TextFilter(slot, Keys.bytes(slot, type, spelled));
        } else if (type.width() == 0) {
            throw new IllegalArgumentException(slot + " is " + type + ", but where needs a number, a string, an enum or"
                    + " a Bool; name a field within it, or scan the table");
        }
        return RangeFilter.equalTo(slot, value);
    }

    /** Returns the filter of {@link Table#where(String, Object, Object)}. */
    static Filter between(Slot slot, Object givenFrom, Object givenTo) {
        Object from = stored(slot, givenFrom);
        Object to = stored(slot, givenTo);
        if (Keys.isLongDecimal(slot.type())) {
            BigDecimal lower = from == null ? null : RangeFilter.decimal(slot, from);
            BigDecimal upper = to == null ? null : RangeFilter.decimal(slot, to);
            return decimals(slot, stored -> (lower == null || stored.compareTo(lower) >= 0)
                    && (upper == null || stored.compareTo(upper) < 0),
                    infinity -> infinity > 0 ? upper == null : infinity < 0 && lower == null);
        } else if (!slot.type().isNumber()) {
            throw new IllegalArgumentException(slot + " is " + slot.type() + ", but where needs a number for a range;"
                    + " pass one value, or declare a sortedIndex");
        }
        return RangeFilter.between(slot, from, to);
    }

    private static Object stored(Slot slot, Object given) {
        return KeyValues.stored(given, slot.name(), slot.type(), slot.owner().reader.converters);
    }

    /** Tests a decimal that is stored as a text. It has no column. */
    private static Filter decimals(Slot slot, Predicate<BigDecimal> finite, Predicate<Double> other) {
        return part -> Sieve.ofRecords(part, record -> {
            String text = record.getString(slot);
            Object number = text == null ? null : slot.type().logical().parse(text);
            return number instanceof BigDecimal exact ? finite.test(exact)
                    : number != null && other.test((Double) number);
        });
    }
}
