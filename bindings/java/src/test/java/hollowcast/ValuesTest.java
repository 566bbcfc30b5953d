package hollowcast;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.math.BigDecimal;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.LocalDateTime;
import java.time.LocalTime;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class ValuesTest extends Fixture {
    private static final String FIELDS = """
            n @0 :Float64 = 1; blobs @1 :List(Data); files @2 :List(File) $H.logical("map"); text @3 :Text = "x";
            maybe :group { union { none @4 :Void; value @5 :Int32; } }
            shape :union {
              dot @6 :Void; star @7 :Void; word @8 :Text;
              box :group { side @9 :UInt64; label :group { union { none @10 :Void; value @11 :Text; } } }
            }
            extra @12 :Text $H.logical("json"); waits @13 :List(Int64) $H.logical("duration(ms)");
            small @14 :Float32 = 1; struct File { key @0 :Text; value @1 :Data; }
            """;

    private void publish(String fields, String... records) throws Exception {
        Files.writeString(folder.resolve("schema.capnp"), """
                @0xd1c0a5e5b1a2c3d9;
                using H = import "/hollowcast.capnp";
                struct Row $H.key([]) { %s }
                """.formatted(fields));
        Files.write(folder.resolve("rows.jsonl"), Arrays.stream(records).map(one -> one.replace('\'', '"')).toList());
        run("publish", "Row=rows.jsonl", "--schema", "schema.capnp", "--allow-missing");
    }

    private static void equal(Object one, Object other) {
        assertEquals(one, other);
        assertEquals(other, one);
        assertEquals(one.hashCode(), other.hashCode());
    }

    @Test
    void recordsAreEqualIfTheirContentIsAlsoWithAddedFields() throws Exception {
        String[] rows = {"{}", "{'n':'NaN'}", "{'n':0.0}", "{'n':-0.0}",
            "{'blobs':[]}", "{'blobs':['']}", "{'blobs':['AA==']}",
            "{'blobs':['AQ==']}", "{'files':{'a':'AA=='}}", "{'files':{'a':'AQ=='}}", "{'text':''}", "{'text':'y'}",
            "{'maybe':0}", "{'shape':{'star':null}}", "{'shape':{'word':null}}", "{'shape':{'box':{}}}"};
        publish(FIELDS, rows);
        Consumer consumer = dataset.open();
        List<Struct> old = consumer.state().table("Row").stream().toList();
        var more = new ArrayList<>(List.of(rows));
        more.addAll(List.of("{'count':0}", "{'late':0}"));
        publish("count @15 :Int8 = 7; late :group { union { none @16 :Void; value @17 :Int8; } }" + FIELDS,
                more.toArray(String[]::new));
        consumer.refresh();
        List<Struct> next = consumer.state().table("Row").stream().toList();

        assertEquals(List.of(rows.length, more.size()), List.of(old.size(), next.size()));
        for (Struct row : old) {
            assertEquals(1, old.stream().filter(row::equals).count(), row::toString);
            assertEquals(1, next.stream().filter(other -> Content.same(other, row)).count(), row::toString);
            equal(row, next.get(next.indexOf(row)));
        }
        assertTrue(next.stream().map(Struct::hashCode).distinct().count() > 10);
    }

    @Test
    void recordsOfTwoTypesDiffer() {
        State state = dataset.publish("A", "id", "{\"id\":1}").publish("B", "id", "{\"id\":1}").open().state();
        assertNotEquals(state.table("A").get(1), state.table("B").get(1));
    }

    @Test
    void bytesInCollectionsCountByContent() throws Exception {
        publish(FIELDS, "{'blobs':['AAE=','AP8='],'files':{'a':'AAE='}}", "{'blobs':['AAE='],'files':{'a':'AA=='}}");
        List<Struct> rows = dataset.open().state().table("Row").stream().toList();
        for (String field : List.of("blobs", "files")) {
            equal(rows.get(0).get(field, Object.class), rows.get(0).get(field, Object.class));
            assertNotEquals(rows.get(0).get(field, Object.class), rows.get(1).get(field, Object.class));
        }
        assertTrue(rows.get(0).getList("blobs", byte[].class).contains(new byte[] {0, 1}));
        contains("blobs=[[0, 1], [0, -1]], files={a=[0, 1]}", rows);
    }

    @Test
    void recordsAreSpelledAsByExport() throws Exception {
        var rows = new ArrayList<>(List.of("{}", "{'n':'-Infinity','small':'NaN','maybe':3,'shape':{'word':null}}",
                "{'shape':{'box':{'side':18446744073709551615}},'files':{'a':null,'\\n':'AP8='},'blobs':[null,'']}",
                "{'text':'\\'\\\\/\\b\\u0001\u007f\u00e4\ud83d\ude00','extra':{'a':[1.50,-0,1e400,'\\u0041']}}",
                "{'n':2e23,'small':1e13}", "{'n':5e-324,'small':1e-45}", "{'n':-0.0,'small':0.1}"));
        var random = new Random(1);
        for (int exponent = -300; exponent < 300; exponent++) {
            rows.add("{'n':%s,'small':%s}".formatted(random.nextDouble() * Math.pow(10, exponent / 12),
                    (float) (random.nextGaussian() * Math.pow(10, exponent / 12))));
        }
        publish(FIELDS, rows.toArray(String[]::new));
        Set<String> exported = run("export").lines().collect(Collectors.toSet());
        Table table = dataset.open().state().table("Row");
        assertEquals(rows.size(), table.size());
        table.forEach(row -> assertTrue(exported.contains(Json.of(row)), Json.of(row)));
    }

    @Test
    void otherValuesBecomeJson() throws Exception {
        publish(FIELDS, "{'waits':[1500],'extra':[18446744073709551616,0.1],'files':{'a':'AP8='}}");
        Consumer consumer = dataset.open();
        Struct row = consumer.state().table("Row").iterator().next();
        assertEquals("[[1500],{\"a\":\"AP8=\"}]",
                Json.of(List.of(row.getList("waits", Duration.class), row.get("files", Map.class))));
        assertEquals("[18446744073709551616, 0.1]", ((Map<?, ?>) Json.tree(row)).get("extra").toString());
        assertEquals("""
                ["2026-03-04T05:06:00","infinity","-infinity","24:00:00","PT1.5S",0.00000019,"NaN",null,{"1":true}]""",
                Json.of(Arrays.asList(LocalDateTime.of(2026, 3, 4, 5, 6), Instant.MAX, LocalDate.MIN, LocalTime.MAX,
                        Duration.ofMillis(1500), new BigDecimal("1.90e-7"), Float.NaN, null, Map.of(1, true))));
        contains("\"newest\":1,\"target\":1,\"hold\":null,\"failure\":null", Json.of(consumer.status()));
        rejects("java.lang.Object is no value", () -> Json.of(new Object()));
    }

    @Test
    void malformedJsonIsRefused() {
        assertEquals(Map.of("a\n", List.of(-1L, "A/")), Json.parse(" {\"a\\n\" : [-1 , \"\\u0041\\/\"]}\n"));
        for (String text : List.of("", "[1,]", "{\"a\"}", "01", "1.", "\"a", "\"\\x\"", "\"\n\"", "nul", "[] 1",
                "[".repeat(100_000))) {
            rejects("no JSON", () -> Json.parse(text));
        }
    }
}
