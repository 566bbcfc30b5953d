package hollowcast;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** The fields of a struct. */
final class Layout {
    final String name;
    final ClassReader reader;
    final List<Slot> slots = new ArrayList<>();
    /** The line of the view for each slot. */
    final List<Line> lines = new ArrayList<>();
    /** The plan for each class that this struct was read into. */
    final Map<Class<?>, ObjectPlan> plans = new ConcurrentHashMap<>();
    /** Also remembers the fields of nested structs that were asked for. */
    private final Map<String, Slot> byName = new ConcurrentHashMap<>();
    private final Map<String, Slot> byHandle = new ConcurrentHashMap<>();
    private final Map<List<String>, Slot> bySteps = new HashMap<>();
    private final Map<List<String>, int[]> unions = new ConcurrentHashMap<>();
    private final Map<List<String>, Integer> numbers = new HashMap<>();

    Layout(String name, ClassReader reader) {
        this.reader = reader;
        this.name = name;
    }

    void add(Slot slot, Line line) {
        lines.add(line);
        slots.add(slot);
        byName.put(slot.name(), slot);
        bySteps.put(slot.steps(), slot);
    }

    /** Returns the {@link Slot#number} of a field. */
    synchronized int numberOf(List<String> steps) {
        return numbers.computeIfAbsent(steps, absent -> numbers.size());
    }

    /** Returns the field with the name that one has in another version, or null. */
    Slot namesake(Slot other) {
        return bySteps.get(other.steps());
    }

    /** Returns the conditions of a field, without that of an optional value: a union whose member 0 is no field. */
    int[] unionsAround(Slot slot) {
        return unions.computeIfAbsent(slot.steps(), steps -> {
            if (slot.conditions() == null) {
                return new int[0];
            }
            int[] first = slot.conditions().clone();
            first[first.length - 1] = 0;
            boolean isUnion = slots.stream().map(Slot::conditions).anyMatch(other -> other != null
                    && other.length >= first.length && Arrays.equals(Arrays.copyOf(other, first.length), first));
            return isUnion ? slot.conditions() : Arrays.copyOf(first, first.length - 2);
        });
    }

    /** Returns the field at a path such as 3/0. */
    Slot at(String path) {
        String[] halves = path.split("/", 2);
        Slot first = slots.get(Integer.parseInt(halves[0]));
        return halves.length == 1 ? first : first.then(first.type().layout().at(halves[1]));
    }

    /** Returns the field of a dotted name, or null. */
    Slot find(String field) {
        Slot found = byName.get(field);
        return found != null ? found : findNested(field);
    }

    /** As {@link #find}, and notes the first time that the program reads the field. */
    Slot findForHandle(String field) {
        Slot found = byHandle.get(field);
        if (found == null) {
            found = find(field);
            if (found != null && byHandle.put(field, found) == null) {
                reader.fieldWatch.noteRead(found);
            }
        }
        return found;
    }

    /**
     * Returns the field for one of a class, or null. If no name is equal, a similar one counts.
     *
     * @throws IllegalArgumentException if several names are similar
     */
    Slot match(String field) {
        Slot equal = find(field);
        if (equal != null) {
            return equal;
        }
        List<Slot> similar = slots.stream().filter(slot -> isSimilar(slot.name(), field)).toList();
        if (similar.size() > 1) {
            throw new IllegalArgumentException(field + " matches several fields of " + name + ", "
                    + similar.stream().map(Slot::name).toList() + "; spell it exactly like the field that you mean");
        }
        return similar.isEmpty() ? null : similar.get(0);
    }

    /** Tells whether a name is similar to that of a group. The agent takes such a name for all fields in the group. */
    boolean hasGroup(String field) {
        return slots.stream().anyMatch(slot -> slot.steps().size() > 1 && isSimilar(slot.steps().get(0), field));
    }

    /** Compares names without case and separators, so that {@code unit_price} is {@code unitPrice}. */
    static boolean isSimilar(String one, String other) {
        return withoutSeparators(one).equalsIgnoreCase(withoutSeparators(other));
    }

    private static String withoutSeparators(String name) {
        return name.replace("_", "").replace("-", "").replace(" ", "");
    }

    Slot get(String field) {
        Slot found = find(field);
        if (found == null) {
            List<String> names = slots.stream().map(Slot::name).toList();
            throw new IllegalArgumentException(name + " has no field " + field + "; its fields are " + names);
        }
        return found;
    }

    private Slot findNested(String field) {
        for (int point = field.indexOf('.'); point >= 0; point = field.indexOf('.', point + 1)) {
            Slot outer = byName.get(field.substring(0, point));
            Layout nested = outer == null ? null : outer.type().layout();
            Slot inner = nested == null ? null : nested.find(field.substring(point + 1));
            if (inner != null) {
                return byName.computeIfAbsent(field, absent -> outer.then(inner));
            }
        }
        return null;
    }
}
