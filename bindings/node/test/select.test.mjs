// Selected fields, and the limits of the tape that carries records. The corpus tries random selections.
import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout } from "node:timers/promises";
import { Dataset, collect } from "./fixture.mjs";

const ITEMS = [
  { sku: "T-1", tags: ["a", "é"], title: "Teapot", price: 19.5, size: { cm: 3 } },
  { sku: "T-2", tags: [], title: "Kettle", price: null, size: null },
];

async function shop(t) {
  const dataset = await new Dataset(t).publish("Item", "sku", ITEMS);
  return (await dataset.open({ indexes: [{ name: "title", kind: "sorted", type: "Item", fields: ["title"] }] })).state;
}

test("lookups, scans and indexes return the selected fields", async (t) => {
  const state = await shop(t);
  const [items, prices] = [state.table("Item"), [{ price: null }, { price: 19.5 }]];
  assert.equal(JSON.stringify(items.select("size", "title", "size").get("T-1")), '{"size":{"cm":3},"title":"Teapot"}');
  assert.deepEqual(items.select(["price"]).getMany(["T-2", "T-1", "T-3"]), [...prices, undefined]);
  assert.deepEqual(new Set(items.select("price")), new Set(prices));
  assert.deepEqual([...state.index("title").select("price").range()], prices);
  assert.deepEqual(state.index("title").select("sku").get("Kettle"), { sku: "T-2" });
  assert.deepEqual([items.get("T-1"), state.index("title").get("Kettle")], ITEMS);
});

test("a wrong selection says what is wrong", async (t) => {
  const items = (await shop(t)).table("Item");
  assert.throws(() => items.select("cost"), { code: "INVALID", message: /no field cost; its fields are sku, tags/ });
  assert.throws(() => items.select("size.cm"), { code: "INVALID", message: /no top-level field; select size/ });
  for (const names of [[], [[]], [1], [["sku"], "title"]]) assert.throws(() => items.select(...names), TypeError);
});

test("a table remembers its last selections, and older ones keep working", async (t) => {
  const items = (await shop(t)).table("Item");
  const names = ["title"];
  const first = items.select(names);
  assert.equal(items.select("title"), first);
  for (let round = 1; round <= 200; round++) {
    names.push("price");
    assert.deepEqual(items.select(names).get("T-1"), { title: "Teapot", price: 19.5 });
    if (round === 100) await setTimeout(10, collect());
  }
  assert.notEqual(items.select("title"), first);
  assert.deepEqual(first.get("T-1"), { title: "Teapot" });
});

test("names stay data, also where code may not be generated", async (t) => {
  const selections = [['"}); throw 1; ({"', "a\u2028\\", "constructor", "c.d"], ["__proto__"]];
  const expected = selections.map((names) => Object.fromEntries(names.map((name, at) => [name, { at }])));
  const dataset = await new Dataset(t).publish("Odd", "id", [{ id: 1, ...expected[0], ...expected[1] }]);
  const source = `const odd = (await open()).state.table("Odd");
    console.log(JSON.stringify(${JSON.stringify(selections)}.map((names) => odd.select(names).get(1))))`;
  for (const flags of [[], ["--disallow-code-generation-from-strings"]]) {
    assert.deepEqual(JSON.parse(await dataset.script(source, ...flags)), expected);
  }
});

test("records with more cells, values and text than a tape has room for", async (t) => {
  const lengths = [0, 1, 255, 256, 257, 0, 511, 512, 513, 1023, 1024, 0, 1025, 7];
  const records = [0, 20_000, 3].map((length, id) => ({
    id,
    texts: lengths.flatMap((count) => ["a", "é", "😀"].map((letter) => letter.repeat(count))),
    numbers: Array.from({ length }, (_, at) => (at % 10 === 0 ? 2n ** 60n + BigInt(at) : at)),
    last: `after ${length}`,
  }));
  const rows = (await (await new Dataset(t).publish("Row", "id", records)).open()).state.table("Row");
  assert.deepEqual(rows.getMany([0, 1, 2]), records);
  assert.deepEqual(new Set(rows), new Set(records));
  for (const { id, numbers } of records) assert.deepEqual(rows.field("numbers").get(id), numbers);
});

test("a name that passes a check is that of the records", async (t) => {
  const dataset = await new Dataset(t).publish("Item", "id", [{ id: 1, is_blocked: true, size: { in_cm: 3 } }]);
  const { state } = await dataset.open();
  const refusal = { code: "INVALID", message: /no field isBlocked; its records spell it is_blocked/ };
  assert.throws(() => state.table("Item").select("isBlocked"), refusal);
  assert.throws(() => state.table({ name: "Item", fields: { isBlocked: "Bool" } }), refusal);
  assert.throws(() => state.table({ name: "Item", optional: { "size.inCm": "Int64" } }), /spell it size.in_cm/);
  assert.equal(state.table("Item").field("isBlocked").get(1), true);
});

test("lists of numbers with and without values that no cell holds", async (t) => {
  const dataset = new Dataset(t);
  const lines = ['{"id":1,"a":[0.5,-2],"b":[-3,4],"c":"x"}', '{"id":2,"a":[1,"NaN",3],"b":[],"c":"y"}'];
  const struct = 'struct Item $H.key(["id"]) { id @0 :UInt8; a @1 :List(Float32); b @2 :List(Int16); c @3 :Text; }';
  await dataset.declare(struct, { Item: lines });
  assert.deepEqual((await dataset.open()).state.table("Item").getMany([1, 2]), [
    { id: 1, a: [0.5, -2], b: [-3, 4], c: "x" },
    { id: 2, a: [1, NaN, 3], b: [], c: "y" },
  ]);
});
