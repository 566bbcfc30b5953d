package hollowcast;

import static java.nio.charset.StandardCharsets.UTF_8;

import hollowcast.Internal.Type;
import hollowcast.RecordMapping.Printer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collection;
import java.util.function.BiConsumer;

/** Prints records as lines of JSON, one after the other and in one thread. */
final class JsonLine {
    /** An outline has no longer collections, and none after so many characters. */
    private static final int OUTLINE_ELEMENTS = 16;
    private static final int OUTLINE_CHARACTERS = 1024;

    /** Whether the last line is an outline that lacks something. */
    boolean isAbridged;
    /** The number of objects that are open. */
    int depth;
    private final StringBuilder text = new StringBuilder(512);
    private final BiConsumer<Type, Object> referenced;
    private int sorting;
    private boolean isOutline;

    /** {@code referenced} gets the objects with a key that a record refers to. It can be null. */
    JsonLine(BiConsumer<Type, Object> referenced) {
        this.referenced = referenced;
    }

    /** Returns the line for a record, with its line feed. */
    byte[] of(Printer printer, Object record) {
        return of(printer, record, false);
    }

    /** An outline has only the sizes of long collections and the hashes of long texts, so its cost is bounded. */
    byte[] of(Printer printer, Object record, boolean asOutline) {
        isOutline = asOutline;
        isAbridged = false;
        text.setLength(0);
        printer.print(record, this);
        return text.append('\n').toString().getBytes(UTF_8);
    }

    /** Prints a short substitute if this is an outline and the value is long, and tells whether it has. */
    boolean abridges(Object value) {
        if (!isOutline) {
            return false;
        } else if (value instanceof Collection<?> all
                && (all.size() > OUTLINE_ELEMENTS || text.length() > OUTLINE_CHARACTERS)) {
            text.append(all.size());
        } else if (value instanceof String string && string.length() > OUTLINE_CHARACTERS) {
            text.append(string.hashCode());
        } else if (value instanceof byte[] bytes && bytes.length > OUTLINE_CHARACTERS) {
            text.append(System.identityHashCode(bytes));
        } else {
            return false;
        }
        isAbridged = true;
        return true;
    }

    void refer(Type type, Object object) {
        if (referenced != null && !type.key.isEmpty()) {
            referenced.accept(type, object);
        }
    }

    JsonLine raw(String json) {
        text.append(json);
        return this;
    }

    void value(Object value) {
        if (abridges(value)) {
            return;
        } else if (value instanceof String string) {
            string(string);
        } else if (value instanceof Integer || value instanceof Long) {
            integer(((Number) value).longValue());
        } else if (value instanceof Float || value instanceof Double) {
            number(((Number) value).doubleValue(), value instanceof Float);
        } else if (value instanceof byte[] bytes) {
            string(Base64.getEncoder().encodeToString(bytes));
        } else {
            text.append(value);
        }
    }

    void integer(long number) {
        text.append(number);
    }

    void number(double number, boolean isFloat) {
        if (!Double.isFinite(number)) {
            text.append('"').append(number).append('"');
        } else if (isFloat && sorting == 0) {
            text.append((float) number);
        } else {
            text.append(number);
        }
    }

    void list(Iterable<?> elements, Printer printer) {
        int first = text.append('[').length();
        for (Object element : elements) {
            if (text.length() > first) {
                text.append(',');
            }
            printer.print(element, this);
        }
        text.append(']');
    }

    /** Sorts by the JSON. Datasets store that order, so the spelling must stay, with the digits of doubles. */
    void sorted(Iterable<?> elements, Printer printer) {
        var all = new ArrayList<String>();
        int start = text.length();
        sorting++;
        for (Object element : elements) {
            printer.print(element, this);
            all.add(text.substring(start));
            text.setLength(start);
        }
        sorting--;
        all.sort(null);
        text.append('[').append(String.join(",", all)).append(']');
    }

    private void string(String string) {
        text.append('"');
        int plain = 0;
        for (int at = 0; at < string.length(); at++) {
            char letter = string.charAt(at);
            if (letter < ' ' || letter == '"' || letter == '\\' || Character.isSurrogate(letter)) {
                int first = Character.isLowSurrogate(letter) ? Math.max(at - 1, 0) : at;
                if (Character.isSurrogate(letter) && Character.isBmpCodePoint(string.codePointAt(first))) {
                    throw new IllegalArgumentException("the text has half of a surrogate pair, which has no UTF-8");
                }
                text.append(string, plain, at).append("\\u").append(Integer.toHexString(0x10000 | letter), 1, 5);
                plain = at + 1;
            }
        }
        text.append(plain == 0 ? string : string.substring(plain)).append('"');
    }
}
