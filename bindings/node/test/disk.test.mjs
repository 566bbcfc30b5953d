// A state directory that is small, or whose files are damaged.
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { chmodSync, readdirSync, renameSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { Dataset, movies, run } from "./fixture.mjs";

const canMount = await run("unshare", ["-rm", "mount", "-t", "tmpfs", "none", "/tmp"]).then(() => true, () => false);

/** Publishes versions that each replace all records, of about a megabyte. */
async function publishVersions(dataset, count) {
  for (let version = 1; version <= count; version++) {
    const line = (_, id) => JSON.stringify({ id, version, text: randomBytes(750).toString("base64") });
    await dataset.command("publish", dataset.file("rows.jsonl", Array.from({ length: 1000 }, line).join("\n")), "--type=Row", "--key=id");
  }
}

/** Runs a script in whose state directory `versions` versions fit. V8 does not collect by itself in that time. */
function onSmallDisk(dataset, versions, source) {
  const mount = `mkdir -p "$HOLLOWCAST_STATE_DIR" && mount -t tmpfs -o size=${versions * 1050}k none "$HOLLOWCAST_STATE_DIR" && exec "$@"`;
  return dataset.scriptBehind(["unshare", "-rm", "sh", "-c", mount, "sh"], source, "--no-memory-reducer");
}

test("old states make room on a disk of the advised size", { skip: !canMount && "needs unshare -rm" }, async (t) => {
  const dataset = new Dataset(t);
  await publishVersions(dataset, 10);
  const follow = `
    const consumer = await open({ name: "shop", version: 1, accept: () => true });
    consumer.on("change", (state, previous) => state.changesSince(previous, "Row").next());
    const read = (state) => state.table("Row")[Symbol.iterator]().next().value.version;
    const next = async (version) => read(await consumer.pin(version));`;

  await t.test("an idle program", async () => {
    const source = `${follow} for (let version = 2; version <= 10; version++) console.log(await next(version));`;
    assert.equal(await onSmallDisk(dataset, 5, source), "2\n3\n4\n5\n6\n7\n8\n9\n10\n");
  });

  await t.test("what the program keeps stays valid", async () => {
    const source = `${follow}
      const cursor = consumer.state.table("Row")[Symbol.iterator]();
      const kept = await consumer.pin(2);
      for (let version = 3; version <= 10; version++) await next(version);
      console.log([...cursor].filter((row) => row.version === 1).length, read(kept), read(consumer.state));`;
    assert.equal(await onSmallDisk(dataset, 7, source), "1000 2 10\n");
  });

  await t.test("another thread has the old states", async () => {
    const worker = `(async () => {
      for (const version of [1, 2, 3, 4]) await (await require("hollowcast").open(${JSON.stringify(dataset.url)}, { version })).close();
      require("node:worker_threads").parentPort.on("message", () => {}).postMessage(1);
    })()`;
    const source = `
      const worker = new (require("node:worker_threads").Worker)(${JSON.stringify(worker)}, { eval: true });
      await require("node:events").once(worker, "message");
      const consumer = await open({ version: 5 });
      console.log((await consumer.pin(6)).version);
      await worker.terminate();`;
    assert.equal(await onSmallDisk(dataset, 5, source), "6\n");
  });
});

const damages = {
  deleted: (file) => rmSync(file),
  replaced(file) {
    writeFileSync(`${file}.new`, "something else");
    renameSync(`${file}.new`, file);
  },
  truncated(file) {
    chmodSync(file, 0o600);
    truncateSync(file);
  },
};

for (const [name, damage] of Object.entries(damages)) {
  test(`${name} files heal with the next version`, async (t) => {
    const dataset = await movies(new Dataset(t), "one", 2000);
    const stateDirectory = join(dataset.folder, "own");
    const indexes = [{ name: "titles", type: "Movie", fields: ["title"] }];
    const consumer = await dataset.open({ stateDirectory, indexes, require: [{ name: "Movie" }] });
    const [previous, segments] = [consumer.state, join(stateDirectory, "segments")];
    const named = (extension) => readdirSync(segments).filter((file) => file.endsWith(extension));
    // Truncating a file while the background check reads it would end this process.
    while (named(".seal").length < named(".seg").length) await sleep(10);
    named(".seg").forEach((file) => damage(join(segments, file)));
    await movies(dataset, "one", 2001);
    assert.deepEqual([consumer.state.version, [...consumer.state.index("titles").find("one")].length], [2, 2001]);
    const changes = () => [...consumer.state.changesSince(previous, "Movie")].map(({ key }) => key);
    if (name === "truncated") assert.throws(changes, { code: "CORRUPT", message: /version 1/ });
    else assert.deepEqual(changes(), [2000]);
  });
}
