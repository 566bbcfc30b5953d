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
  const warnings = [];
  const listener = ({ message }) => message.includes("does not populate") && warnings.push(message);
  process.on("warning", listener);
  t.after(() => process.off("warning", listener));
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
  await until("two warnings", () => warnings.length === 2);
  assert.match(warnings[0], /version 3 does not populate Item.Size.cm, Item.quota, Item.rank, Item.size,/);
  assert.match(warnings[1], /version 3 does not populate Item.title,/);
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

test("another key is refused", async (t) => {
  const { dataset, publish } = await grown(t);
  const consumer = (await dataset.open()).on("failure", () => {});
  await publish({ id: 2, rank: 1 }, "--drop-type=Item", "--key=rank");
  await assert.rejects(consumer.refresh(), /from \(id\) to \(rank\)/);
});
