// The types of the columns of a TestDataset, and their spellings.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Dataset } from "./fixture.mjs";

const noon = new Date("2026-03-04T12:00:00.123Z");

test("records are like generated code expects", async (t) => {
  const optional = {
    price: "Float64 decimal(9,2)",
    local: "Text timestamp(s)",
    wait: "Int64 duration(us)",
    parts: "List(Item.Parts)",
    rates: "List(Item.Rates) map",
    sizes: "List(Int8)",
    absent: "Int8",
    "parts.weight": "Float32",
    "rates.key": "Text",
    "rates.value": "Float64",
  };
  const shapes = [
    { name: "Item", complete: true, fields: { id: "Int32" }, optional },
    { name: "Stock", complete: true, fields: { day: "Text date" } },
  ];
  const wait = Temporal.Duration.from("PT0.0015S");
  const item = { id: 1, price: 20, local: noon, wait, parts: [{ weight: 1 }], rates: { EUR: 1 } };
  const dataset = await new Dataset(t).like(shapes).publish("Item", "id", [{ ...item, sizes: null }]);
  await dataset.publish("Stock", "day", [{ day: noon }]);
  const found = (await dataset.open({ require: shapes })).state.table("Item").get(1);
  assert.deepEqual([found.local, found.rates], [new Date("2026-03-04T12:00:00Z"), { EUR: 1 }]);
  assert.equal(found.wait.microseconds, 1500);
  await assert.rejects(dataset.publish("Item", "id", [{ ...item, wait: 1500 }]), /has no unit/);
});

test("a Date stays one, and a fraction may follow an integer", async (t) => {
  const dataset = await new Dataset(t).publish("Item", "id", [{ id: 1, at: noon, price: 20 }]);
  await dataset.publish("Item", "id", [{ id: 1, at: noon, price: 19.5 }]);
  assert.deepEqual((await dataset.open()).state.table("Item").get(1), { id: 1, at: noon, price: 19.5 });
});

test("require takes each spelling", async (t) => {
  const dataset = new Dataset(t).columns("Item", "at=timestamp", "price=decimal(9,2)?", "days[]=date");
  await dataset.publish("Item", "id", [{ id: 1, at: noon, price: 1, count: 1, days: [noon] }]);
  const shapes = Object.entries({
    at: ["Text", "timestamp", "timestamp(us,utc)", "Text timestamp(us,utc)"],
    price: ["Float64", "decimal(9,2)", "decimal(9,2)?"],
    count: ["Int64?"],
    days: ["List(date)", "List(Text)"],
  }).flatMap(([name, all]) => all.map((spelling) => ({ name: "Item", fields: { [name]: spelling } })));
  await dataset.open({ require: shapes });
  await assert.rejects(dataset.open({ require: [{ name: "Item", fields: { price: "decimal(9,3)" } }] }), {
    message: /Item.price is Float64 decimal\(9,2\), but the program expects decimal\(9,3\)/,
  });
  await assert.rejects(dataset.columns("Item", "prise=Int8").publish("Item", "id", [{ id: 1 }]), /prise/);
});

test("a missing program has a remedy", async (t) => {
  const source = `process.env.HOLLOWCAST_PROGRAM = "./missing";
    const dataset = new (require("hollowcast/testing").TestDataset)();
    await dataset.publish("Item", "id", []).catch((error) => console.log(error.message));
    await dataset.close();`;
  assert.match(await new Dataset(t).script(source), /cannot start .\/missing .*set HOLLOWCAST_PROGRAM/);
});

const stock = {
  name: "Stock",
  key: ["place.shop", "day"],
  complete: true,
  fields: { place: "group", "place.shop": "Text", day: "Text date", count: "UInt16" },
  optional: { "a.b c": "Int8", boxes: "List(Stock.Box)", spare: "Stock.Box", "boxes.weight": "Float32" },
};

test("like states the types and columns that the records lack", async (t) => {
  const item = { name: "Item", key: ["id"], complete: true, fields: { id: "Int32" }, optional: { room: "Text" } };
  const dataset = await new Dataset(t).like([item, stock]).publish("Item", "id", [{ id: 1, further: true }]);
  const indexes = [
    { name: "rooms", type: item, fields: ["room"] },
    { name: "weights", type: stock, fields: ["boxes.weight"] },
  ];
  const consumer = await dataset.open({ indexes });
  assert.deepEqual([...consumer.state.index("rooms").find(null)], [{ id: 1, room: null, further: true }]);
  assert.deepEqual([consumer.state.version, consumer.state.table(stock).size], [1, 0]);
  const day = new Date("2026-03-04");
  const record = { place: { shop: "Ulm" }, day, count: 2, "a.b c": 3, boxes: [{ weight: 1.5 }], spare: { weight: 2 } };
  await dataset.publish("Stock", stock.key, [record]);
  assert.deepEqual(consumer.state.index("weights").get(1.5), record);
});

test("like allows a first version without records, and yields to columns", async (t) => {
  const item = { name: "Item", fields: { id: "Int64", title: "Text", price: "Float64" } };
  const empty = await new Dataset(t).like([item]).publish("Item", "id", []);
  assert.equal((await empty.open({ require: [item] })).state.table("Item").size, 0);
  const other = await new Dataset(t).like([item]).columns("Item", "price=Int8").publish("Item", "id", [{ id: 1, price: 2 }]);
  const table = (await other.open()).state.table("Item");
  assert.deepEqual([table.describe("price").type, table.describe("title").type], ["Int8", "Text"]);
});

test("a shape requires its references, and like declares them", async (t) => {
  const brand = { name: "Brand", key: ["id"], fields: { id: "Text", name: "Text" } };
  const fields = { id: "Text", brand: "Text", rivals: "List(Text)" };
  const product = { name: "Product", key: ["id"], fields, references: { brand: "Brand", rivals: "Brand" } };
  const [liked, plain] = [new Dataset(t).like([brand, product]), new Dataset(t)];
  const acme = { id: "B-1", name: "Acme" };
  for (const dataset of [liked, plain]) {
    await dataset.publish("Brand", "id", [acme]);
    await dataset.publish("Product", "id", [{ id: "P-1", brand: "B-1", rivals: ["B-1"] }]);
  }
  const products = (await liked.open({ require: [brand, product] })).state.table(product);
  assert.deepEqual([products.follow(products.get("P-1"), "brand"), products.follow(products.get("P-1"), "rivals")], [acme, [acme]]);
  await assert.rejects(plain.open({ require: [product] }), /Product.brand is a reference to nothing, .* one to Brand/);
  const alone = await new Dataset(t).like([product]).publish("Product", "id", [{ id: "P-1", brand: "B-1" }]);
  assert.equal((await alone.open()).state.table("Product").size, 1);
});
