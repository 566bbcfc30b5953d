import com.netflix.hollow.core.index.HollowHashIndex;
import com.netflix.hollow.core.index.HollowPrimaryKeyIndex;
import com.netflix.hollow.core.memory.MemoryMode;
import com.netflix.hollow.core.read.HollowBlobInput;
import com.netflix.hollow.core.read.engine.HollowBlobReader;
import com.netflix.hollow.core.read.engine.HollowReadStateEngine;
import com.netflix.hollow.core.read.engine.list.HollowListTypeReadState;
import com.netflix.hollow.core.read.engine.object.HollowObjectTypeReadState;
import com.netflix.hollow.core.read.iterator.HollowOrdinalIterator;
import com.netflix.hollow.core.write.HollowBlobWriter;
import com.netflix.hollow.core.write.HollowWriteStateEngine;
import hollowcast.Table;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Locale;
import java.util.function.IntFunction;

/** The same records in Netflix Hollow, read through the calls that its generated code makes. */
final class HollowItems {
    private final HollowObjectTypeReadState items;
    private final HollowPrimaryKeyIndex byKey;
    private final HollowHashIndex byName;
    private final Column number;
    private final Column name;
    private final Column group;
    private final Column note;
    private final HollowReadStateEngine engine = new HollowReadStateEngine();

    /** A field. {@code inner} has the values or elements that it refers to; it is null for an inline value. */
    private record Column(HollowObjectTypeReadState type, int at, HollowObjectTypeReadState inner,
            HollowListTypeReadState lists) {
        String text(int row) {
            if (inner == null) {
                return type.readString(row, at);
            }
            int target = ordinal(row);
            return target < 0 ? null : inner.readString(target, 0);
        }

        int ordinal(int row) {
            return type.readOrdinal(row, at);
        }

        long integer(int row) {
            return type.readLong(row, at);
        }

        double real(int row) {
            return type.readDouble(row, at);
        }

        Boolean truth(int row) {
            return type.readBoolean(row, at);
        }

        List<String> texts(int row) {
            return list(row, element -> inner.readString(element, 0));
        }

        <T> List<T> list(int row, IntFunction<T> read) {
            int list = ordinal(row);
            if (list < 0) {
                return null;
            }
            int size = lists.size(list);
            var all = new ArrayList<T>(size);
            for (int index = 0; index < size; index++) {
                all.add(read.apply(lists.getElementOrdinal(list, index)));
            }
            return all;
        }
    }

    HollowItems(Path snapshot) throws IOException {
        new HollowBlobReader(engine, MemoryMode.ON_HEAP)
                .readSnapshot(HollowBlobInput.serial(Files.readAllBytes(snapshot)));
        items = (HollowObjectTypeReadState) engine.getTypeState("Item");
        name = column("Item", "name");
        group = column("Item", "group");
        note = column("Item", "note");
        number = column("Item", "number");
        byKey = new HollowPrimaryKeyIndex(engine, "Item", "key");
        byName = new HollowHashIndex(engine, "Item", "", "name");
    }

    static void write(Table table, Path snapshot) throws IOException {
        var model = new HollowModel("Item");
        var engine = new HollowWriteStateEngine();
        table.forEach(record -> model.observe(record.toMap(), true));
        model.declare(engine);
        table.forEach(record -> model.write(engine, record.toMap()));
        Path unfinished = Path.of(snapshot + ".unfinished");
        try (var out = new BufferedOutputStream(Files.newOutputStream(unfinished))) {
            new HollowBlobWriter(engine).writeSnapshot(out);
        }
        Files.move(unfinished, snapshot);
    }

    int rowOf(String key) {
        return byKey.getMatchingOrdinal(key);
    }

    long three(String key) {
        return three(rowOf(key));
    }

    long last(String key) {
        int row = rowOf(key);
        return name.text(row).length() + note.text(row).length() + number.integer(row);
    }

    /** Hollow has no call for several keys. */
    long batch(List<String> keys) {
        long sum = 0;
        for (String key : keys) {
            sum += three(key);
        }
        return sum;
    }

