import { existsSync } from "node:fs";
import { TestDataset } from "hollowcast/testing";
import { expect, test } from "vitest";

let url = "";

test("a consumer sees each version", async (context) => {
  const dataset = await new TestDataset(context).publish("Item", "sku", [{ sku: "T-1", price: 19.5 }]);
  const consumer = await dataset.open();
  const item = { sku: "T-1", price: 21, added: new Date(0) };
  await dataset.publish("Item", "sku", [item]);
  expect(consumer.state.table("Item").get("T-1")).toEqual(item);
  url = dataset.url;
  expect(existsSync(url)).toBe(true);
});

test("the dataset has ended with its test", () => {
  expect(existsSync(url)).toBe(false);
});
