package hollowcast;

import hollowcast.Internal.Member;
import hollowcast.Internal.Type;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Map;

/** Recognises an object that has only its key, such as {@code new Category(7)}, and so stands for a stored record. */
final class Stubs {
    /** Without a null among them, zeros and empty collections may also be the values of a complete record. */
    enum Verdict { COMPLETE, STUB, DOUBT }

    private Stubs() { }

    static boolean isInKey(Type type, Member member) {
        return type.key.stream().anyMatch(path -> path.replace("!", "").split("\\.")[0].equals(member.name()));
    }

    static Verdict judge(Type type, Object object) {
        var values = new ArrayList<>();
        for (Member member : type.members) {
            if (!isInKey(type, member)) {
                Object value = member.getter().apply(object);
                if (!isBlank(value)) {
                    return Verdict.COMPLETE;
                }
                values.add(value);
            }
        }
        return values.isEmpty() ? Verdict.COMPLETE : values.contains(null) ? Verdict.STUB : Verdict.DOUBT;
    }

    private static boolean isBlank(Object value) {
        return value == null || Boolean.FALSE.equals(value)
                || value instanceof Number number && number.doubleValue() == 0
                || value instanceof Collection<?> all && all.isEmpty()
                || value instanceof Map<?, ?> map && map.isEmpty();
    }
}
