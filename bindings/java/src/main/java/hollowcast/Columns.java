package hollowcast;

import hollowcast.ValueType.Kind;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;

/**
 * The columns of one packed shard: it decides when to build one, and keeps them within their budget.
 *
 * <p>A filter gets its column at once. A loop gets one when it has opened enough rows for that field. A lookup never
 * comes here. Columns include the dead rows, so each version with this shard continues those of the version before.
 * Nothing else refers to them, and they leave the heap with the last state or record of the shard.
 */
final class Columns {
    /** All columns together take at most one in this many bytes of the shard. */
    static final int BUDGET_SHARE = 4;
    /** A loop gets a column once it has opened one in this many rows for the field. */
    static final int READS_SHARE = 8;

    private final Layout layout;
    private final long budget;
    private final HeapShare heap;
    private final AtomicLong bytes;
    private final Map<Place, Entry> byPlace;
    /** The entries by {@link Slot#number}. A race only loses one, which is then found by its place again. */
    private Entry[] bySlot = {};
    /** The same for the columns that loops have found, which saves them a step in each row. */
    private Column[] found = {};

    /** All that decides the stored values of a field. It stays the same when a schema grows. */
    private record Place(Place outer, Kind kind, int width, int offset, long defaultBits, ByteBuffer defaultMessage,
            String conditions, boolean hidesNull, boolean isHashed) {
        static Place of(Slot slot, boolean isHashed) {
            return slot == null ? null : new Place(of(slot.outer(), false), slot.type().kind(), slot.type().width(),
                    slot.offset(), slot.defaultBits(), slot.defaultMessage(), Arrays.toString(slot.conditions()),
                    slot.hidesNull(), isHashed);
        }
    }

    /** A column that may not be there yet. Loops read it without the lock: if they miss it, they read the row. */
    private static final class Entry {
        private Column column;
        /** Whether a build has begun, or would be in vain. */
        private boolean isTried;
        /** A race only moves the time of the build. */
        private int reads;

        Entry(Place place) {
            isTried = place.width == 0 && place.kind != Kind.TEXT;
        }
    }

    Columns(Layout layout, long shardBytes, HeapShare heap) {
        this(layout, shardBytes / BUDGET_SHARE, heap, new AtomicLong(), new ConcurrentHashMap<>());
    }

    private Columns(Layout layout, long budget, HeapShare heap, AtomicLong bytes, Map<Place, Entry> byPlace) {
        this.layout = layout;
        this.budget = budget;
        this.heap = heap;
        this.bytes = bytes;
        this.byPlace = byPlace;
    }

    /** Returns the same columns for a later version, which may have another schema. */
    Columns continuedIn(Layout next) {
        return next == layout ? this : new Columns(next, budget, heap, bytes, byPlace);
    }

    long bytes() {
        return bytes.get();
    }

    /**
     * Returns the column for a read in a loop. If it returns null, the caller opens a row, which is counted. So one
     * pass builds at most {@link #READS_SHARE} columns, whatever it reads.
     */
    Column forLoop(PackedRows section, Slot slot) {
        Column column = known(slot);
        return column != null ? column : count(section, slot);
    }

    /** Returns a column that {@link #forLoop} has returned before, or null. */
    Column known(Slot slot) {
        Column[] columns = found;
        return slot.number() < columns.length ? columns[slot.number()] : null;
    }

    private Column count(PackedRows section, Slot slot) {
        Entry entry = entryOf(slot);
        boolean isDue = !entry.isTried && ++entry.reads > section.slots / READS_SHARE;
        Column column = isDue ? values(section, slot) : entry.column;
        if (column != null) {
            Column[] more = Arrays.copyOf(found, Math.max(slot.number() + 1, found.length));
            more[slot.number()] = column;
            found = more;
        }
        return column;
    }

    /** Returns the column of a number or Bool, or the dictionary of a text; null if there can be none. */
    Column values(PackedRows section, Slot slot) {
        return build(entryOf(slot), section, slot, ColumnBuilder::values);
    }

    /** Returns the hashes of a text, or null if there can be none. */
    Column hashes(PackedRows section, Slot slot) {
        return build(byPlace.computeIfAbsent(Place.of(slot, true), Entry::new), section, slot, ColumnBuilder::hashes);
    }

    private Entry entryOf(Slot slot) {
        Entry[] known = bySlot;
        if (slot.number() >= known.length) {
            known = Arrays.copyOf(known, Math.max(slot.number() + 1, layout.slots.size()));
            bySlot = known;
        }
        Entry entry = known[slot.number()];
        if (entry == null) {
            entry = byPlace.computeIfAbsent(Place.of(slot, false), Entry::new);
            known[slot.number()] = entry;
        }
        return entry;
    }

    /** Builds a column, unless that was tried. Only those who need the same column wait for it. */
    private Column build(Entry entry, PackedRows section, Slot slot, Function<ColumnBuilder, Column> read) {
        synchronized (entry) {
            if (!entry.isTried) {
                entry.isTried = true;
                // A collection can make more room during the build.
                long room = heap.room();
                var builder = new ColumnBuilder(section, slot, Math.min(budget - bytes(), room));
                try {
                    Column column = read.apply(builder);
                    entry.column = column != null && claim(column, builder.bytes) ? column : null;
                } catch (HollowcastException damage) {
                    // The scan then reads the rows, and fails if it needs the damaged one.
                    return null;
                }
                if (entry.column == null && builder.bytes > Math.min(room, heap.room())
                        && builder.bytes <= budget - bytes()) {
                    // The heap has room again when the columns of an old version are collected.
                    entry.reads = 0;
                    entry.isTried = false;
                }
            }
            return entry.column;
        }
    }

    /** Another column may have taken the room during a build. */
    private boolean claim(Column column, long size) {
        synchronized (bytes) {
            boolean fits = size <= budget - bytes() && heap.claim(column, size);
            bytes.addAndGet(fits ? size : 0);
            return fits;
        }
    }
}
