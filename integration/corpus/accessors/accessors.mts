// Reads the datasets of run.sh with generated code. The expected values are its input.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { open } from "hollowcast";
import { TestDataset } from "hollowcast/testing";
import * as films from "./code/shop/film_tables.js";
import * as shop from "./code/shop/tables.js";
import * as wild from "./code/wild/tables.js";

/** Compiles only if the expected value has the generated type. */
function equal<T>(found: T, expected: NoInfer<T>): void {
  assert.deepEqual(found, expected);
}

const consumer = await open("shop", { require: shop.shapes, version: 2 });
consumer.on("failure", () => {});
const state = consumer.state;
const first = () => consumer.state.table(shop.Item).get(1)!;
const moment = new Date("2026-03-04T05:06:07.500Z");
const id = "123e4567-e89b-12d3-a456-426614174000";

const item = first();
equal(item['the "title" */ `\\u000a'], "Köln");
equal([item.tiny, item.ratio, item.year], [-128, 0.5, 1972]);
equal(item.huge, 18446744073709551615n);
equal(item.flag, true);
equal(item.blob, Buffer.from([0, 255]));
equal(item.kind, "shortFilm");
equal(item.size, { width: 65535, depth: 255 });
equal(item.shape, { box: { side: 4e9, label: "b" } });
equal(item.node, { name: "a", next: { name: "b", next: null } });
equal([item.at, item.local], [moment, new Date("2026-03-04T05:06:07Z")]);
equal([item.opens, item.total, item.uuid, item.plain], ["09:30:00.250", "12345678901234567890.5000", id, "no base64"]);
equal([item.took.total("milliseconds"), item.price, item.narrow, item.single], [1500, 19.9, -300, 0.1]);
equal(item.extra, { a: [1] });
equal(item.packed, Buffer.from([1, 2, 3]));
equal(item.grid, [[1, -2], []]);
equal(item.kinds, ["film", "class"]);
equal(item.numbers, [-3, 0, 7]);
equal(item.nodes?.[0]?.next?.name, "n");
equal({ ...item.stock }, { bonn: 1, köln: 2, ulm: 3 });
equal(shop.followItemState(state, item), { code: "NRW" });
equal(shop.followItemSales(state, item), [{ shop: "Bonn", day: 63, amount: 129 }]);

const empty = state.table(shop.Item).get(2)!;
equal([empty.tiny, empty.motto, empty.year], [-5, "none", null]);
equal([empty.shape, empty.node], [{ dot: null }, null]);
equal(shop.followItemState(state, empty), undefined);

equal(state.table(shop.Sale).get(["Bonn", 63])?.amount, 129);
equal([...state.table(shop.Tables)], [{ word: "hello" }]);
const bytes = [Buffer.from([1, 2, 3]), 18446744073709551615n, Buffer.from([0, 255])] as const;
const times = [Temporal.PlainTime.from("09:30"), Temporal.Duration.from({ minutes: 1 })] as const;
equal(state.table(shop.String).has(["class", true, id, moment, "19.9", ...times, -12, ...bytes]), true);
// @ts-expect-error The key has another order.
assert.throws(() => state.table(shop.Sale).get([63, "Bonn"]));
// @ts-expect-error The code does not know this field.
assert.equal(item.added, undefined);

equal(item.later, "soon");
await consumer.pin(1);
equal(first().later, undefined);
await consumer.pin(3);
equal([first().kind, first().later], ["series", "soon"]);
// Its texts would become dates.
await assert.rejects(consumer.pin(4), /notes/);
for (const line of readFileSync("refusals", "utf8").trim().split("\n")) {
  const [version, name] = line.split(" ");
  await assert.rejects(consumer.pin(Number(version)), new RegExp(name.split(".").at(-1)!));
  equal(consumer.state.version, 3);
}
await consumer.close();
await assert.rejects(open("shop", { require: shop.shapes, version: 7 }), /blob/);

const other = await open("wild", { require: wild.shapes });
const w = other.state.table(wild.Wild).get("x")!;
equal([w[2024], w.größe, w.東京, w[""], w["a.b"], w.a?.b, w.__proto__, w.class], [3, 4, 5, 6, 8, 9, 10, 11]);
await other.close();

const spans = { name: "spans", type: films.Item, kind: "interval", fields: ["id", "id"], ignoreCase: true } as const;
const indexes = [{ name: "ids", type: "Item", kind: "sorted", fields: ["id"] }, spans] as const;
const cinema = await open("films", { require: films.shapes, indexes });
const [bare, film] = cinema.state.index("ids", films.Item).startingWith([], { reverse: true });
equal(films.itemTitlesAsMap(film), new Map(Object.entries({ de: "Eins", en: "One" })));
equal(films.itemByYearAsMap(film).get(1972), [{ key: "fr", value: "Un" }]);
equal(films.itemTitlesAsMap(bare).size, 0);
equal(cinema.state.index(spans).get(film.id), film);
equal([...cinema.state.index("spans", films.Item).find(bare.id)], [bare]);
// @ts-expect-error The records have the generated type.
assert.equal(cinema.state.index(spans).get(film.id)?.added, undefined);
await cinema.close();

// The helper declares all that a shape tells, which leaves out enums.
for (const [shapes, type, require] of [
  [wild.shapes, "Wild", [wild.Wild]],
  [films.shapes, "Item", films.shapes],
  [shop.shapes, "Item", [shop.Sale]],
] as const) {
  const dataset = await new TestDataset().like(shapes).publish(type, "id", []);
  equal((await dataset.open({ require })).state.table(type).size, 0);
  await dataset.close();
}
const liked = await new TestDataset().like(shop.shapes).publish("Item", "id", []);
const likedItems = (await liked.open()).state.table("Item");
assert.deepEqual([likedItems.describe("state")?.references, likedItems.describe("sales")?.references], ["State", "Sale"]);
await liked.close();
