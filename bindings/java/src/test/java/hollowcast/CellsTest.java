package hollowcast;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.RandomAccessFile;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Hash indexes without keys. */
class CellsTest extends Fixture {
    private static final int COUNT = 2000;
    private static final List<String> ODD_NAMES = Arrays.asList(null, "", "\1", "\1\1", "größer", "same", "same");

    private Consumer consumer;

    @AfterEach
    void close() {
        if (consumer != null) {
            consumer.close();
        }
    }

    @Test
    void plainRowsAreFoundIfTheyAreLive() throws Exception {
        open(false, "name", "small", "big");
        checkAll(changed());
    }

    @Test
    void packedRowsAreFoundIfTheyAreLive() throws Exception {
        open(true, "name", "small", "big");
        until(() -> consumer.state().table("Item").parts[0].packed() != null);
        State state = changed();
        assertNotNull(state.table("Item").parts[0].packed());
        checkAll(state);
    }

    record Around(String before, String name, int stock, String after) { }

    @Test
    void aClassGetsTheFieldsAroundItsKeyAndCanSkipAMisfit() throws Exception {
        publishRows("before @1 :Text; name @2 :Text; skipped @3 :Text; after @4 :Text; stock @5 :Int64;",
                IntStream.range(0, COUNT).mapToObj(id -> "{'id':%d,'before':'b%<d','skipped':'s%<d','after':'a%<d',"
                        .formatted(id) + "'name':'teapot %d','stock':%d}".formatted(Math.max(id, 1),
                                id == 0 ? Long.MAX_VALUE : id)), "--packed");
        TypedIndex<Around> index = open(true, builder -> builder.hashIndex("name", "Row", "name")).state()
                .index("name", Around.class);
        for (int id = 2; id < COUNT; id++) {
            assertEquals(new Around("b" + id, "teapot " + id, id, "a" + id), index.get("teapot " + id));
        }
        assertNull(index.get("teapot"));

        var found = new TreeSet<String>();
        for (Iterator<Around> both = index.find("teapot 1").iterator(); both.hasNext();) {
            try {
                found.add(both.next().after());
            } catch (IllegalArgumentException tooLarge) {
                found.add("misfit");
            }
        }
        assertEquals(Set.of("a1", "misfit"), found);
    }

    @Test
    void damagedCellsFindNoWrongRecord() throws Exception {
        open(false, "name");
        Path file;
        try (Stream<Path> notes = Files.list(disk().resolve("derived"))) {
            String section = Files.readString(notes.findFirst().orElseThrow()).strip().split(" ")[1];
            file = disk().resolve("segments/" + section + ".seg");
        }
        byte[] intact = Files.readAllBytes(file);
        assertTrue(intact.length < 6 * COUNT, "it has no keys");
        assertTrue(file.toFile().setWritable(true));
        try (var opened = new RandomAccessFile(file.toFile(), "rw")) {
            Index index = changed().index("name");
            for (int damage : new int[] {1, -1, 1 << 11, Integer.MIN_VALUE}) {
                for (int end : new int[] {32 + 4 * COUNT, intact.length}) {
                    opened.seek(0);
                    opened.write(damaged(intact, end, damage));
                    for (int id = 7; id < COUNT; id++) {
                        assertTrue(expected("name", id).containsAll(ids(index, values(id).get("name"))), "item " + id);
                    }
                }
            }
        }
    }

    /** Adds to the numbers between the header and a position. */
    private static byte[] damaged(byte[] intact, int end, int added) {
        ByteBuffer bytes = ByteBuffer.wrap(intact.clone()).order(ByteOrder.LITTLE_ENDIAN);
        for (int at = 32; at < end; at += 4) {
            bytes.putInt(at, bytes.getInt(at) + added);
        }
        return bytes.array();
    }

    /** Returns the indexed values of an item. Only the items 5 and 6 share one. */
    private static Map<String, Object> values(int id) {
        var values = new HashMap<String, Object>();
        values.put("name", id < ODD_NAMES.size() ? ODD_NAMES.get(id) : "teapot number " + id);
        values.put("small", id == 7 ? null : 31L * id - 3000);
        values.put("big", new BigInteger(Long.toUnsignedString(-1 - ((long) id << 53))));
        return values;
    }

    private static String line(int id, long key) {
        Map<String, Object> values = values(id);
        values.put("id", key);
        return Json.of(values) + "\n";
    }

    private void open(boolean isPacked, String... indexes) throws Exception {
        var records = new StringBuilder();
        for (int id = 0; id < COUNT; id++) {
            records.append(line(id, id));
        }
        Files.writeString(folder.resolve("all.jsonl"), records);
        run("publish", "Item=all.jsonl", "--key=id", "--column=big=uint64", "--packed=false");
        ConsumerBuilder builder = Consumer.builder(dataset.url()).stateDirectory(disk()).packed(isPacked);
        Stream.of(indexes).forEach(name -> builder.hashIndex(name, "Item", name));
        consumer = builder.start();
    }

    /** Removes each odd item from 11 on, and turns the item 10 into the item -10. */
    private State changed() throws Exception {
        var removed = new StringBuilder("10\n");
        for (int id = 11; id < COUNT; id += 2) {
            removed.append(id).append('\n');
        }
        Files.writeString(folder.resolve("gone.txt"), removed);
        Files.writeString(folder.resolve("new.jsonl"), line(10, -10));
        run("publish", "--upsert=Item=new.jsonl", "--delete=Item=gone.txt", "--allow-shrink");
        consumer.refresh();
        return consumer.state();
    }

    private static void checkAll(State state) {
        for (int id = 0; id < COUNT + 40; id++) {
            for (Map.Entry<String, Object> field : values(id).entrySet()) {
                assertEquals(expected(field.getKey(), id), ids(state.index(field.getKey()), field.getValue()));
            }
        }
    }

    private static List<Long> expected(String field, long id) {
        if (field.equals("name") && (id == 5 || id == 6)) {
            return List.of(5L, 6L);
        }
        return id >= COUNT || id > 10 && id % 2 == 1 ? List.of() : List.of(id == 10 ? -10 : id);
    }

    private static List<Long> ids(Index index, Object value) {
        return index.find(new Object[] {value}).stream().map(record -> record.getLong("id")).sorted().toList();
    }
}
