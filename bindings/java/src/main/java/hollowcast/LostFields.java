package hollowcast;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Warns once of each field that the program reads and the producer no longer writes. Threads share it. */
final class LostFields {
    /** Has a version for each name, such as {@code Item.price}. */
    private final Map<String, Long> lost = new ConcurrentHashMap<>();
    private final Set<String> read = ConcurrentHashMap.newKeySet();
    private final Set<String> logged = ConcurrentHashMap.newKeySet();

    void clear() {
        lost.clear();
    }

    /** Takes a line {@code unwritten} of the agent. */
    void replace(Line line) {
        clear();
        try {
            for (Object names : ((Map<?, ?>) Json.parse(line.text(2))).values()) {
                ((List<?>) names).forEach(name -> lost.put((String) name, line.number(1)));
            }
        } catch (RuntimeException noList) {
            // A line without a list means that nothing is lost.
        }
        lost.keySet().forEach(this::warn);
    }

    /** Notes that the program depends on a field, and on those around it. */
    void noteRead(Slot slot) {
        String name = slot.toString();
        Slot outer = slot.outer();
        if (outer != null) {
            noteRead(outer);
            name = outer.type().layout().name + slot.name().substring(outer.name().length());
        }
        if (read.add(name)) {
            warn(name);
        }
    }

    private void warn(String name) {
        Long version = lost.get(name);
        if (version != null && read.contains(name) && logged.add(name)) {
            Warnings.log("the producer of version " + version + " no longer writes " + name + ", so this program reads"
                    + " it as null, 0 or another default; stop reading the field, or restore it in the producer");
        }
    }
}
