package hollowcast;

import hollowcast.ValueType.Kind;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;

/**
 * Reads one field in all slots of a packed shard, and makes one column of it. It needs four bytes for each slot, and
 * gives up at the first value with which the column would not fit.
 */
final class ColumnBuilder {
    /** A number needs a code for each value between the least and the greatest. */
    private static final long LAST_CODE = (1L << Integer.SIZE) - 1;
    private static final long LAST_HASH = Character.MAX_VALUE;
    private static final double LARGEST_DIVISOR = 1e15;
    /** A double holds each integer below this, so a quotient stays the same when both its parts get a further zero. */
    private static final double EXACT_DIGITS = 0x1p53;
    /** The texts of a dictionary may take as much as the widest codes. Beyond that, they repeat too seldom. */
    private static final int DICTIONARY_BYTES_PER_SLOT = 4;
    /** What the heap needs for a String, its array and the reference to it, without the letters. */
    private static final int STRING_BYTES = 48;

    /** The size of the column, or the size at which it no longer fitted. */
    long bytes;
    private final PackedRows section;
    private final Slot slot;
    private final long room;
    /** Until all numbers are known, it has their lower halves. These suffice, since the codes are differences. */
    private final int[] codes;
    private long least = Long.MAX_VALUE;
    private long greatest = Long.MIN_VALUE;
    private double divisor;

    /** Prepares a column of at most {@code room} bytes. */
    ColumnBuilder(PackedRows section, Slot slot, long room) {
        this.section = section;
        this.slot = slot;
        this.room = room;
        codes = new int[section.slots];
    }

    /** Returns the column of a number or Bool, or the dictionary of a text; null if there can be none. */
    Column values() {
        return slot.type().kind() == Kind.TEXT ? dictionary() : numbers();
    }

    /** Returns the hashes of a text, or null if they do not fit. */
    Column hashes() {
        if (!fits(LAST_HASH, 0)) {
            return null;
        }
        for (int row = 0; row < codes.length; row++) {
            String text = record(row).storedText(slot);
            codes[row] = text == null ? 0 : Column.hashOf(text);
        }
        return Column.ofTexts(codes, LAST_HASH, null);
    }

    private Column dictionary() {
        var known = new HashMap<String, Integer>();
        long textBytes = 0;
        for (int row = 0; row < codes.length; row++) {
            String text = record(row).storedText(slot);
            Integer code = text == null ? Integer.valueOf(0) : known.get(text);
            if (code == null) {
                code = known.size() + 1;
                known.put(text, code);
                textBytes += STRING_BYTES + (long) Character.BYTES * text.length();
                if (textBytes > (long) DICTIONARY_BYTES_PER_SLOT * codes.length || !fits(code, textBytes)) {
                    return null;
                }
            }
            codes[row] = code;
        }
        String[] texts = new String[known.size() + 1];
        known.forEach((text, code) -> texts[code] = text);
        return fits(known.size(), textBytes) ? Column.ofTexts(codes, known.size(), texts) : null;
    }

    private Column numbers() {
        ValueType type = slot.type();
        var present = new BitSet(codes.length);
        divisor = type.kind() == Kind.FLOAT ? 1 : 0;
        boolean[] isWanted = Slot.wordsOf(List.of(slot));
        for (int row = 0; row < codes.length; row++) {
            long[] words = dataWords(row, isWanted);
            if (words != null && slot.isPresentIn(words)) {
                long bits = slot.bitsIn(words);
                if (!(type.kind() == Kind.FLOAT ? addFloat(row, bits) : add(row, type.rank(bits)))) {
                    return null;
                }
                present.set(row);
            }
        }
        for (int row = 0; row < codes.length; row++) {
            codes[row] = present.get(row) ? codes[row] - (int) least + 1 : 0;
        }
        long last = present.isEmpty() ? 0 : greatest - least + 1;
        long base = least - 1 - (type.kind() == Kind.FLOAT ? 0 : type.rank(0));
        return fits(last, 0) ? Column.ofNumbers(codes, last, base, divisor, type) : null;
    }

    /** Returns false if the numbers lie too far apart. */
    private boolean add(int row, long number) {
        codes[row] = (int) number;
        if (number >= least && number <= greatest) {
            return true;
        }
        least = Math.min(least, number);
        greatest = Math.max(greatest, number);
        return isNarrow();
    }

    private boolean isNarrow() {
        long span = greatest - least;
        return span >= 0 && span < LAST_CODE && fits(span + 1, 0);
    }

    /** Adds the digits of a float, with as few places as give exactly its bits. NaN and -0.0 have no such digits. */
    private boolean addFloat(int row, long bits) {
        double value = slot.type().toDouble(bits);
        while (Math.abs(value * divisor) < EXACT_DIGITS) {
            long digits = Math.round(value * divisor);
            if (Column.floatBits(digits, divisor, slot.type().width() == Long.SIZE) == bits) {
                return add(row, digits);
            } else if (!addPlace(row)) {
                break;
            }
        }
        return false;
    }

    /** Gives the rows before one a further decimal place. Returns false if that is one too many. */
    private boolean addPlace(int end) {
        divisor *= 10;
        if (least > greatest) {
            return divisor <= LARGEST_DIVISOR;
        }
        for (int row = 0; row < end; row++) {
            codes[row] *= 10;
        }
        least *= 10;
        greatest *= 10;
        return divisor <= LARGEST_DIVISOR && Math.max(-least, greatest) < EXACT_DIGITS && isNarrow();
    }

    private boolean fits(long last, long textBytes) {
        bytes = Column.bytesFor(codes.length, last) + textBytes;
        return bytes <= room;
    }

    /** Returns the wanted words of the struct that holds the field, or null if that is a nested one and absent. */
    private long[] dataWords(int row, boolean[] isWanted) {
        if (slot.outer() == null) {
            return new Unpacker(section, section.positionWithoutPrefetch(row), null)
                    .wantedWords(section.fields[0], Math.min((char) section.shape, isWanted.length), isWanted);
        }
        Struct nested = record(row).get(slot.outer(), Struct.class);
        return nested == null ? null : nested.plainWords(isWanted.length);
    }

    /** Returns a record that reads its row, and no column. */
    private Struct record(int row) {
        return new Struct(section.file, slot.owner(), section.positionWithoutPrefetch(row), 0, section);
    }
}
