package hollowcast;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Compares a type in two states.
 *
 * <p>The name of a file stands for its bytes. So if both states have a part at the same place, a row that is dead in
 * neither is the same record. Only the other rows are looked up, which makes the result independent of the route that
 * the consumer has taken.
 */
final class Difference implements Iterable<Change<Struct>> {
    private final Side old;
    private final Side next;
    private final boolean hasSameKeys;
    private final boolean sharesParts;

    /** A table, which is null if the state lacks the type, and the name of each file. */
    private record Side(Table table, Map<ByteBuffer, String> names) {
        static Side of(State state, String type) {
            var names = new IdentityHashMap<ByteBuffer, String>();
            if (state == null || !state.types().contains(type)) {
                return new Side(null, names);
            } else if (state.table(type).key.length == 0) {
                throw new IllegalArgumentException(
                        type + " has no key, so it has no changed keys; compare sets of its records instead");
            }
            state.files.forEach((name, file) -> names.put(file, name));
            return new Side(state.table(type), names);
        }

        List<Object> placeOf(Part part) {
            return List.of(names.get(part.file()), part.first(), part.count(), part.shape(), part.markWidth());
        }

        <T> List<T> ofKey(Function<Slot, T> property) {
            return Arrays.stream(table.key).map(property).toList();
        }
    }

    Difference(State oldState, State nextState, String type) {
        old = Side.of(oldState, type);
        next = Side.of(nextState, type);
        if (old.table == null && next.table == null) {
            throw new IllegalArgumentException("neither state has the type " + type + "; version "
                    + nextState.version() + " has " + nextState.types());
        }
        hasSameKeys = old.table != null && next.table != null
                && old.ofKey(slot -> slot.type().width()).equals(next.ofKey(slot -> slot.type().width()));
        sharesParts = hasSameKeys && old.ofKey(Slot::steps).equals(next.ofKey(Slot::steps))
                && readsAlike(old.table.layout, next.table.layout, new HashSet<>());
    }

    @Override
    public Iterator<Change<Struct>> iterator() {
        Stream<Change<Struct>> written = candidates().stream().map(after -> {
            Struct before = counterpart(after, next, old);
            return before != null && Content.same(before, after) ? null : change(next, before, after);
        });
        Stream<Change<Struct>> removed = unshared(old, next).stream()
                .filter(before -> counterpart(before, old, next) == null).map(before -> change(old, before, null));
        return Stream.concat(written.filter(Objects::nonNull), removed).iterator();
    }

    /** Returns the new records that may have been added or changed. */
    Records candidates() {
        return unshared(next, old);
    }

    private Struct counterpart(Struct record, Side own, Side other) {
        return hasSameKeys ? other.table.held(Keys.of(record, own.table.key)) : null;
    }

    private static Change<Struct> change(Side side, Struct before, Struct after) {
        Struct record = after == null ? before : after;
        return new Change<>(ValueList.of(side.ofKey(slot -> record.get(slot, Object.class))), before, after);
    }

    /** Returns the records of one side, without those whose row is also a record of the other side. */
    private Records unshared(Side own, Side other) {
        if (!sharesParts) {
            // Comparing two versions is no reason to build columns.
            return own.table == null ? List.<Struct>of()::iterator
                    : () -> new MappedIterator<>(own.table.iterator(), Struct::withoutColumns);
        }
        var twins = new HashMap<List<Object>, Part>();
        Arrays.stream(other.table.parts).forEach(part -> twins.put(other.placeOf(part), part));
        Part[] parts = own.table.parts;
        Part[] twinOf = Arrays.stream(parts).map(part -> twins.get(own.placeOf(part))).toArray(Part[]::new);
        return () -> new Cursor() {
            private int number;
            private int from;

            @Override
            Struct advance() {
                for (; number < parts.length; number++, from = 0) {
                    Part part = parts[number];
                    for (int row; (row = part.nextLive(from, twinOf[number])) < part.count();) {
                        from = row + 1;
                        if (!part.isCopy(row)) {
                            return part.record(row);
                        }
                    }
                }
                return null;
            }
        };
    }

    /** Tells whether equal bytes are equal records, as they are if one schema has only added to the other. */
    private static boolean readsAlike(Layout one, Layout other, Set<List<Layout>> seen) {
        if (one.slots.size() > other.slots.size()) {
            return readsAlike(other, one, seen);
        }
        return one == other || !seen.add(List.of(one, other)) || one.slots.stream().allMatch(slot -> {
            Slot twin = other.namesake(slot);
            return twin != null && twin.offset() == slot.offset() && twin.defaultBits() == slot.defaultBits()
                    && Arrays.equals(twin.conditions(), slot.conditions()) && twin.hidesNull() == slot.hidesNull()
                    && readsAlike(slot.type(), twin.type(), seen);
        });
    }

    private static boolean readsAlike(ValueType one, ValueType other, Set<List<Layout>> seen) {
        return one.kind() == other.kind() && switch (one.kind()) {
            case LIST -> readsAlike(one.element(), other.element(), seen);
            case STRUCT -> readsAlike(one.layout(), other.layout(), seen);
            case ENUM -> {
                int count = Math.min(one.enumerants().size(), other.enumerants().size());
                yield one.enumerants().subList(0, count).equals(other.enumerants().subList(0, count));
            }
            default -> one.width() == other.width();
        };
    }
}
