// The corpus compares the answers with plain rows. The metric of resident bytes tells whether plain rows were read.
import assert from "node:assert/strict";
import { mkdtempSync } from "node:fs";
import { rm } from "node:fs/promises";
import { test } from "node:test";
import { setTimeout } from "node:timers/promises";
import { Dataset, until } from "./fixture.mjs";

const ON_LINUX = { skip: process.platform !== "linux" };
const NOTE = "is made of porcelain, ".repeat(12);
const ITEMS = Array.from({ length: 4000 }, (_, id) => ({
  id,
  shelf: id % 50,
  last: id + 1,
  maker: { city: ["Delft", "Meißen"][id % 2] },
  note: `${id} ${NOTE}`,
}));

/** TMPDIR may be on tmpfs. */
function folderIn(t, parent) {
  const folder = mkdtempSync(`${parent}/hollowcast-`);
  // The background check of a closed consumer can still write a note. Unlike rmSync, rm lists the folder on each retry.
  t.after(() => rm(folder, { recursive: true, force: true, maxRetries: 5 }));
  return folder;
}

const gauge = (consumer, name) =>
  consumer.metrics().find((family) => family.name === `hollowcast_dataset_${name}`)?.samples[0].value;

test("lookups, changes and scans read no plain row", ON_LINUX, async (t) => {
  const dataset = await new Dataset(t).publish("Item", "id", ITEMS);
  const indexes = [
    { name: "shelf", type: "Item", fields: ["shelf", "id"], kind: "sorted" },
    { name: "span", type: "Item", fields: ["id", "last"], kind: "interval" },
  ];
  const consumer = await dataset.open({ packed: true, stateDirectory: folderIn(t, "/var/tmp"), indexes });
  await until("packing", () => consumer.packing() === "packed");
  const previous = consumer.state;
  await dataset.publish("Item", "id", [{ ...ITEMS[0], shelf: 1 }, ...ITEMS.slice(1, -1)]);
  const [before, plainBytes] = [gauge(consumer, "resident_bytes"), ITEMS.length * NOTE.length];
  assert.ok(gauge(consumer, "packed") === 1 && before < plainBytes / 2, String(before));

  const { state } = consumer;
  const [items, some] = [state.table("Item"), ITEMS.filter(({ shelf }) => shelf === 7)];
  assert.deepEqual([items.get(9), items.get(-1), items.has(2000)], [ITEMS[9], undefined, true]);
  assert.deepEqual(items.getMany(some.map(({ id }) => id)), some);
  assert.equal(consumer.field("Item", "maker.city").get(1001), "Meißen");
  assert.deepEqual([...state.index("shelf").startingWith([7])], some);
  assert.deepEqual([state.index("shelf").get([8, 1508]), [...state.index("span").find(3000)].length], [ITEMS[1508], 2]);
  const changes = [...state.changesSince(previous, "Item")].map((change) => change.before);
  assert.deepEqual(changes.sort((left, right) => left.id - right.id), [ITEMS[0], ITEMS.at(-1)]);
  // The count of bytes is kept for a moment.
  await setTimeout(200);
  assert.ok(gauge(consumer, "resident_bytes") <= before);

  assert.equal([...items].length, ITEMS.length - 1);
  await setTimeout(200);
  assert.ok(gauge(consumer, "resident_bytes") < plainBytes / 2);
});

test("the option prevails over the variable, also in a worker", ON_LINUX, async (t) => {
  const dataset = new Dataset(t);
  await dataset.command("publish", dataset.file("1.csv", "id\n1\n"), "--type=Item", "--key=id", "--packed=false");
  assert.equal((await dataset.open()).packing(), undefined);
  await assert.rejects(dataset.open({ packed: "yes" }), TypeError);
  const inMemory = dataset.open({ packed: true, stateDirectory: folderIn(t, "/dev/shm") });
  await assert.rejects(inMemory, { code: "INVALID", message: /tmpfs/ });

  const source = `const { workerData: [url, options], parentPort } = require("node:worker_threads");
    require("hollowcast").open(url, options).then((consumer) => !!consumer.packing(), (error) => error.code)
      .then((answer) => parentPort.postMessage(answer));`;
  const cases = [["On"], ["1", false], ["no"], ["0", true], ["maybe"]];
  const printed = await dataset.script(`
    for (const [HOLLOWCAST_PACKED, packed] of ${JSON.stringify(cases)}) {
      const workerData = ${JSON.stringify([dataset.url, { stateDirectory: folderIn(t, "/var/tmp") }])};
      workerData[1].packed = packed;
      const options = { eval: true, workerData, env: { ...process.env, HOLLOWCAST_PACKED } };
      const worker = new (require("node:worker_threads").Worker)(${JSON.stringify(source)}, options);
      console.log(String(...(await require("node:events").once(worker, "message"))));
    }`);
  assert.deepEqual(printed.trim().split("\n"), ["true", "false", "false", "true", "INVALID"]);
});

test("a packed snapshot is served packed unless the program chooses", ON_LINUX, async (t) => {
  const [dataset, some] = [new Dataset(t), ITEMS.slice(0, 200)];
  const file = dataset.file("items.jsonl", some.map((item) => JSON.stringify(item)).join("\n"));
  await dataset.command("publish", file, "--type=Item", "--key=id");
  for (const [packed, expected] of [
    [undefined, "packed"],
    [false, undefined],
  ]) {
    const consumer = await dataset.open({ packed, stateDirectory: folderIn(t, "/var/tmp") });
    const items = consumer.state.table("Item");
    assert.deepEqual([consumer.packing(), items.get(9), [...items].length], [expected, some[9], some.length]);
  }
});
