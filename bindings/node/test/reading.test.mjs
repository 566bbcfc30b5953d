// What the corpus does not ask: forms of values, references, and wrong calls.
import assert from "node:assert/strict";
import { test } from "node:test";
import { HollowcastError } from "hollowcast";
import { Dataset, movies } from "./fixture.mjs";

test("integers of 64 bits lose nothing", async (t) => {
  const values = [-(2n ** 63n), -(2n ** 53n), -(2 ** 53 - 1), -1, 2 ** 31, 2 ** 53 - 1, 2n ** 53n, 2n ** 63n - 1n];
  const dataset = await new Dataset(t).publish(
    "Row",
    "id",
    values.map((id) => ({ id })),
  );
  const rows = (await dataset.open()).state.table("Row");
  assert.deepEqual(
    rows.getMany(values),
    values.map((id) => ({ id })),
  );
  assert.equal(rows.field("id").get(-1n), -1);
  for (const absent of [0, -1.5, NaN, Infinity, 1e30, 2n ** 64n - 1n, -(2n ** 64n) - 1n, 2n ** 200n]) {
    assert.equal(rows.get(absent), undefined, String(absent));
  }
  assert.throws(() => rows.get(2 ** 53), { name: "TypeError", message: /pass it as a bigint/ });
});

test("a key beyond 64 bits finds no record with its lower bits", async (t) => {
  const dataset = new Dataset(t);
  await dataset.declare('struct Row $H.key(["id"]) { id @0 :Int64; mass @1 :Float64; }', {
    Row: ['{"id": 0, "mass": 0}', '{"id": 5, "mass": 18446744073709551616.0}', '{"id": -5, "mass": 5}'],
  });
  const indexes = ["id", "mass"].map((name) => ({ name, type: "Row", fields: [name] }));
  const { state } = await dataset.open({ indexes });
  const rows = state.table("Row");
  for (const bits of [64n, 70n, 127n, 128n, 192n, 300n]) {
    for (const key of [2n ** bits, 2n ** bits + 5n, -(2n ** bits) - 5n]) {
      const found = [rows.has(key), rows.get(key), rows.field("id").get(key), state.index("id").get(key)];
      assert.deepEqual(found, [false, undefined, undefined, undefined], String(key));
      assert.equal(state.index("mass").get(2n * key), undefined, String(key));
    }
  }
});

test("a text key is read whole, whatever its length", async (t) => {
  const keys = Array.from({ length: 16 }, (_, at) => "a".repeat(244 + at)).flatMap((key) => [key, `${key}😀`]);
  const dataset = await new Dataset(t).publish(
    "Word",
    "id",
    keys.map((id) => ({ id })),
  );
  assert.deepEqual(
    (await dataset.open()).state.table("Word").getMany(keys),
    keys.map((id) => ({ id })),
  );
});

test("a lookup does not depend on the one before, or on the low bytes of a key", async (t) => {
  // The low byte of Ł is that of A, and é is one byte in JavaScript but two in a stored key.
  const records = ["A", "AB", "é", "Ł", "a".repeat(300)].map((id) => ({ id }));
  const table = (await (await new Dataset(t).publish("Word", "id", records)).open()).state.table("Word");
  for (const before of records) {
    for (const { id } of records) {
      assert.deepEqual([table.has(before.id), table.get(id), table.field("id").get(id)], [true, { id }, id]);
    }
    assert.deepEqual([table.get(before.id), table.has("ŁB"), table.has("")], [before, false, false]);
    assert.throws(() => table.has(before.id) && table.get(65), TypeError);
  }
});

test("logical types have their forms in records, fields, keys and indexes", async (t) => {
  const dataset = new Dataset(t);
  await dataset.declare(
    `struct Entry { key @0 :Text; value @1 :Int8; }
     struct Event $H.key(["at"]) {
       at @0 :Text $H.logical("timestamp(us,utc)"); local @1 :Text $H.logical("timestamp(ms)");
       days @2 :List(Text) $H.logical("date"); took @3 :Int64 $H.logical("duration(us)");
       price @4 :Text $H.logical("decimal(30,2)"); raw @5 :Text $H.logical("bytes"); extra @6 :Text $H.logical("json");
       counts @7 :List(Entry) $H.logical("map"); }`,
    {
      Event: [
        `{"at": "2026-03-04T05:06:07.500Z", "local": "2026-03-04T05:06:07", "days": ["2026-03-04", "+12345-01-02", "infinity"],
          "took": 1500, "price": "19.90", "raw": "AQI=", "extra": {"a": [1]}, "counts": {"__proto__": 1, "b": 2}}`.replace(
          "\n",
          "",
        ),
        `{"at": "2026-03-04T05:06:07.500001Z", "took": 7}`,
      ],
    },
  );
  const indexes = ["local", "days", "took", "raw", "extra"].map((name) => ({ name, type: "Event", fields: [name] }));
  const { state } = await dataset.open({ indexes });
  const [events, at] = [state.table("Event"), new Date(Date.UTC(2026, 2, 4, 5, 6, 7, 500))];
  const event = {
    at,
    local: new Date(Date.UTC(2026, 2, 4, 5, 6, 7)),
    days: [new Date(Date.UTC(2026, 2, 4)), new Date(Date.UTC(12345, 0, 2)), new Date(8.64e15)],
    took: Temporal.Duration.from({ microseconds: 1500 }),
    price: "19.90",
    raw: Buffer.of(1, 2),
    extra: { a: [1] },
    counts: { ["__proto__"]: 1, b: 2 },
  };
  assert.deepEqual(events.get(at), event);
  for (const [name, value] of Object.entries(event)) assert.deepEqual(events.field(name).get(at), value);
  for (const { name } of indexes) {
    for (const value of [event[name]].flat()) assert.deepEqual(state.index(name).get(value), event, name);
  }
  const finer = events.get("2026-03-04T06:06:07.500001+01:00");
  assert.deepEqual([finer.at, finer.at.exact, finer.local], [at, "2026-03-04T05:06:07.500001Z", null]);
  assert.equal(String(events.get(finer.at).took), "PT0.000007S");
  assert.equal(events.field("local").get(new Date(0)), undefined);
  assert.throws(() => events.get(new Date(NaN)), TypeError);
});

