// A question is answered as it was asked, or it is an error.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Dataset } from "./fixture.mjs";

test("find and get obey reverse", async (t) => {
  const dataset = await new Dataset(t).columns("Package", "price=decimal(30,1)").publish("Package", "id", [
    { id: "small", section: "gnu", rank: 1, price: "1.0", size: 1 },
    { id: "large", section: "gnu", rank: 1, price: "1.0", size: 9 },
    { id: "other", section: "gnustep", rank: 10, price: "1.5", size: 5 },
  ]);
  const sorted = ["section", "rank", "price"].map((name) => ({ name, kind: "sorted", fields: [name, "size"] }));
  const indexes = [...sorted, { name: "hashed", fields: ["section"] }].map((index) => ({ ...index, type: "Package" }));
  const { state } = await dataset.open({ indexes });
  const reverse = { reverse: true };
  for (const [name, key] of Object.entries({ section: "gnu", rank: [1], price: "1" })) {
    const ids = [...state.index(name).find(key, reverse)].map(({ id }) => id);
    assert.deepEqual([ids, state.index(name).get(key, reverse).id], [["large", "small"], "large"]);
  }
  assert.throws(() => state.index("hashed").find("gnu", reverse), { code: "INVALID" });
  assert.throws(() => state.index("section").find("gnu", 9), /several values as one array/);
  assert.throws(() => state.index("section").get("gnu", { backward: true }), /no option backward/);
});

test("a Date within a day is no key of a date", async (t) => {
  const dataset = await new Dataset(t).columns("Rate", "day=date").publish("Rate", "day", [{ day: "2026-03-04" }]);
  const { state } = await dataset.open({ indexes: [{ name: "days", kind: "sorted", type: "Rate", fields: ["day"] }] });
  const [rates, days, noon] = [state.table("Rate"), state.index("days"), new Date("2026-03-04T12:00:00Z")];
  for (const ask of [rates.get.bind(rates), rates.has.bind(rates), days.get.bind(days), (day) => rates.field("day").get(day)]) {
    assert.ok(ask(new Date("2026-03-04")));
    assert.throws(() => ask(noon), { name: "TypeError", message: /midnight in UTC, but is 2026-03-04T12:00/ });
  }
  assert.deepEqual([[...days.range(noon)].length, [...days.range(undefined, noon)].length], [0, 1]);
});

test("a misspelt property of an index or a shape is an error", async (t) => {
  const dataset = await new Dataset(t).publish("Item", "id", [{ id: 1 }]);
  const index = { name: "ids", type: "Item", fields: ["id"], unique: true };
  await assert.rejects(dataset.open({ indexes: [index] }), /no option unique/);
  await assert.rejects(dataset.open({ require: [{ name: "Item", field: { price: "Int64" } }] }), /no property field/);
});

test("half of a surrogate pair is not the replacement character", async (t) => {
  const ids = ["a\ufffd", `${"b".repeat(300)}\u{1f375}\ufffd`];
  const dataset = await new Dataset(t).publish("Item", "id", ids.map((id) => ({ id })));
  const { state } = await dataset.open({ indexes: [{ name: "ids", type: "Item", fields: ["id"] }] });
  const [items, index] = [state.table("Item"), state.index("ids")];
  for (const id of ids) {
    const half = id.replace("\ufffd", "\ud800");
    assert.deepEqual([items.get(id), index.get(id)], [{ id }, { id }]);
    assert.deepEqual([items.get(half), items.field("id").get(half), items.has(half)], [undefined, undefined, false]);
    assert.throws(() => index.get(half), { name: "TypeError", message: /half of a surrogate pair/ });
  }
});
