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

/** A position in the bits of a packed row, from which one thread reads numbers and texts, or skips values. */
class PackedCursor {
    static final int MOST_WORDS = 1 << 19;
    static final int NULL = 0, TEXT = 1, DATA = 2, STRUCT = 3, STRUCTS = 4, LIST = 5, SHARED = 6;
    static final VarHandle WORDS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    private static final int MOST_DEPTH = 64;
    private static final int[] ELEMENT_BITS = {0, 1, 8, 16, 32, 64, 64};
    private static final double[] TENS =
            {1, 1e1, 1e2, 1e3, 1e4, 1e5, 1e6, 1e7, 1e8, 1e9, 1e10, 1e11, 1e12, 1e13, 1e14, 1e15};

    final PackedRows section;
    long bit;
    /** Takes the bytes that are unpacked. It is null until there are some. */
    byte[] out;
    /**
     * The number of words that may still be read or skipped, which bounds the time and memory for a damaged row. It is
     * more than a row can have, because two fields of a class may read the same value.
     */
    private int budget = 3 * MOST_WORDS;
    /** Whether the last text of {@link #tokens} is known to be ASCII. */
    private boolean isAscii;

    PackedCursor(PackedRows section, long bit) {
        this.section = section;
        this.bit = bit;
    }

    static int kindOf(long header) {
        return (int) header >>> 29;
    }

    static int countOf(long header) {
        return (int) header & 0x1FFFFFFF;
    }

    /** Returns the number of words in a list of the kind {@link #LIST}. */
    static int listWords(int count, long sizeCode) {
        insist(sizeCode <= Values.POINTER_LIST);
        return (int) (((long) count * ELEMENT_BITS[(int) sizeCode] + 63) / 64);
    }

    static void checkElements(Path field, int pointers, int depth) {
        insist(pointers <= field.children() && depth <= MOST_DEPTH);
    }

    static long wide(ByteBuffer area, long bit) {
        return peek(area, bit) | peek(area, bit + 32) << 32;
    }

    final void spend(long words) {
        insist(words <= budget);
        budget -= (int) words;
    }

    /** An empty element counts as a word, since it becomes an object too. */
    final void spendOnElements(int count, int elementWords) {
        spend((long) count * Math.max(elementWords, 1));
    }

    final long number(int code) {
        long start = bit;
        long number = peek(section.rows, start);
        int bin = code + 2 * (int) (number & 7);
        int form = (int) section.codes[bin + 1];
        bit = start + (form & 3) + (form >> 8 & 0xFF);
        return decoded(number, start, form, section.codes[bin]);
    }

    /** Decodes the number at the bit {@code start}. Unless it is very wide, {@code ahead} has all its bits. */
    final long decoded(long ahead, long start, int form, long base) {
        int width = form >> 8 & 0xFF;
        int tag = form & 3;
        long number = base
                + (width <= 54 ? ahead >>> tag & (1L << width) - 1 : wide(section.rows, start + tag) & -1L >>> -width);
        int kind = form >> 16;
        return kind == 0 ? number
                : kind == 1 ? peek(section.tables, 64 * number) : Double.doubleToRawLongBits(number / TENS[kind - 2]);
    }

    /** Passes the first {@code count} data words of a struct, and returns the wanted ones. The others are 0. */
    final long[] wantedWords(Path field, int count, boolean[] isWanted) {
        long[] words = new long[isWanted.length];
        long[] codes = section.codes;
        for (int lane = field.header() + CODE; lane < field.end() && codes[lane] >> 6 < count; lane += LANE) {
            int word = (int) codes[lane] >> 6;
            if (word < isWanted.length && isWanted[word]) {
                words[word] |= number(lane + 1) << codes[lane];
            } else {
                skipLane(lane);
            }
        }
        return words;
    }

    /** Reads the text after a header. Returns null unless it is shared or made of tokens, as nearly all are. */
    final String text(Path field, long header) {
        if (kindOf(header) == SHARED) {
            return sharedText(sharedTarget(header));
        } else if (kindOf(header) != TEXT) {
            return null;
        }
        int length = tokens(field, countOf(header), 0);
        spend(length / 8);
        return isAscii ? ascii(length) : new String(out, 0, length, UTF_8);
    }

    @SuppressWarnings("deprecation") // It is exact for ASCII, and the JIT compiler can inline no other constructor.
    private String ascii(int length) {
        return new String(out, 0, 0, length);
    }

    /** Returns where a shared value lies in the tables, as a {@linkplain Values target} that is not checked yet. */
    final long sharedTarget(long header) {
        int lead = countOf(header);
        insist(lead < section.tables.capacity() / 8);
        return (long) section.tables.getInt(8 * lead + 4) << 32 | 8 * lead + 8;
    }