    long withName(String wanted) {
        long sum = 0;
        HollowOrdinalIterator rows = byName.findMatches(wanted).iterator();
        for (int row = rows.next(); row != HollowOrdinalIterator.NO_MORE_ORDINALS; row = rows.next()) {
            sum += three(row);
        }
        return sum;
    }

    /** Reads the texts of only the records above the limit. */
    long scan(long limit) {
        long sum = 0;
        BitSet rows = items.getPopulatedOrdinals();
        for (int row = rows.nextSetBit(0); row >= 0; row = rows.nextSetBit(row + 1)) {
            sum += number.integer(row) > limit ? three(row) : 0;
        }
        return sum;
    }

    /** Compares each name without copying it. */
    long scanForName(String wanted) {
        long sum = 0;
        BitSet rows = items.getPopulatedOrdinals();
        for (int row = rows.nextSetBit(0); row >= 0; row = rows.nextSetBit(row + 1)) {
            boolean isEqual = name.inner == null ? items.isStringFieldEqual(row, name.at, wanted)
                    : name.inner.isStringFieldEqual(name.ordinal(row), 0, wanted);
            sum += isEqual ? three(row) : 0;
        }
        return sum;
    }

    private long three(int row) {
        return name.text(row).length() + group.text(row).length() + number.integer(row);
    }

    IntFunction<Item> whole(Class<? extends Item> type) {
        Column[] field = columns("Item", type);
        if (type == Item.Airport.class) {
            return row -> new Item.Airport(field[0].text(row), field[1].text(row), field[2].text(row),
                    field[3].text(row), field[4].text(row), field[5].text(row), field[6].integer(row),
                    field[7].real(row), field[8].real(row), field[9].text(row), field[10].text(row),
                    field[11].text(row));
        } else if (type == Item.City.class) {
            return row -> new Item.City(field[0].text(row), field[1].text(row), field[2].real(row), field[3].real(row),
                    field[4].text(row), field[5].integer(row), field[6].text(row), field[7].text(row),
                    field[8].texts(row), field[9].text(row));
        }
        IntFunction<Item.Status> status = status();
        IntFunction<Item.Support> support = support();
        return row -> new Item.Feature(field[0].text(row), field[1].text(row), field[2].text(row), field[3].text(row),
                field[4].texts(row), field[5].texts(row), status.apply(field[6].ordinal(row)),
                field[7].list(row, support), field[8].integer(row), field[9].text(row));
    }

    private IntFunction<Item.Status> status() {
        Column[] field = columns("Item_status", Item.Status.class);
        return row -> row < 0 ? null : new Item.Status(field[0].truth(row), field[1].truth(row), field[2].truth(row));
    }

    private IntFunction<Item.Support> support() {
        Column[] field = columns("Item_support_element", Item.Support.class);
        IntFunction<Item.Flag> flag = flag();
        return row -> new Item.Support(field[0].text(row), field[1].truth(row), field[2].text(row), field[3].text(row),
                field[4].text(row), field[5].truth(row), field[6].text(row), field[7].text(row),
                field[8].list(row, flag), field[9].texts(row), field[10].texts(row));
    }

    private IntFunction<Item.Flag> flag() {
        Column[] field = columns("Item_support_element_flags_element", Item.Flag.class);
        return row -> new Item.Flag(field[0].text(row), field[1].text(row), field[2].text(row));
    }

    /** Returns the field for each component of a record. */
    private Column[] columns(String type, Class<?> record) {
        return List.of(record.getRecordComponents()).stream()
                .map(part -> column(type, part.getName().replaceAll("[A-Z]", "_$0").toLowerCase(Locale.ROOT)))
                .toArray(Column[]::new);
    }

    private Column column(String typeName, String field) {
        var type = (HollowObjectTypeReadState) engine.getTypeState(typeName);
        String target = typeName + "_" + field;
        var lists = engine.getTypeState(target) instanceof HollowListTypeReadState found ? found : null;
        var inner = (HollowObjectTypeReadState) engine.getTypeState(lists == null ? target : target + "_element");
        return new Column(type, type.getSchema().getPosition(field), inner, lists);
    }
}
