package hollowcast;

import java.math.BigInteger;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** As much of JSON as the corpus needs, so that its reader runs without libraries. */
final class Json {
    private static final Pattern TOKEN = Pattern.compile("\"(?:[^\"\\\\]++|\\\\.)*+\"|[\\[\\]{}]|[^\\s,:\\[\\]{}]+");
    private static final Pattern ESCAPE = Pattern.compile("\\\\(?:u(....)|(.))");

    private Json() { }

    static Object parse(String text) {
        Matcher tokens = TOKEN.matcher(text);
        return value(next(tokens), tokens);
    }

    private static String next(Matcher tokens) {
        tokens.find();
        return tokens.group();
    }

    private static Object value(String first, Matcher tokens) {
        switch (first.charAt(0)) {
            case '[':
                var elements = new ArrayList<Object>();
                for (String token = next(tokens); !token.equals("]"); token = next(tokens)) {
                    elements.add(value(token, tokens));
                }
                return elements;
            case '{':
                var members = new HashMap<Object, Object>();
                for (String token = next(tokens); !token.equals("}"); token = next(tokens)) {
                    members.put(value(token, tokens), value(next(tokens), tokens));
                }
                return members.get("base64") instanceof String bytes ? Base64.getDecoder().decode(bytes) : members;
            case '"':
                return ESCAPE.matcher(first.substring(1, first.length() - 1)).replaceAll(Json::unescaped);
            case 'n':
                return null;
            case 't', 'f':
                return Boolean.valueOf(first);
            default:
                if (!first.matches("-?\\d+")) {
                    return Double.valueOf(first);
                }
                var number = new BigInteger(first);
                return number.bitLength() < 64 ? (Object) number.longValue() : number;
        }
    }

    private static String unescaped(MatchResult escape) {
        return Matcher.quoteReplacement(escape.group(1) == null
                ? escape.group().translateEscapes() : Character.toString(Integer.parseInt(escape.group(1), 16)));
    }

    static String format(Object value) {
        if (value instanceof Struct record) {
            return format(record.toMap());
        } else if (value instanceof Map<?, ?> members) {
            var text = new StringJoiner(",", "{", "}");
            members.forEach((name, member) -> text.add(format(name) + ":" + format(member)));
            return text.toString();
        } else if (value instanceof List<?> elements) {
            return "[" + String.join(",", elements.stream().map(Json::format).toList()) + "]";
        } else if (value instanceof byte[] bytes) {
            return format(Base64.getEncoder().encodeToString(bytes));
        } else if (value instanceof Number number && !Double.isFinite(number.doubleValue())) {
            return format(number.toString());
        } else if (value instanceof String letters) {
            var text = new StringBuilder("\"");
            for (char letter : letters.toCharArray()) {
                if (letter < ' ' || letter > '~' || letter == '"' || letter == '\\') {
                    text.append(String.format("\\u%04x", (int) letter));
                } else {
                    text.append(letter);
                }
            }
            return text.append('"').toString();
        }
        return String.valueOf(value);
    }
}
