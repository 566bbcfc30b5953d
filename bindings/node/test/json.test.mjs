// Integers of any size, and records as JSON.
import assert from "node:assert/strict";
import { test } from "node:test";
import { inspect } from "node:util";
import { stringify } from "hollowcast";
import { Dataset, movies } from "./fixture.mjs";

async function tableOf(t, fields, lines) {
  const dataset = new Dataset(t);
  await dataset.declare(`struct Row $H.key(["id"]) { ${fields} }`, { Row: lines });
  return { dataset, rows: (await dataset.open()).state.table("Row") };
}

test("JSON columns keep their integers", async (t) => {
  const cases = [
    ["9007199254740991", 9007199254740991],
    ["9007199254740992", 9007199254740992n],
    ["[-9007199254740993,0.5,-1,1e300]", [-9007199254740993n, 0.5, -1, 1e300]],
    ['{"a":{"b":[123456789012345678901234567890]}}', { a: { b: [123456789012345678901234567890n] } }],
    ['{"9007199254740993":"\\"9007199254740993\\\\","n":3}', { "9007199254740993": '"9007199254740993\\', n: 3 }],
    ["[0.12345678901234568,true,null]", [0.12345678901234568, true, null]],
  ];
  const lines = cases.map(([json], id) => `{"id":${id},"any":${json},"all":[${json}]}`);
  const fields = 'id @0 :Int8; any @1 :Text $H.logical("json"); all @2 :List(Text) $H.logical("json");';
  const { rows } = await tableOf(t, fields, lines);
  cases.forEach(([, value], id) => {
    assert.deepEqual(rows.get(id), { id, any: value, all: [value] });
    assert.deepEqual(rows.field("any").get(id), value);
  });
});

test("the helper, keys and indexes keep integers", async (t) => {
  const [one, other] = [2n ** 53n + 1n, 2n ** 53n];
  const records = [one, other].map((n) => ({ id: n, n: 2 ** 60, extra: { toJSON: () => ({ n }) } }));
  const dataset = await new Dataset(t).columns("Row", "extra=json").publish("Row", "id", records);
  const indexes = ["id", "extra"].map((name) => ({ name, type: "Row", fields: [name] }));
  const { state } = await dataset.open({ indexes });
  const expected = { id: one, n: 1152921504606846976n, extra: { n: one } };
  assert.deepEqual([...state.index("extra").find({ n: one })], [expected]);
  assert.deepEqual(state.index("id").get(one), expected);
  assert.throws(() => state.index("id").get(Number(one)), /Int64/);
});

test("stringify writes a record as export does", async (t) => {
  const labelled = ["timestamp(ns,utc)", "timestamp(us)", "date", "json", "bytes"].map(
    (label, at) => `f${at} @${at + 3} :List(Text) $H.logical("${label}");`,
  );
  const times = ["05:06:07", "05:06:07.5", "05:06:07.000001"].map((time) => `2026-03-04T${time}`);
  const members = JSON.stringify({
    data: "AP8=",
    floats: ["NaN", "-Infinity", 0.25],
    f0: [...times.map((time) => `${time}Z`), "infinity", "+12026-03-04T05:06:07Z"],
    f1: times,
    f2: ["2026-03-04", "-infinity"],
    f4: ["AQID"],
  });
  const line = `{"id":18446744073709551615,"f3":[{"n":-9007199254740993,"é\\n":null}],${members.slice(1)}`;
  const { dataset, rows } = await tableOf(t, `id @0 :UInt64; data @1 :Data; floats @2 :List(Float64); ${labelled.join("")}`, [line]);
  const exported = (await dataset.command("export")).trim();
  const [record] = rows;
  assert.equal(stringify(record), exported);
  assert.equal(stringify({ rows, nothing: undefined }), `{"rows":[${exported}]}`);
  assert.deepEqual(record, rows.get(record.id));
  assert.deepEqual(record.f2[0], new Date("2026-03-04"));
  assert.match(inspect(record), /id: 18446744073709551615n,/);
  record.f2[0].setUTCHours(5);
  assert.equal(stringify(record.f2[0]), '"2026-03-04T05:00:00Z"');
});

test("stringify takes other values, and the status", async (t) => {
  const values = [undefined, new Map([[2n ** 64n, new Set([1])]]), new Date(NaN), new URL("file:///a")];
  assert.equal(stringify(values), '[null,{"18446744073709551616":[1]},null,"file:///a"]');
  const dataset = await movies(new Dataset(t), "one");
  const consumer = (await dataset.open({ accept: (next) => next.version === 1 })).on("failure", () => {});
  await movies(dataset, "two");
  const { error, newest, confirmedAt } = JSON.parse(stringify(consumer.status()));
  assert.deepEqual([error.code, newest, new Date(confirmedAt)], ["INVALID", 2, consumer.status().confirmedAt]);
  assert.match(error.message, /accept returned false/);
  assert.deepEqual(JSON.parse(JSON.stringify(consumer.status())).error, { code: "INVALID" });
});

test("stringify keeps the order of a map, and any name", () => {
  const map = new Map([[7, "é€"], [2, 1n], [[1, "a"], NaN], [new Date(0), undefined], ["__proto__", 1]]);
  assert.equal(stringify(map), '{"7":"é€","2":1,"[1,\\"a\\"]":"NaN","__proto__":1}');
  assert.equal(stringify({ ["__proto__"]: [1n] }), '{"__proto__":[1]}');
});

test("stringify and the helper take raw JSON", async (t) => {
  const record = { id: JSON.rawJSON("9007199254740993") };
  assert.equal(stringify(record), '{"id":9007199254740993}');
  const { state } = await (await new Dataset(t).publish("Row", "id", [record])).open();
  assert.deepEqual([...state.table("Row")], [{ id: 9007199254740993n }]);
});

test("a record with durations is published again as it was", async (t) => {
  const schema = `struct Row $H.key(["id"]) {
    id @0 :Int8; took @1 :Int64 $H.logical("duration(s)"); laps @2 :List(Int64) $H.logical("duration(ms)");
    box :group { wait @3 :Int64 $H.logical("duration(ns)"); } byName @4 :List(Entry) $H.logical("map");
    struct Entry { key @0 :Text; value @1 :Int64 $H.logical("duration(us)"); } }`;
  const line = `{"id":1,"took":30,"laps":[0,-1500,${2n ** 63n - 1n}],"box":{"wait":${-(2n ** 63n)}},"byName":{"a":2}}`;
  const dataset = new Dataset(t);
  await dataset.declare(schema, { Row: [line] });
  const record = (await dataset.open()).state.table("Row").get(1);
  assert.equal(
    stringify(record),
    '{"id":1,"took":"PT30S","laps":["PT0S","-PT1.5S",9223372036854775807],' +
      '"box":{"wait":"-PT9223372036.854775808S"},"byName":{"a":"PT0.000002S"}}',
  );
  assert.match(await dataset.command("publish", dataset.file("same.jsonl", stringify(record))), /^unchanged/);
  await dataset.command("publish", dataset.file("new.jsonl", stringify({ ...record, took: record.took.add("PT1M") })));
  assert.equal((await dataset.command("export")).trim(), line.replace("30", "90"));
});

test("an unset text has the default of its field", async (t) => {
  const { rows } = await tableOf(t, 'id @0 :Int8; currency @1 :Text = "EUR";', ['{"id":1}', '{"id":2,"currency":""}']);
  assert.deepEqual([rows.get(1), rows.get(2).currency], [{ id: 1, currency: "EUR" }, ""]);
});
