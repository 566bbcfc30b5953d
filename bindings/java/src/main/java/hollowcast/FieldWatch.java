package hollowcast;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Supplier;

/**
 * Tells the agent which fields the program names, and keeps those of them that a version does not fill. It logs the
 * ones that cannot be null, because they read as their default. Threads share it.
 *
 * <p>The agent decides which these are. The watch compares names itself only when a name is new, so that the warning
 * comes before the value.
 */
final class FieldWatch {
    /** Has the line {@code reads} for each name such as {@code Item.price}. */
    private final Map<String, String> named = new HashMap<>();
    private final SortedSet<String> unfilled = new TreeSet<>();
    /** All fields that the version does not fill. */
    private Set<String> listed = Set.of();
    /** Those of them that read as a default instead of null. */
    private Set<String> defaulted = Set.of();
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
    void name(String struct, String field, String spelling) {
        String name = struct + "." + field;
        change(() -> {
            if (named.containsKey(name)) {
                return List.of();
            }
            named.put(name, Line.format("reads", struct, field, spelling));
            if (agent != null) {
                agent.send(named.get(name));
            }
            return listed.contains(name) ? List.of(name) : List.of();
        });
    }

    /** Sends all names to an agent, unless it has them. */
    synchronized void connect(Connection next) {
        if (agent != next) {
            agent = next;
            named.values().forEach(next::send);
        }
    }

    /** Takes the state that the program is about to see. */
    void show(State state, boolean isSame) {
        change(() -> {
            version = state.version();
            listed = new HashSet<>(state.unfilledFields());
            defaulted = listed.isEmpty() ? Set.of() : state.schema.unfilledWithDefaults();
            if (!isSame) {
                unfilled.retainAll(new HashSet<>(state.readsUnfilled));
            }
            return state.readsUnfilled;
        });
    }

    /** Takes a line {@code reads-unfilled}. */
    void add(Line line) {
        change(() -> line.number(1) == version ? line.textsFrom(2) : List.of());
    }

    /** Returns the named fields that the shown version does not fill. */
    synchronized List<String> names() {
        return List.copyOf(unfilled);
    }

    /** Adds the fields that are found under the lock. It logs after that, since a handler may ask for the status. */
    private void change(Supplier<Collection<String>> find) {
        var causes = new ArrayList<String>();
        synchronized (this) {
            for (String name : find.get()) {
                if (unfilled.add(name) && defaulted.contains(name)) {
                    causes.add("the producer of version " + version + " no longer writes " + name);
                }
            }
        }
        causes.forEach(cause -> Warnings.log(cause + ", so this program reads it as 0 or another default;"
                + " stop reading the field, or restore it in the producer"));
    }
}
