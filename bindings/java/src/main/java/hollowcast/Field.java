package hollowcast;

import java.util.Objects;

/**
 * The name of a field, which remembers where that field lies. Reading by a handle saves the search for the name.
 *
 * <p>Keep it in a constant, and use it for one type. It works with every version, and in any number of threads.
 */
public final class Field {
    private final String name;
    /** Threads may race for it: a slot is immutable, and each use checks its owner. */
    private Slot last;

    private Field(String name) {
        this.name = Objects.requireNonNull(name);
    }

    /** Returns a handle for the fields of this name, which can be dotted. */
    public static Field of(String name) {
        return new Field(name);
    }

    Slot in(Layout layout) {
        Slot slot = find(layout);
        return slot != null ? slot : layout.get(name);
    }

    /** Returns null if the struct has no such field. */
    Slot find(Layout layout) {
        Slot slot = last;
        if (slot == null || slot.owner() != layout) {
            slot = layout.findForHandle(name);
            last = slot;
        }
        return slot;
    }

    /** Returns the name. */
    @Override
    public String toString() {
        return name;
    }
}
