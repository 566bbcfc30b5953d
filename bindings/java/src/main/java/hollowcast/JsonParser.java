package hollowcast;

import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads JSON without rounding any number. A malformed text causes an {@link IllegalArgumentException}. */
final class JsonParser {
    private static final Pattern WORD = Pattern.compile("true|false|null|-?(?:0|[1-9]\\d*)(\\.\\d+)?([eE][-+]?\\d+)?");
    /** The limit of values with the label json. */
    private static final int MOST_LEVELS = 128;

    private final String text;
    /** The characters that may stand between tokens. */
    private final String spaces;
    private int at;

    JsonParser(String text, String spaces) {
        this.text = text;
        this.spaces = spaces;
    }

    Object whole() {
        Object value = value(0);
        skipSpaces();
        require(at == text.length());
        return value;
    }

    private Object value(int level) {
        if (level < MOST_LEVELS && take('[')) {
            var elements = new ArrayList<Object>();
            sequence(']', () -> elements.add(value(level + 1)));
            return elements;
        } else if (level < MOST_LEVELS && take('{')) {
            var members = new LinkedHashMap<String, Object>();
            sequence('}', () -> {
                require(take('"'));
                String name = string();
                require(take(':'));
                members.put(name, value(level + 1));
            });
            return members;
        } else if (take('"')) {
            return string();
        }
        Matcher word = WORD.matcher(text).region(at, text.length());
        require(word.lookingAt());
        at = word.end();
        if (Character.isLetter(word.group().charAt(0))) {
            return word.group().equals("null") ? null : Boolean.valueOf(word.group());
        } else if (word.group(1) != null || word.group(2) != null) {
            return new BigDecimal(word.group());
        }
        var number = new BigInteger(word.group());
        return number.bitLength() < 64 ? (Object) number.longValue() : number;
    }

    private void sequence(char end, Runnable element) {
        if (!take(end)) {
            do {
                element.run();
            } while (take(','));
            require(take(end));
        }
    }

    private String string() {
        var letters = new StringBuilder();
        for (char letter = next(); letter != '"'; letter = next()) {
            if (letter != '\\') {
                letters.append(letter);
            } else if ((letter = next()) == 'u') {
                letters.append((char) HexFormat.fromHexDigits("" + next() + next() + next() + next()));
            } else {
                require(Json.ESCAPES.indexOf(letter) >= 0);
                letters.append(Json.ESCAPED.charAt(Json.ESCAPES.indexOf(letter)));
            }
        }
        return letters.toString();
    }

    private char next() {
        require(at < text.length() && text.charAt(at) >= ' ');
        return text.charAt(at++);
    }

    private boolean take(char token) {
        skipSpaces();
        boolean isNext = at < text.length() && text.charAt(at) == token;
        at += isNext ? 1 : 0;
        return isNext;
    }

    private void skipSpaces() {
        while (at < text.length() && spaces.indexOf(text.charAt(at)) >= 0) {
            at++;
        }
    }

    private void require(boolean isRight) {
        if (!isRight) {
            throw new IllegalArgumentException("the text is no JSON from character " + at + " on");
        }
    }
}
