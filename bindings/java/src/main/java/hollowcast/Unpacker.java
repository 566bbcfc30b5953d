package hollowcast;

import static hollowcast.PackedRows.CODE;
import static hollowcast.PackedRows.LANE;
import static hollowcast.PackedRows.insist;
import static hollowcast.PackedRows.peek;
import static java.nio.charset.StandardCharsets.UTF_8;

import hollowcast.PackedRows.Path;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;

/** Turns the bits of one packed row into ordinary words. It is used for one value, by one thread. */
final class Unpacker {
    private static final int MOST_WORDS = 1 << 19;
    private static final int MOST_DEPTH = 64;
    private static final int NULL = 0, TEXT = 1, DATA = 2, STRUCT = 3, STRUCTS = 4, LIST = 5, SHARED = 6;
    private static final int[] ELEMENT_BITS = {0, 1, 8, 16, 32, 64, 64};
    private static final double[] TENS =
            {1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15};
    private static final VarHandle WORDS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

    private final PackedRows section;
    private final long rowStart;
    /**
     * For each data word and pointer of the row, the bits before it, or 0 if they are not known. It can be null.
     * Threads may share it without locks, because all of them would write the same numbers.
     */
    private final int[] starts;
    private long bit;
    /** Counts the words that were skipped or written. */
    private int words;
    /** Is null while values are skipped. */
    private byte[] out;

    Unpacker(PackedRows section, int position, int[] starts) {
        this.section = section;
        this.starts = starts;
        rowStart = 8L * (position - section.rowsAt);
        bit = rowStart;
    }

    /** Returns a number of the record in the lowest bits. */
    long bits(int offset, int width) {
        int place = offset >>> 6;
        if (place >= (char) section.shape) {
            return 0;
        }
        skipWords(resume(place), place);
        long word = 0;
        int lane = section.firstLanes[place];
        int end = section.firstLanes[place + 1];
        for (; lane < end && section.codes[lane] < offset + width; lane += LANE) {
            word |= number(lane + 1) << section.codes[lane];
        }
        if (lane == end) {
            remember(place + 1);
        }
        return word >>> offset;
    }

    boolean isNull(Slot slot) {
        Path field = seek(slot);
        return field == null || (int) number(field.header()) >>> 29 == NULL;
    }

    /** Returns null unless the field has a text that is shared or made of tokens, as nearly all are. */
    String text(Slot slot) {
        int length = unpackText(slot);
        return length < 0 ? null : new String(out, 0, length, UTF_8);
    }

    /** Tells whether the text that was unpacked consists of the bytes from a position on. */
    boolean hasUnpacked(int length, byte[] bytes, int from) {
        return Arrays.equals(out, 0, length, bytes, from, bytes.length);
    }

    /** Unpacks a text and returns its length, or -1 where {@link #text} returns null. */
    int unpackText(Slot slot) {
        Path field = seek(slot);
        int header = field == null ? NULL : (int) number(field.header());
        int count = header & 0x1FFFFFFF;
        if (header >>> 29 == SHARED) {
            int length = (int) (peek(section.tables, 64L * count) >>> 35) - 1;
            insist(length >= 0 && length <= 8 * MOST_WORDS && 8L * count + 8 + length <= section.tables.capacity());
            out = new byte[length];
            section.tables.get(8 * count + 8, out);
            rememberEnd(slot);
            return length;
        } else if (header >>> 29 != TEXT) {
            return -1;
        }
        out = new byte[8 + 7 * Math.min(count, 64)];
        int length = tokens(field, count, 0);
        rememberEnd(slot);
        return length;
    }

    /** Returns a plain struct in which only one pointer can be read. */
    Struct holder(Slot slot, Layout layout) {
        return new Struct(value(slot), layout, -8 * slot.offset(), slot.offset() + 1 << 16);
    }

    /** Returns a checked message with the value of a pointer at its root. */
    ByteBuffer value(Slot slot) {
        Path field = seek(slot);
        begin(1);
        if (field != null) {
            pointer(field, 0, 1);
            rememberEnd(slot);
        }
        ByteBuffer file = ByteBuffer.wrap(out).order(ByteOrder.LITTLE_ENDIAN);
        new PointerCheck(file).value(slot.type(), Values.target(file, 0), 0);
        return file;
    }

