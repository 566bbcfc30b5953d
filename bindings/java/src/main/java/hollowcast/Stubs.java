package hollowcast;

import hollowcast.Internal.Member;
import hollowcast.Internal.Type;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Map;

/** Recognises an object that has only its key, such as {@code new Category(7)}, and so stands for a stored record. */
final class Stubs {
    private Stubs() { }

    static boolean isInKey(Type type, Member member) {
        return type.key.stream().anyMatch(path -> path.replace("!", "").split("\\.")[0].equals(member.name()));
    }

    /** Warns whenever it has to guess. Without a null, zeros and empty collections are taken as values. */
    static boolean isStub(Type type, Object object, Warnings warnings) {
        var values = new ArrayList<>();
        for (Member member : type.members) {
            if (!isInKey(type, member)) {
                Object value = member.getter().apply(object);
                if (!isBlank(value)) {
                    return false;
                }
                values.add(value);
            }
        }
        boolean isStub = values.contains(null);
        if (!values.isEmpty()) {
            warnings.once("a referenced " + type.name + " has nothing but its key" + (isStub
                    ? ", so its stored record is kept; to clear that record, add the object itself"
                    : " and zeros or empty collections, which replace its stored record; if that is not intended,"
                            + " refer to the complete object"));
        }
        return isStub;
    }

    private static boolean isBlank(Object value) {
        return value == null || Boolean.FALSE.equals(value)
                || value instanceof Number number && number.doubleValue() == 0
                || value instanceof Collection<?> all && all.isEmpty()
                || value instanceof Map<?, ?> map && map.isEmpty();
    }
}
