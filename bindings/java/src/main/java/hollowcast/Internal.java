package hollowcast;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Is not for your program, and can change in each release. It is public only for the bridge from Netflix Hollow.
 *
 * <p>The bridge describes Hollow's schemas with these types, and the producer describes classes with them. Both then
 * use one mapping, so either can continue the dataset of the other.
 *
 * @hidden
 */
public final class Internal {
    private Internal() { }

    /** What the records of a type are. */
    public enum Form { OBJECT, LIST, SET, MAP }

    /** A type as Hollow understands it. Its members are added later, because they may lead back to it. */
    public static final class Type {
        final String name;
        final Form form;
        final List<String> key;
        final Function<Object, Iterable<?>> elements;
        final List<Member> members = new ArrayList<>();

        /**
         * Begins a type.
         *
         * @param key the paths of the primary key, such as {@code seat.country}; empty if there is none
         * @param elements returns the elements or entries of a collection; null for an object
         */
        public Type(String name, Form form, List<String> key, Function<Object, Iterable<?>> elements) {
            this.name = name;
            this.form = form;
            this.key = key;
            this.elements = elements;
        }

        /** Adds a field of an object, the element of a list or set, or the key and then the value of a map. */
        public Type add(Member member) {
            members.add(member);
            return this;
        }
    }

    /**
     * A reference to a type, or a number, bool, text or bytes.
     *
     * @param target null unless it is a reference
     * @param stored a type of Cap'n Proto; null for a reference
     * @param label the logical type, or null
     * @param getter reads the member from an object, element or entry
     */
    public record Member(String name, Type target, String stored, String label, Presence presence,
            Function<Object, Object> getter) {
        /** Returns a member that refers to a type. */
        public static Member reference(String name, Type target, Function<Object, Object> getter) {
            return new Member(name, target, null, null, Presence.OPTIONAL, getter);
        }
    }

    /** Whether a member can be null. */
    public enum Presence {
        REQUIRED,
        OPTIONAL,
        /** It is optional, and where no null can be stored, a number is what Hollow reads: MIN_VALUE or NaN. */
        AS_IN_HOLLOW
    }

    /** How the program has ended. */
    public record Outcome(int status, String output, String errors) { }

    /** Returns those arguments of {@code publish} that other commands need to reach the same store. */
    public static List<String> storeOptions(List<String> arguments) {
        var found = new ArrayList<String>();
        for (int at = 0; at < arguments.size(); at++) {
            if (arguments.get(at).matches("--(store-option|state-).*")) {
                int words = arguments.get(at).contains("=") ? 1 : 2;
                found.addAll(arguments.subList(at, Math.min(at + words, arguments.size())));
            }
        }
        return found;
    }

    /** Runs the program {@code hollowcast}. */
    public static Outcome run(List<String> arguments) throws IOException, InterruptedException {
        try (var workspace = new Workspace(null)) {
            return workspace.run(null, arguments);
        }
    }

    /**
     * Runs {@code hollowcast publish} with all records of some types.
     *
     * @param records by their types, which must include those with a key that they refer to
     * @param names the names of all types, also of those that are only nested
     * @param stored types of the dataset, which lose their records unless they get some
     */
    public static Outcome publish(Map<Type, Iterable<?>> records, Collection<String> names, Collection<String> stored,
            List<String> arguments) throws IOException, InterruptedException {
        var mapping = new RecordMapping(records.keySet(), names, true);
        try (var workspace = new Workspace(null)) {
            for (var entry : records.entrySet()) {
                RecordMapping.Target target = mapping.target(entry.getKey());
                RecordFile file = workspace.file(null, target.name());
                for (Object record : entry.getValue()) {
                    file.add(new JsonLine(null).of(target.printer(), record));
                }
            }
            stored.forEach(type -> workspace.file(null, type));
            return workspace.publish(null, mapping.declarations(), arguments);
        }
    }
}
