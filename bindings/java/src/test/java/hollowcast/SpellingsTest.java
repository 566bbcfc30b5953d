package hollowcast;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** A key is found in the notation in which it was published. The program hollowcast decides how it is stored. */
class SpellingsTest extends Fixture {
    /** Each has a logical type, and different values in notations that publish takes. */
    private static final List<List<String>> NOTATIONS = List.of(
            List.of("uuid", "0F8FAD5B-D9CB-469F-A165-70867728950E", "{1f8fad5b-d9cb-469f-a165-70867728950e}",
                    "2f8fad5bd9cb469fa16570867728950e", " 3f8fad5b-d9cb-469f-a165-70867728950e"),
            List.of("ip", "2001:DB8::1", "2001:db8:0:0:0:0:0:2", "2001:0db8::3", "1::2:3:4:5:6:7", "::ffff:10.0.0.1",
                    "::ffff:a00:2", "167772163", "10.0.0.4/32", "[::5]", "1::10.0.0.6", "10.0.0.7"),
            List.of("network", "2001:DB8:0::/32", "10.0.0.1", "::ffff:10.1.0.0/112", "::1", "0.0.0.0/0", "::/0"),
            List.of("date", "2026-03-04 00:00:00", "2026-03-05T00:00", " 2026-03-06", "Infinity", "2026-03-07"),
            List.of("time(us)", "9:30", "18:00:00.000", "01:02:03,5", "24:00", "05:06:07.1234", "05:06:08"),
            List.of("timestamp(us,utc)", "2026-03-04 06:06:07.5+01:00", "2026-03-04t05:06z", "2026-03-04 24:00 UTC",
                    "2026-03-04T00:00:00-0130", "2026-03-04T05:06:09.000000000000+00", "INFINITY"),
            List.of("timestamp(ms)", "2026-03-04 05:06:07.25", "2026-03-05", "2026-03-04T5:06"),
            List.of("decimal(30,2)", "100", "1.5", "+2e3", "-0.000", ".25"),
            List.of("decimal", "1.50", "1E+2", "007"),
            List.of("json", "{ \"a b\": [1, \"\\\" \"] }", " 1.50 "));

    record Row(int id, int number) { }

    @Test
    void keysIndexesAndFiltersTakeEachNotation() throws Exception {
        var arguments = new ArrayList<String>();
        for (int at = 0; at < NOTATIONS.size(); at++) {
            List<String> texts = NOTATIONS.get(at);
            var rows = new StringBuilder("id,code,number\n");
            for (int row = 1; row < texts.size(); row++) {
                rows.append("7,\"" + texts.get(row).replace("\"", "\"\"") + "\"," + row + "\n");
            }
            Files.writeString(folder.resolve(at + ".csv"), rows);
            for (String type : List.of("One" + at, "Two" + at)) {
                arguments.addAll(List.of(type + "=" + at + ".csv", "--column=" + type + "=code=" + texts.get(0),
                        "--key=" + type + (type.startsWith("One") ? "=code" : "=code,id")));
            }
        }
        run("publish", arguments.toArray(String[]::new));
        State state = dataset.open(builder -> {
            IntStream.range(0, NOTATIONS.size()).forEach(at -> builder.hashIndex("hash" + at, "One" + at, "code")
                    .sortedIndex("sorted" + at, "One" + at, "code"));
            return builder;
        }).state();
        for (int at = 0; at < NOTATIONS.size(); at++) {
            Table table = state.table("One" + at);
            for (int row = 1; row < NOTATIONS.get(at).size(); row++) {
                String text = NOTATIONS.get(at).get(row);
                var expected = new Row(7, row);
                assertEquals(expected, state.table("One" + at, Row.class).get(text), text);
                assertEquals(expected, state.table("Two" + at, Row.class).get(text, 7), text);
                Struct found = table.get(text);
                assertEquals(expected, state.read(found, Row.class), text);
                assertEquals(List.of(found), table.getMany(List.of(text)), text);
                assertEquals(List.of(found), table.where("code", text).stream().toList(), text);
                assertEquals(found, state.index("hash" + at).get(text), text);
                assertEquals(found, state.index("sorted" + at).get(text), text);
            }
            assertNull(table.get("no value"));
        }
        assertEquals(1, state.index("sorted0").startingWith("0F8F").stream().count());
        rejects("One3.code is date, which cannot be searched", () -> state.index("sorted3").range("04.03.2026", null));
        rejects("One3.code is date, but 4 March is none", () -> state.table("One3").where("code", "4 March"));
        assertNull(state.table("One6").get("2026-03-04 06:06:07.25+01:00"));
    }

    @Test
    void theStoredSpellingDecidesThePart() throws Exception {
        List<String> keys = IntStream.range(0, 40).mapToObj(number -> "2001:DB8::" + number).toList();
        Files.writeString(folder.resolve("hosts.csv"), "address\n" + String.join("\n", keys) + "\n");
        run("publish", "Host=hosts.csv", "--key=address", "--column=address=ip", "--parts=2");
        Table half = dataset.open(builder -> builder.part(0, 2, "Host")).state().table("Host");
        List<String> own = keys.stream().filter(key -> half.partOf(2, key) == 0).toList();
        assertEquals(half.size(), own.size());
        assertEquals(half.size(), own.stream().map(half::get).map(Struct::toString).distinct().count());
        keys.stream().filter(key -> !own.contains(key))
                .forEach(key -> assertThrows(ForeignKeyException.class, () -> half.get(key)));
    }
}