    final String sharedText(long target) {
        int length = sharedTextLength(target);
        spend(length / 8);
        return section.sharedTexts.get((int) target, length);
    }

    /** Checks that a text lies within the tables, and returns the number of its bytes. */
    final int sharedTextLength(long target) {
        int length = Math.max((int) (target >>> 35) - 1, 0);
        insist((int) target >= 0 && length <= section.tables.capacity() - (int) target);
        return length;
    }

    /** Writes a text to {@link #out}, and zeros after it. Returns its end. */
    final int tokens(Path field, int count, int start) {
        int width = field.tokenBits();
        long last = endOfTokens(field, count);
        if (out == null) {
            out = new byte[Math.max(8 + 7 * Math.min(count, 64), 48)];
        }
        int end = start;
        long allBits = 0;
        for (long next = bit; next < last; next += width) {
            long token = tokenAt(field, next);
            append(end, token);
            end += lengthOf(token);
            allBits |= token;
        }
        append(end, 0);
        isAscii = (allBits & 0x8080808080808080L) == 0;
        bit = last;
        return end;
    }

    /** Passes a text without copying it, and tells whether it consists of the bytes from a position on. */
    final boolean tokensEqual(Path field, int count, byte[] bytes, int from) {
        byte[] padded = bytes.length < Long.BYTES ? Arrays.copyOf(bytes, Long.BYTES) : bytes;
        long last = endOfTokens(field, count);
        int end = from;
        long difference = 0;
        for (long next = bit; next < last && end <= bytes.length; next += field.tokenBits()) {
            long token = tokenAt(field, next);
            // Near the end of the array, the word begins before the wanted bytes.
            int wordStart = Math.min(end, padded.length - Long.BYTES);
            long wanted = (long) WORDS.get(padded, wordStart) >>> 8 * (end - wordStart);
            difference |= (wanted ^ token) & (1L << 8 * lengthOf(token)) - 1;
            end += lengthOf(token);
        }
        bit = last;
        return difference == 0 && end == bytes.length;
    }

    /** Checks that the next tokens lie within the rows, and returns the bit after them. */
    private long endOfTokens(Path field, int count) {
        long end = bit + (long) count * field.tokenBits();
        insist(end <= 8L * section.rows.capacity());
        return end;
    }

    /** Returns up to 7 bytes of text, with their number in the highest byte. */
    private long tokenAt(Path field, long start) {
        int index = (int) peek(section.rows, start) & (1 << field.tokenBits()) - 1;
        return section.tables.getLong(field.tokens() + 8 * index);
    }

    private static int lengthOf(long token) {
        return (int) (token >>> 56) & 7;
    }

    private void append(int end, long word) {
        if (end + 8 > out.length) {
            insist(end <= 8 * MOST_WORDS);
            out = Arrays.copyOf(out, 2 * end + 64);
        }
        WORDS.set(out, end, word);
    }

    final void skipLane(int lane) {
        bit += section.binLengths[(lane + 1) / CODE] >>> 8 * (peek(section.rows, bit) & 7) & 0xFF;
    }

    /** Skips some pointers of a struct or list, with all that they point to. */
    final void skipPointers(Path parent, int from, int to, int depth) {
        for (int child = from; child < to; child++) {
            skipPointer(section.fields[parent.firstChild() + child], depth + 1);
        }
    }

    final void skipPointer(Path field, int depth) {
        long header = number(field.header());
        int kind = kindOf(header);
        if (kind == TEXT || kind == DATA) {
            bit += (long) countOf(header) * field.tokenBits();
        } else if (kind != NULL && kind != SHARED) {
            skipSubtree(field, kind, countOf(header), header >>> 32, depth);
        }
    }

    private void skipSubtree(Path field, int kind, int count, long upper, int depth) {
        if (kind == STRUCT || kind == STRUCTS) {
            skipElements(field, kind == STRUCT ? 1 : count, (char) upper, (int) (upper >>> 16), depth);
        } else if (kind == LIST) {
            int pointers = upper == Values.POINTER_LIST ? 1 : 0;
            skipElements(field, listWords(count, upper), 1 - pointers, pointers, depth);
        } else {
            int verbatimWords = (int) peek(section.rows, bit) >>> 2;
            spend(verbatimWords);
            bit += 64L * (1 + verbatimWords);
        }
    }

    private void skipElements(Path field, int count, int data, int pointers, int depth) {
        checkElements(field, pointers, depth);
        spend((long) count * (data + pointers));
        long[] codes = section.codes;
        for (int left = data + pointers == 0 ? 0 : count; left > 0; left--) {
            for (int lane = field.header() + CODE; lane < field.end() && codes[lane] >> 6 < data; lane += LANE) {
                skipLane(lane);
            }
            skipPointers(field, 0, pointers, depth);
        }
    }
}