test("nested records, unions and references", async (t) => {
  const dataset = new Dataset(t);
  await dataset.declare(
    `struct Person $H.key(["id"]) { id @0 :UInt8; }
     struct Hall $H.key(["city", "number"]) { city @0 :Text; number @1 :Int8; }
     struct Place { number @0 :Int8; city @1 :Text; }
     struct Role { person @0 :UInt8 $H.references("Person"); }
     struct Play $H.key(["id"]) {
       id @0 :Int32; author @1 :UInt8 $H.references("Person"); cast @2 :List(Role); hall @3 :Place $H.references("Hall");
       run :union { open @4 :Void; nights @5 :Int16; } }`,
    {
      Person: ['{"id": 1}', '{"id": 2}'],
      Hall: ['{"city": "Bonn", "number": 3}'],
      Play: [
        '{"id": 1, "author": 2, "cast": [{"person": 2}, {"person": 1}], "hall": {"city": "Bonn", "number": 3}, "run": {"nights": 9}}',
        '{"id": 2, "author": 1, "run": {"open": null}}',
      ],
    },
  );
  const plays = (await dataset.open()).state.table("Play");
  const [first, second] = plays.getMany([1, 2]);
  assert.deepEqual(second, { id: 2, author: 1, cast: null, hall: null, run: { open: null } });
  assert.deepEqual(
    [1, 2, 3].map((id) => plays.field("hall.city").get(id)),
    ["Bonn", null, undefined],
  );
  assert.deepEqual(
    [1, 2].map((id) => plays.field("run.nights").get(id)),
    [9, null],
  );
  assert.deepEqual(plays.follow(first, "author"), { id: 2 });
  assert.deepEqual(plays.follow(first, "cast.person"), [{ id: 2 }, { id: 1 }]);
  assert.deepEqual(plays.follow(first, "hall"), { city: "Bonn", number: 3 });
  assert.deepEqual([plays.follow(second, "hall"), plays.follow({ author: 7 }, "author")], [undefined, undefined]);
  assert.deepEqual(plays.describe("cast.person"), {
    type: "UInt8",
    label: undefined,
    isOptional: false,
    references: "Person",
  });
  assert.throws(() => plays.follow(first, "id"), /does not declare Play.id as a reference/);
  assert.throws(() => plays.select("id").follow({ id: 1 }, "author"), /Play.author is not selected/);
  assert.throws(() => plays.field("cast.person"), /is inside a list/);
});

test("any name of a field, and long lists, also where code may not be generated", async (t) => {
  const record = {
    id: 1,
    'a"b\\': 2,
    "c.d": 3,
    "": 5,
    long: Array.from({ length: 3000 }, (_, at) => at),
    inner: { ["__proto__"]: 4 },
  };
  const dataset = await new Dataset(t).publish("Odd", "id", [record]);
  const odd = (await dataset.open()).state.table("Odd");
  assert.deepEqual([odd.get(1), odd.field("c.d").get(1), odd.field("").get(1)], [record, 3, 5]);
  const source = 'console.log(JSON.stringify((await open()).state.table("Odd").get(1)))';
  assert.deepEqual(JSON.parse(await dataset.script(source, "--disallow-code-generation-from-strings")), record);
});

test("wrong calls throw errors that say what is wrong", async (t) => {
  const dataset = await movies(new Dataset(t), "Up");
  await dataset.publish("Seat", ["row", "number"], [{ row: "A", number: 1 }]);
  const { state } = await dataset.open({ indexes: [{ name: "by_title", type: "Movie", fields: ["title"] }] });
  const [table, seats, index] = [state.table("Movie"), state.table("Seat"), state.index("by_title")];
  for (const key of ["1", null, undefined, {}, [], [1, 2], [[1]], true, Symbol(), new Float64Array(1), () => 1]) {
    assert.throws(() => table.get(key), {
      name: "TypeError",
      message: "a key of Movie must be a value of the field id (Int64)",
    });
    assert.throws(() => seats.has(key), { name: "TypeError", message: /array .* row \(Text\), number \(Int64\)$/ });
  }
  const trap = Object.defineProperty(["A"], 1, { get: () => assert.fail("from a getter") });
  assert.throws(() => seats.get(trap), /from a getter/);
  assert.throws(
    () => state.table("Film"),
    new HollowcastError("INVALID", "version 2 has no type Film; it has Movie, Seat"),
  );
  assert.throws(() => state.index("other"), /has no index other; it has by_title/);
  assert.throws(() => table.field("name"), /Movie has no field name; its fields are id, title/);
  assert.throws(() => index.range("A"), { code: "INVALID", message: /by_title/ });
  assert.throws(() => index.find(1), { code: "INVALID", message: /title/ });
  assert.throws(() => index.get({}), TypeError);
  assert.deepEqual(
    [seats.get(["A", 1]), index.get("Up").title, index.get("Down")],
    [{ row: "A", number: 1 }, "Up", undefined],
  );
});
