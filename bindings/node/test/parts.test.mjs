// Consumers that hold a part of a type.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Dataset } from "./fixture.mjs";

const KEYS = { ById: (id) => id, ByName: (id) => `n${id}` };

function publish(dataset, prices) {
  const rows = [...prices].map(([id, price]) => `${id},n${id},${price}`);
  const file = dataset.file("prices.csv", ["id,name,price", ...rows].join("\n"));
  const keys = ["--key=ById=id", "--key=ByName=name", "--key=Whole=id"];
  return dataset.command("publish", `ById=${file}`, `ByName=${file}`, `Whole=${file}`, ...keys, "--parts=4");
}

function check(states, prices) {
  for (const [type, keyOf] of Object.entries(KEYS)) {
    const scanned = states.flatMap((state, index) => {
      const table = state.table(type);
      assert.deepEqual([table.part, state.table("Whole").part], [{ index, count: 4 }, undefined]);
      assert.deepEqual([table.size, state.table("Whole").size], [[...table].length, prices.size]);
      for (let id = 0; id < 350; id++) {
        const [key, price] = [keyOf(id), prices.get(id)];
        const owner = table.partOf(key);
        const lookups = [
          () => table.get(key)?.price,
          () => table.getMany([key])[0]?.price,
          () => table.field("price").get(key),
          () => (table.has(key) ? price : undefined),
        ];
        for (const lookup of lookups) {
          if (owner === index) assert.equal(lookup(), price);
          else assert.throws(lookup, { code: "FOREIGN_KEY", message: new RegExp(`partition ${owner}/4`) });
        }
      }
      return [...table].map(({ id, price }) => [id, price]);
    });
    assert.deepEqual([scanned.length, new Map(scanned)], [prices.size, prices]);
  }
}

test("each key is answered by exactly one part", async (t) => {
  const dataset = new Dataset(t);
  const prices = new Map(Array.from({ length: 300 }, (_, id) => [id, id]));
  await publish(dataset, prices);
  const types = Object.keys(KEYS);
  const consumers = await Promise.all([0, 1, 2, 3].map((index) => dataset.open({ part: { index, count: 4, types } })));
  check(
    consumers.map((consumer) => consumer.state),
    prices,
  );

  for (let id = 0; id < 10; id++)
    prices
      .set(10 + id, -1)
      .set(300 + id, -2)
      .delete(id);
  await publish(dataset, prices);
  check(await Promise.all(consumers.map((consumer) => consumer.refresh())), prices);

  const whole = consumers[0].state.table("Whole");
  assert.equal(whole.partOf(7, 4), consumers[0].state.table("ById").partOf(7));
  assert.throws(() => whole.partOf(7), /number of partitions/);
  assert.throws(() => whole.partOf(7, 3), /must be 1, 2, 4/);
  assert.throws(() => whole.partOf("seven", 4), TypeError);
  await assert.rejects(dataset.open({ part: [0, 4] }), /part must be/);
  await assert.rejects(dataset.open({ part: { index: 4, count: 4, types } }), { code: "INVALID" });
});
