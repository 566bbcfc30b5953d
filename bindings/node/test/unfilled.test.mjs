// A program is told of the fields that it names and its version does not fill.
import assert from "node:assert/strict";
import { test } from "node:test";
import { metricsText } from "hollowcast";
import { Dataset, until } from "./fixture.mjs";

/** Version 1 has only the key, and version 2 all fields. */
async function grown(t) {
  const dataset = new Dataset(t);
  const publish = (record, ...words) =>
    dataset.command("publish", `Item=${dataset.file("in.jsonl", JSON.stringify(record))}`, ...words);
  await publish({ id: 1 }, "--key=id");
  await publish({ id: 1, quota: 500, rank: 2, size: { cm: 3 }, title: "Tea" });
  return { dataset, publish };
}

test("shapes, fields and indexes name what a rollback leaves unfilled", async (t) => {
  const { dataset } = await grown(t);
  const consumer = await dataset.open({
    require: [{ name: "Item", optional: { quota: "Int64" } }],
    indexes: [{ name: "rank", type: "Item", fields: ["rank"] }],
  });
  consumer.state.table({ name: "Item", fields: { "size.cm": "Int64" } });
  assert.deepEqual(consumer.status().unfilledFields, []);

  await dataset.command("rollback", "1");
  const state = await consumer.refresh();
  const named = ["Item.Size.cm", "Item.quota", "Item.rank", "Item.size"];
  assert.deepEqual([consumer.status().unfilledFields, state.unfilledFields], [named, [...named, "Item.title"]]);
  assert.match(metricsText(consumer), /^hollowcast_dataset_unfilled_fields{.*} 4$/m);
  consumer.field("Item", "title");
  await until("the title in the status", () => consumer.status().unfilledFields.includes("Item.title"));
  await consumer.pin(2);
  assert.deepEqual(consumer.status().unfilledFields, []);
});

test("select names its fields", async (t) => {
  const { dataset } = await grown(t);
  const consumer = await dataset.open();
  consumer.state.table("Item").select("id", "title");
  await dataset.command("rollback", "1");
  await consumer.refresh();
  assert.deepEqual(consumer.status().unfilledFields, ["Item.title"]);
});

test("require refuses a version that does not populate a needed field", async (t) => {
  const { dataset, publish } = await grown(t);
  const open = async (shape) => (await dataset.open({ require: [{ name: "Item", ...shape }] })).on("failure", () => {});
  const needing = { quota: await open({ fields: { quota: "Int64" } }), "size.cm": await open({ fields: { "size.cm": "Int64" } }) };
  const following = [await open({ optional: { quota: "Int64" } }), await open({ fields: { title: "Text" }, complete: true })];

  await dataset.command("publish", "--upsert", `Item=${dataset.file("new.jsonl", '{"id":2}')}`, "--allow-missing");
  for (const consumer of Object.values(needing)) assert.equal((await consumer.refresh()).table("Item").get(2).quota, null);
  assert.ok(needing.quota.state.unfilledFields.includes("Item.quota"));

  await publish({ id: 1, size: { other: 1 } }, "--allow-missing=*", "--allow-shrink");
  for (const [name, consumer] of Object.entries(needing)) {
    await assert.rejects(consumer.refresh(), new RegExp(`does not populate Item.${name}; .* optional`));
    assert.equal(consumer.state.version, 3);
  }
  for (const consumer of following) assert.equal((await consumer.refresh()).version, 4);
});

test("a zero that becomes null is a change, although its bytes stay", async (t) => {
  const dataset = new Dataset(t);
  const lines = "table Item Item id\nstruct Item\nfield id Int32 required\n";
  const publish = (record, fields) => {
    const declared = ["--declare", dataset.file("lines", lines + fields), "--allow-missing"];
    return dataset.command("publish", `Item=${dataset.file("in.jsonl", JSON.stringify(record))}`, ...declared);
  };
  await publish({ id: 1, quota: 0 }, "field quota Int32 required\n");
  const consumer = await dataset.open({ trackReferences: ["Item"] });
  const old = consumer.state;
  await publish({ id: 1 }, "");
  const next = await consumer.refresh();
  assert.equal([...next.deepChangesSince(old, "Item")].length, 1);
  assert.equal([...old.deepChangesSince(next, "Item")].length, 1);
});

test("an optional field that the version lacks reads as null", async (t) => {
  const { dataset } = await grown(t);
  const optional = { later: "Int64", "size.mm": "Int64", "box.side": "Int64" };
  const indexes = [{ name: "rank", type: "Item", fields: ["rank"] }];
  const shape = { name: "Item", optional };
  const required = (await dataset.open({ require: [shape], indexes })).state;
  const plain = (await dataset.open({ indexes })).state;
  for (const [items, index] of [
    [required.table("Item"), required.index("rank")],
    [plain.table(shape), plain.index("rank", shape)],
  ]) {
    const whole = { id: 1, quota: 500, rank: 2, size: { cm: 3, mm: null }, title: "Tea", later: null, box: null };
    assert.deepEqual([items.get(1), index.get(2), ...items], [whole, whole, whole]);
    assert.deepEqual(items.select("size", "later").get(1), { size: whole.size, later: null });
    assert.deepEqual([items.select("later").get(1), items.select("later").get(9)], [{ later: null }, undefined]);
    assert.deepEqual(index.select("id").get(2), { id: 1 });
    assert.deepEqual([items.field("later").get(1), items.field("later").get(9)], [null, undefined]);
    assert.throws(() => items.select("latter"), /has no field latter/);
  }
  assert.throws(() => plain.table("Item").select("later"), /has no field later/);
});

test("another key is refused", async (t) => {
  const { dataset, publish } = await grown(t);
  const consumer = (await dataset.open()).on("failure", () => {});
  await publish({ id: 2, rank: 1 }, "--drop-type=Item", "--key=rank");
  await assert.rejects(consumer.refresh(), /from \(id\) to \(rank\)/);
});
