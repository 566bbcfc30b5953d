package hollowcast;

import hollowcast.Internal.Form;
import hollowcast.Internal.Member;
import hollowcast.Internal.Presence;
import hollowcast.Internal.Type;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;

/**
 * A number, bool, text or bytes in an object, or in an object that it refers to.
 *
 * @param next the way on from the object that the member refers to; null if the member has the value
 */
record Scalar(Member member, Scalar next) {
    /** The most references on the way to a value. Only a type that is its own key needs more. */
    private static final int LONGEST_WAY = 32;

    /** Returns the one value that a member stands for; null if it refers to a collection or to several values. */
    static Scalar of(Member member) {
        Scalar next = member.target() == null ? null : of(member.target());
        return member.target() != null && next == null ? null : new Scalar(member, next);
    }

    /** Returns the one value that an object stands for, its key or what it wraps; null if there is none. */
    static Scalar of(Type type) {
        if (!type.key.isEmpty()) {
            return type.key.size() == 1 ? ofKey(type, type.key.get(0)) : null;
        }
        // So Hollow stores String, Integer and the like, and enums.
        boolean isWrapper = type.form == Form.OBJECT && type.members.size() == 1
                && type.members.get(0).name().matches("value|_name") && type.members.get(0).target() == null;
        return isWrapper ? new Scalar(type.members.get(0), null) : null;
    }

    /** Returns a part of the primary key. */
    static Scalar ofKey(Type owner, String path) {
        Scalar value = along(owner, steps(path), 0);
        if (value == null || value.isFloat()) {
            throw new IllegalArgumentException("the key of " + owner.name + " has the field " + path + ", which "
                    + (value == null ? "does not lead to one value" : "is a float")
                    + "; a key consists of integers, bools, strings and bytes"
                    + (value == null ? "; name each field of a nested class, as in \"seat.row\"" : ""));
        }
        return value;
    }

    private static Deque<String> steps(String path) {
        return new ArrayDeque<>(Arrays.asList(path.replace("!", "").split("\\.")));
    }

    /** As in Hollow, a path that ends at an object goes on through its only field or the only field of its key. */
    private static Scalar along(Type type, Deque<String> steps, int depth) {
        if (type.form != Form.OBJECT || depth > LONGEST_WAY) {
            return null;
        } else if (steps.isEmpty() && type.members.size() == 1) {
            steps.add(type.members.get(0).name());
        } else if (steps.isEmpty() && type.key.size() == 1) {
            steps.addAll(steps(type.key.get(0)));
        }
        String name = steps.poll();
        Member member = type.members.stream().filter(field -> field.name().equals(name)).findAny().orElse(null);
        if (member == null || member.target() == null) {
            return member != null && steps.isEmpty() ? new Scalar(member, null) : null;
        }
        Scalar next = along(member.target(), steps, depth + 1);
        return next == null ? null : new Scalar(member, next);
    }

    /** Returns the member that has the value. */
    Member last() {
        return next == null ? member : next.last();
    }

    boolean isFloat() {
        return last().stored().startsWith("Float");
    }

    boolean isRequired() {
        return next == null && member.presence() == Presence.REQUIRED;
    }

    void print(Object owner, boolean isNullable, JsonLine out) {
        if (member.getter() instanceof Scalars.Primitive field && field.print(owner, out)) {
            return;
        }
        Object value = member.getter().apply(owner);
        if (value != null && next != null) {
            out.refer(member.target(), value);
            next.print(value, isNullable, out);
        } else {
            out.value(value != null || isNullable ? value : insteadOfNull());
        }
    }

    private Object insteadOfNull() {
        return switch (member.presence() == Presence.AS_IN_HOLLOW ? member.stored() : "") {
            case "Int32" -> Integer.MIN_VALUE;
            case "Int64" -> Long.MIN_VALUE;
            case "Float32", "Float64" -> Double.NaN;
            default -> throw new IllegalArgumentException("a key, or an element of a collection, cannot be null");
        };
    }
}
