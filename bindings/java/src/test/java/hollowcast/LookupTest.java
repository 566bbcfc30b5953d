package hollowcast;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import java.lang.management.ManagementFactory;
import java.math.BigInteger;
import java.nio.file.Files;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import org.junit.jupiter.api.Test;

class LookupTest extends Fixture {
    @Test
    void aNumberOfAPlainRowAllocatesAtMostItsRecord() {
        Table table = movies().open(builder -> builder.packed(false)).state().table("Movie");
        Field id = Field.of("id");
        var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long sum = table.get(1).getLong(id);
        long before = threads.getCurrentThreadAllocatedBytes();
        for (int round = 0; round < 10_000; round++) {
            sum += table.get(2).getLong(id) + (table.get(1000 + round) == null ? 0 : 1);
        }
        long bytes = (threads.getCurrentThreadAllocatedBytes() - before) / 10_000;
        assertEquals(20_001, sum);
        assertTrue(bytes <= 40, bytes + " bytes");
    }

    @Test
    void mistakesAreNamed() {
        State state = movies().open(builder -> builder.hashIndex("by_genre", "Movie", "genres")).state();
        Table table = state.table("Movie");
        rejects("Movie.id is Int64, which cannot be searched for the String 1", () -> table.get("1"));
        rejects("the Double 1.0", () -> table.get(1.0));
        rejects("searched for null", () -> table.get((String) null));
        rejects("the key of Movie is [id], but the values are [1, 1]", () -> table.get(1, 1));
        assertNull(table.get(BigInteger.ONE.setBit(64)));
        rejects("no type Film; it has [Movie]", () -> state.table("Film"));
        rejects("no index by_year", () -> state.index("by_year"));

        Index index = state.index("by_genre");
        assertEquals(2, index.find("drama").stream().count());
        rejects("Movie.genres is Text", () -> index.find(7));
        rejects("is on [Movie.genres]", index::find);
        assertThrows(UnsupportedOperationException.class, () -> index.startingWith("d"));

        Struct movie = table.get(1);
        assertTrue(movie.isNull("year") && movie.isNull("title.x") && movie.isNull(""));
        rejects("Movie has no field year; its fields are [id, title, genres]", () -> movie.getLong("year"));
        rejects("Movie.title is Text, which cannot be read as long; read it as String", () -> movie.getLong("title"));
        rejects("Movie.id is Int64", () -> movie.getString("id"));
        rejects("an element of Movie.genres is Text", () -> movie.getList("genres", Struct.class));
        rejects("not declared as a reference", () -> state.follow(movie, "title"));
        assertThrows(IndexOutOfBoundsException.class, () -> movie.getList("genres", String.class).get(2));
    }

    @Test
    void manyKeysAndCopies() {
        long[] keys = new long[23];
        System.arraycopy(new long[] {2, 7, 1}, 0, keys, 20, 3);
        List<Struct> found = movies().open().state().table("Movie").getMany(keys);
        assertEquals(Map.of("id", 2L, "title", "Stalker", "genres", List.of("drama")), found.get(20).toMap());
        assertNull(found.get(21));
        assertEquals("Movie{id=1, title=Solaris, genres=[drama, space]}", found.get(22).toString());
    }

    @Test
    void aFieldHandleFollowsANewLayout() throws Exception {
        Consumer consumer = movies().open();
        Struct old = consumer.state().table("Movie").get(1);
        Files.writeString(folder.resolve("movies.csv"), "id,by,title\n1,Lem,Solyaris\n");
        run("publish", "movies.csv", "--drop-type", "Movie", "--type", "Movie", "--key", "id");
        consumer.refresh();
        Field title = Field.of("title");
        assertEquals(List.of("Solaris", "Solyaris", "Solaris"), List.of(old.getString(title),
                consumer.state().table("Movie").get(1).getString(title), old.getString(title)));
    }

    @Test
    void referencesMapsAndNulls() throws Exception {
        Files.writeString(folder.resolve("schema.capnp"), """
                @0xd1c0a5e5b1a2c3d6;
                using H = import "/hollowcast.capnp";
                struct Name { language @0 :Text; text @1 :Text; }
                struct Person $H.key(["id"]) {
                  id @0 :UInt8;
                  friends @1 :List(UInt8) $H.references("Person");
                  names @2 :List(Name) $H.map("language");
                  alias @3 :Name;
                  age :group { union { none @4 :Void; value @5 :Int64; } }
                  motto @6 :Text = "none";
                }
                """);
        Files.writeString(folder.resolve("people.jsonl"), """
                {"id": 1, "friends": [200, 1], "names": [{"language": "de", "text": "Eins"}], "age": 5000000000}
                {"id": 200, "alias": {"language": "en", "text": "Two"}, "motto": "mine"}
                """);
        run("publish", "Person=people.jsonl", "--schema", "schema.capnp", "--allow-missing");
        State state = dataset.open().state();
        Table people = state.table("Person");
        assertEquals(Arrays.asList(null, null), people.getMany(257, -56));
        Struct one = people.get(1);
        assertEquals(Arrays.asList("Two", null),
                state.followAll(one, "friends").stream().map(friend -> friend.getString("alias.text")).toList());
        assertEquals("Eins", ((Struct) one.get("names", Map.class).get("de")).getString("text"));
        assertEquals("none", one.getString("motto"));
        assertEquals(5_000_000_000L, one.getLong("age"));
        assertThrows(ArithmeticException.class, () -> one.getInt("age"));
        assertNull(people.get(200).get("age", Long.class));
        assertThrows(NoSuchElementException.class, () -> people.get(200).getLong("age"));
    }

    @Test
    void halfASurrogatePairIsNoQuestionMark() {
        Table words = dataset.publish("Word", "text", "{\"text\": \"?\"}", "{\"text\": \"😀\"}").open().state()
                .table("Word");
        assertEquals("😀", words.get("😀").getString("text"));
        assertNull(words.get("😀".substring(0, 1)));
    }
}
