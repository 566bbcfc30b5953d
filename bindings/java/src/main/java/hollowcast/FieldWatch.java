package hollowcast;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Tells the agent which fields the program names, and keeps those of them that a version does not fill.
 * Threads share it.
 *
 * <p>The agent decides which these are. The watch compares names itself only when a name is new, so that the status
 * has the field as soon as it is read.
 */
final class FieldWatch {
    /** Has the line {@code reads} for each name such as {@code Item.price}. */
    private final Map<String, String> named = new HashMap<>();
    /** Has a further line for each field without which the program refuses a version, and for each reason. */
    private final Set<String> needs = new HashSet<>();
    private final SortedSet<String> unfilled = new TreeSet<>();
    /** All fields that the version does not fill. */
    private Set<String> listed = Set.of();
    /** Gets the lines. It is null until the first view. */
    private Connection agent;
    /** The version of the state, to which the sets belong. */
    private long version;

    /** Notes that the program depends on a field, and on those around it. */
    void noteRead(Slot slot) {
        Slot outer = slot.outer();
        if (outer == null) {
            name(slot.owner().name, slot.name(), "exact");
        } else {
            noteRead(outer);
            name(outer.type().layout().name, slot.name().substring(outer.name().length() + 1), "exact");
        }
    }

    /** Notes that the program reads a field of a struct, which may lack it. The spelling is exact or similar. */
    synchronized void name(String struct, String field, String spelling) {
        String name = struct + "." + field;
        if (named.containsKey(name)) {
            return;
        }
        named.put(name, Line.format("reads", struct, field, spelling));
        if (agent != null) {
            agent.send(named.get(name));
        }
        if (listed.contains(name)) {
            unfilled.add(name);
        }
    }

    /**
     * Lets a pin or rollback know that the program refuses a version without a field, or without those around it.
     *
     * @param needsValues whether it also refuses a version that does not populate the field
     */
    synchronized void noteNeed(Slot slot, boolean needsValues) {
        Slot outer = slot.outer();
        if (outer != null) {
            noteNeed(outer, needsValues);
        }
        String line = Line.format("reads", (outer == null ? slot.owner() : outer.type().layout()).name,
                slot.name().substring(outer == null ? 0 : outer.name().length() + 1), "exact",
                needsValues ? "needed" : "present");
        if (needs.add(line) && agent != null) {
            agent.send(line);
        }
    }

    /** Sends all names to an agent, unless it has them. */
    synchronized void connect(Connection next) {
        if (agent != next) {
            agent = next;
            named.values().forEach(next::send);
            needs.forEach(next::send);
        }
    }

    /** Takes the state that the program is about to see. */
    synchronized void show(State state, boolean isSame) {
        version = state.version();
        listed = new HashSet<>(state.unfilledFields());
        if (!isSame) {
            unfilled.clear();
        }
        unfilled.addAll(state.readsUnfilled);
    }

    /** Takes a line {@code reads-unfilled}. */
    synchronized void add(Line line) {
        if (line.number(1) == version) {
            unfilled.addAll(line.textsFrom(2));
        }
    }

    /** Returns the named fields that the shown version does not fill. */
    synchronized List<String> names() {
        return List.copyOf(unfilled);
    }
}