    /** Returns the whole row as a plain struct. */
    Struct record(Layout layout) {
        int shape = section.shape;
        begin(Struct.bytesOf(shape) / 8);
        elements(section.fields[0], 0, 1, (char) shape, shape >>> 16, 0);
        var record = new Struct(ByteBuffer.wrap(out).order(ByteOrder.LITTLE_ENDIAN), layout, 0, shape);
        new PointerCheck(record.file).struct(record, 0);
        return record;
    }

    /** Skips all before a pointer of the record. Returns its field, or null if the row is narrower. */
    private Path seek(Slot slot) {
        if (slot.offset() >= section.shape >>> 16) {
            return null;
        }
        int data = (char) section.shape;
        int place = resume(data + slot.offset());
        skipWords(place, data);
        for (int at = Math.max(place - data, 0) + 1; at <= slot.offset(); at++) {
            pointer(section.fields[at], 0, 1);
            remember(data + at);
        }
        return section.fields[1 + slot.offset()];
    }

    /** Goes to the last data word or pointer, up to a wanted one, whose start is known. Returns its number. */
    private int resume(int wanted) {
        for (int place = starts == null ? 0 : wanted; place > 0; place--) {
            int start = starts[place];
            if (start != 0) {
                bit = rowStart + start;
                return place;
            }
        }
        return 0;
    }

    private void remember(int place) {
        if (starts != null && bit - rowStart <= Integer.MAX_VALUE) {
            starts[place] = (int) (bit - rowStart);
        }
    }

    private void rememberEnd(Slot slot) {
        remember((char) section.shape + slot.offset() + 1);
    }

    /** Skips data words of the record. */
    private void skipWords(int from, int to) {
        for (int place = from; place < to; place++) {
            for (int lane = section.firstLanes[place]; lane < section.firstLanes[place + 1]; lane += LANE) {
                skipLane(lane);
            }
            remember(place + 1);
        }
    }

    /** Skips the first data words of a nested struct. */
    private void skipLanes(Path field, int count) {
        for (int lane = field.header() + CODE; lane < field.end() && section.codes[lane] >> 6 < count; lane += LANE) {
            skipLane(lane);
        }
    }

    private void skipLane(int lane) {
        long form = section.codes[lane + 2 + 2 * (int) (peek(section.rows, bit) & 7)];
        bit += (form & 3) + (form >> 8 & 0xFF);
    }

    private long number(int code) {
        long start = bit;
        long number = peek(section.rows, start);
        int bin = code + 2 * (int) (number & 7);
        int form = (int) section.codes[bin + 1];
        bit = start + (form & 3) + (form >> 8 & 0xFF);
        return decoded(number, start, form, section.codes[bin]);
    }

    /** Decodes the number at the bit {@code start}. Unless it is very wide, {@code ahead} has all its bits. */
    private long decoded(long ahead, long start, int form, long base) {
        int width = form >> 8 & 0xFF;
        int tag = form & 3;
        long number = base
                + (width <= 54 ? ahead >>> tag & (1L << width) - 1 : wide(section.rows, start + tag) & -1L >>> -width);
        int kind = form >> 16;
        return kind == 0 ? number
                : kind == 1 ? peek(section.tables, 64 * number) : Double.doubleToRawLongBits(number / TENS[kind - 2]);
    }

    private static long wide(ByteBuffer area, long bit) {
        return peek(area, bit) | peek(area, bit + 32) << 32;
    }

    /** Ends the skipping. */
    private void begin(int count) {
        out = new byte[128];
        words = 0;
        allocate(count);
    }

    /** Adds words that are zero, and returns the first. */
    private int allocate(long count) {
        insist(count <= MOST_WORDS - words);
        words += (int) count;
        if (out != null && 8 * words > out.length) {
            out = Arrays.copyOf(out, 16 * words);
        }
        return words - (int) count;
    }

    private void set(int at, long word) {
        if (out != null) {
            WORDS.set(out, 8 * at, word);
        }
    }

    private void elements(Path field, int first, int count, int data, int pointers, int depth) {
        insist(pointers <= field.children() && depth <= MOST_DEPTH);
        if (pointers == 0 && out != null) {
            dataWords(field, first, count, data);
            return;
        }
        for (int at = first; at < first + count * (data + pointers); at += data + pointers) {
            if (out == null) {
                skipLanes(field, data);
            } else {
                dataWords(field, at, 1, data);
            }
            for (int child = 0; child < pointers; child++) {
                pointer(section.fields[field.firstChild() + child], at + data + child, depth + 1);
            }
        }
    }

