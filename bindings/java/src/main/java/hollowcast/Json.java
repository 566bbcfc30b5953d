package hollowcast;

import java.math.BigDecimal;
import java.math.MathContext;
import java.util.List;
import java.util.Map;

/**
 * Writes the values of the reader as JSON, spelled as by {@code hollowcast export}.
 *
 * <p>It takes records, their lists, sets, maps and single values, tables, the results of searches, changes and a
 * {@link Status}, also within your own collections. Any other object causes an {@link IllegalArgumentException}.
 * Outside of its record or list, a value has lost its type: a Duration is then a text such as {@code PT1.5S}, a
 * BigDecimal is a number, and the text of a json field is a text.
 */
public final class Json {
    /** Characters, and the letters that stand for them after a backslash. */
    static final String ESCAPED = "\"\\\b\f\n\r\t/";
    static final String ESCAPES = "\"\\bfnrt/";
    private static final Logical DECIMAL = Logical.of("decimal");

    private Json() { }

    /** Returns the JSON text of a value. */
    public static String of(Object value) {
        var text = new StringBuilder();
        write(text, new JsonTree(true).of(value));
        return text.toString();
    }

    /** Returns the same as Map, List, String, Number, Boolean and null, which any JSON library can write. */
    public static Object tree(Object value) {
        return new JsonTree(false).of(value);
    }

    /** Returns the classes of {@link #tree}. Numbers are Long, BigInteger or BigDecimal. */
    static Object parse(String text) {
        return new JsonParser(text, " \t\n\r").whole();
    }

    static void quote(StringBuilder out, String text) {
        out.append('"');
        for (int at = 0; at < text.length(); at++) {
            char letter = text.charAt(at);
            if (letter >= ' ' && letter != '"' && letter != '\\') {
                out.append(letter);
            } else if (ESCAPED.indexOf(letter) >= 0) {
                out.append('\\').append(ESCAPES.charAt(ESCAPED.indexOf(letter)));
            } else {
                out.append(String.format("\\u%04x", (int) letter));
            }
        }
        out.append('"');
    }

    private static void write(StringBuilder out, Object tree) {
        int start = out.length() + 1;
        if (tree instanceof String text) {
            quote(out, text);
        } else if (tree instanceof List<?> elements) {
            out.append('[');
            elements.forEach(element -> write(out.append(out.length() > start ? "," : ""), element));
            out.append(']');
        } else if (tree instanceof Map<?, ?> members) {
            out.append('{');
            members.forEach((name, member) -> {
                quote(out.append(out.length() > start ? "," : ""), (String) name);
                write(out.append(':'), member);
            });
            out.append('}');
        } else if (tree instanceof Double || tree instanceof Float) {
            out.append(shortest((Number) tree));
        } else if (tree instanceof BigDecimal) {
            out.append(DECIMAL.spell(tree));
        } else {
            out.append(tree instanceof JsonTree.Raw raw ? raw.text() : tree);
        }
    }

    /** Spells a float with the fewest digits that tell it apart. */
    private static String shortest(Number number) {
        double value = number.doubleValue();
        if (value == 0) {
            return number.toString();
        }
        boolean isFloat = number instanceof Float;
        var digits = new BigDecimal(number.toString()).stripTrailingZeros();
        if (digits.precision() == 2) {
            // Where one digit is enough, toString may take two that are closer, as in 4.9E-324.
            BigDecimal one = new BigDecimal(value).round(new MathContext(1)).stripTrailingZeros();
            digits = (isFloat ? one.floatValue() : one.doubleValue()) == value ? one : digits;
        }
        int exponent = digits.precision() - digits.scale() - 1;
        if (exponent < (isFloat ? -6 : -5) || exponent > (isFloat ? 12 : 15)) {
            return digits.scaleByPowerOfTen(-exponent).toPlainString() + (exponent < 0 ? "e" : "e+") + exponent;
        }
        return digits.setScale(Math.max(digits.scale(), 1)).toPlainString();
    }
}
