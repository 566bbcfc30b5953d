package hollowcast;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Compares a type in two states.
 *
 * <p>The name of a file stands for its bytes. So if both states have a part at the same place, a row that is dead in
 * neither is the same record. Only the other rows are looked up, which makes the result independent of the route that
 * the consumer has taken. Tables with the same fingerprint are not read at all.
 */
final class Difference implements Iterable<Change<Struct>> {
    private final Side old;
    private final Side next;
    private final boolean hasSameKeys;
    private final boolean sharesParts;
    private final boolean hasSameRecords;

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
        hasSameRecords = sharesParts && old.table.fingerprint != null
                && old.table.fingerprint.equals(next.table.fingerprint);
    }

    /** Tells whether a key can be in both states. */
    boolean hasCommonKeys() {
        return hasSameKeys;
    }

    @Override
    public Iterator<Change<Struct>> iterator() {
        return changes().iterator();
    }

    Stream<Change<Struct>> changes() {
        Stream<Change<Struct>> written = candidates().stream().map(after -> {
            Struct before = counterpart(after, next, old);
            return before != null && Content.same(before, after) ? null : change(next, before, after);
        });
        Stream<Change<Struct>> removed = unshared(old, next).stream()
                .filter(before -> counterpart(before, old, next) == null).map(before -> change(old, before, null));
        return Stream.concat(written.filter(Objects::nonNull), removed);
    }

    /** Returns the bytes of the key of each change. */
    List<byte[]> keys() {
        return changes().map(change -> change.after() != null ? Keys.of(change.after(), next.table.key)
                : Keys.of(change.before(), old.table.key)).toList();
    }

    /** Lists those of some live rows of the new table as changed that are not among its own changes. */
    Stream<Change<Struct>> unchanged(LongStream rows) {
        Table table = next.table;
        Part[] twins = sharesParts ? twins(next, old) : new Part[table.parts.length];
        return rows.mapToObj(number -> {
            int part = table.numbering.partOf(number);
            int row = (int) (number - table.numbering.firstRowOf(part));
            Struct after = table.parts[part].record(row);
            boolean isShared = twins[part] != null && (twins[part].marksOf(row) & Part.DEAD) == 0;
            Struct before = isShared ? twins[part].record(row) : counterpart(after, next, old);
            return isShared || before != null && (hasSameRecords || Content.same(before, after))
                    ? change(next, before, after) : null;
        }).filter(Objects::nonNull);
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
        Object[] key = new Object[side.table.key.length];
        Arrays.setAll(key, at -> record.get(side.table.key[at], Object.class));
        return new Change<>(ValueList.of(Arrays.asList(key)), before, after);
    }

    /** Returns the records of one side, without those whose row is also a record of the other side. */
    private Records unshared(Side own, Side other) {
        if (own.table == null || hasSameRecords) {
            return Collections::emptyIterator;
        } else if (!sharesParts) {
            // Comparing two versions is no reason to build columns.
            return () -> new MappedIterator<>(own.table.iterator(), Struct::withoutColumns);
        }
        Part[] parts = own.table.parts;
        Part[] twinOf = twins(own, other);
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

    /** Returns for each part of one side the one with the same rows on the other side, or null. */
    private static Part[] twins(Side own, Side other) {
        var twins = new HashMap<List<Object>, Part>();
        Arrays.stream(other.table.parts).forEach(part -> twins.put(other.placeOf(part), part));
        return Arrays.stream(own.table.parts).map(part -> twins.get(own.placeOf(part))).toArray(Part[]::new);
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
                    && Objects.equals(twin.defaultMessage(), slot.defaultMessage())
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