    /** Writes data sections that follow each other. One read of the row often has the bits of several numbers. */
    private void dataWords(Path field, int start, int count, int data) {
        long[] codes = section.codes;
        ByteBuffer rows = section.rows;
        byte[] bytes = out;
        long next = bit;
        long ahead = 0;
        int available = 0;
        int end = field.end();
        for (int at = start; at < start + count * data; at += data) {
            long word = 0;
            for (int lane = field.header() + CODE, last = 0; lane < end && codes[lane] >> 6 < data; lane += LANE) {
                int bin = lane + 1 + 2 * (int) (ahead & 7);
                int form = (int) codes[bin + 1];
                if (3 + (form >> 8 & 0xFF) > available) {
                    ahead = peek(rows, next);
                    available = 64 - (int) (next & 7);
                    bin = lane + 1 + 2 * (int) (ahead & 7);
                    form = (int) codes[bin + 1];
                }
                int position = (int) codes[lane];
                word = (position >> 6 == last ? word : 0) | decoded(ahead, next, form, codes[bin]) << position;
                last = position >> 6;
                WORDS.set(bytes, 8 * (at + last), word);
                int taken = (form & 3) + (form >> 8 & 0xFF);
                next += taken;
                ahead >>>= taken;
                available -= taken;
            }
        }
        bit = next;
    }

    private void pointer(Path field, int at, int depth) {
        long header = number(field.header());
        int kind = (int) header >>> 29;
        int count = (int) header & 0x1FFFFFFF;
        int start = words;
        if (out == null && (kind == TEXT || kind == DATA)) {
            bit += (long) count * field.tokenBits();
        } else if (kind != NULL && (out != null || kind != SHARED)) {
            long pointer = subtree(field, kind, count, header >>> 32, depth);
            set(at, pointer == 0 ? 0xFFFFFFFCL : pointer | start - at - 1 << 2);
        }
    }

    /** Returns the pointer without its distance. */
    private long subtree(Path field, int kind, int count, long upper, int depth) {
        int data = (char) upper;
        int pointers = (int) (upper >>> 16);
        if (kind == TEXT || kind == DATA) {
            long length = tokens(field, count, 8 * words) - 8 * words + (kind == TEXT ? 1 : 0);
            allocate((length + 7) / 8);
            return 1 | 2L << 32 | length << 35;
        } else if (kind == STRUCT) {
            elements(field, allocate(data + pointers), 1, data, pointers, depth);
            return upper << 32;
        } else if (kind == STRUCTS) {
            long size = (long) count * (data + pointers);
            int tag = allocate(1 + size);
            set(tag, (long) count << 2 | upper << 32);
            elements(field, tag + 1, count, data, pointers, depth);
            return 1 | 7L << 32 | size << 35;
        } else if (kind == LIST) {
            insist(upper <= 6);
            int size = (int) (((long) count * ELEMENT_BITS[data] + 63) / 64);
            elements(field, allocate(size), size, data == 6 ? 0 : 1, data == 6 ? 1 : 0, depth);
            return 1 | upper << 32 | (long) count << 35;
        }
        ByteBuffer area = kind == SHARED ? section.tables : section.rows;
        long from = kind == SHARED ? 64L * count : bit;
        long lead = wide(area, from);
        for (int at = allocate((int) lead >>> 2); at < words; at++) {
            from += 64;
            set(at, kind == SHARED ? peek(area, from) : wide(area, from));
        }
        bit = kind == SHARED ? bit : from + 64;
        return lead & ~0xFFFFFFFCL;
    }

    /** Writes a text, and zeros after it. Returns its end. */
    private int tokens(Path field, int count, int start) {
        int width = field.tokenBits();
        long last = bit + (long) count * width;
        insist(last <= 8L * section.rows.capacity());
        int end = start;
        for (long next = bit; ; next += width) {
            if (end + 8 > out.length) {
                insist(end <= 8 * MOST_WORDS);
                out = Arrays.copyOf(out, 2 * end + 8);
            }
            if (next == last) {
                WORDS.set(out, end, 0L);
                bit = last;
                return end;
            }
            int number = (int) peek(section.rows, next) & (1 << width) - 1;
            long token = section.tables.getLong(field.tokens() + 8 * number);
            WORDS.set(out, end, token);
            end += (int) (token >>> 56) & 7;
        }
    }
}
