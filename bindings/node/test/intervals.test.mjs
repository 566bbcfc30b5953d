// The corpus compares indexes of intervals with a scan. These tests have what is particular to JavaScript.
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { Dataset, PACKAGE, PROGRAM, run } from "./fixture.mjs";

const HOSTS = [
  { ip: "192.0.2.1", net: "192.0.2.0/24", from: "2026-03-04", to: "2026-03-06" },
  { ip: "ffff::1", net: "ff00::/8", from: "2026-03-05", to: null },
];

async function hosts(t, key, indexes) {
  const dataset = new Dataset(t);
  const columns = ["ip=ip", "net=network", "from=date", "to=date"].map((column) => `--column=${column}`);
  const file = dataset.file("hosts.jsonl", HOSTS.map((host) => JSON.stringify(host)).join("\n"));
  await dataset.command("publish", file, "--type=Host", `--key=${key}`, ...columns);
  return (await dataset.open({ indexes })).state;
}

test("keys take addresses in any spelling", async (t) => {
  const table = (await hosts(t, "ip")).table("Host");
  for (const key of ["192.0.2.1", "::FFFF:c000:201", 0xc0000201, 0xc0000201n, ["192.0.2.1/32"]]) {
    assert.deepEqual([table.get(key)?.ip, table.has(key), table.field("net").get(key)], ["192.0.2.1", true, "192.0.2.0/24"]);
  }
  assert.equal(table.get((0xffffn << 112n) + 1n).ip, "ffff::1");
  assert.deepEqual(table.getMany(["::1", "localhost", -1]), [undefined, undefined, undefined]);
  assert.throws(() => table.get(2 ** 60), TypeError);
  assert.equal((await hosts(t, "net,ip")).table("Host").get(["FF00:0::/8", "[ffff::0001]"]).ip, "ffff::1");
});

test("intervals take dates and large integers, and name mistakes", async (t) => {
  const indexes = [
    { name: "days", kind: "interval", type: "Host", fields: ["from", "to"] },
    { name: "ips", type: "Host", fields: ["ip"] },
    { name: "nets", kind: "interval", type: "Host", fields: ["net"] },
  ];
  const state = await hosts(t, "ip", indexes);
  const [days, ips, nets] = indexes.map((index) => state.index(index));
  const found = (index, value) => [...index.find(value)].map(({ ip }) => ip);
  assert.deepEqual(found(days, new Date("2026-03-06")), ["ffff::1", "192.0.2.1"]);
  assert.throws(() => found(days, new Date("2026-03-06T00:00:01Z")), /midnight in UTC/);
  assert.equal(days.get("2026-03-03"), undefined);
  assert.deepEqual([found(nets, 2n ** 128n - 1n), found(ips, (0xffffn << 112n) + 1n)], [["ffff::1"], ["ffff::1"]]);

  assert.throws(() => nets.get("localhost"), { code: "INVALID", message: /index nets.*localhost/ });
  assert.throws(() => nets.find(["::1", "::2"]), { code: "INVALID", message: /one value, found 2/ });
  assert.throws(() => nets.get(undefined), TypeError);
  assert.throws(() => days.range("2026-03-04"), { code: "INVALID", message: /call get or find/ });
  for (const wrong of [{ fields: "from" }, { kind: "tree" }, { ignoreCase: "yes" }]) {
    await assert.rejects(new Dataset(t).open({ indexes: [{ ...indexes[0], ...wrong }] }), /indexes must be/);
  }
});

for (const page of ["../../docs/indexes.md", "README.md"]) {
  test(`the lookups in ${page} print what their comments say`, async (t) => {
    const { folder, stateDirectory } = new Dataset(t);
    const recipes = readFileSync(join(PACKAGE, "../../docs/indexes.md"), "utf8");
    for (const [, name, text] of recipes.matchAll(/```csv (\S+)\n(.*?)```/gs)) writeFileSync(join(folder, name), text);
    const commands = recipes.match(/(?<=^\$ )(cat|hollowcast publish) .*/gm).join("\n");
    const options = { cwd: folder, env: { ...process.env, PROGRAM, HOLLOWCAST_STATE_DIR: stateDirectory } };
    await run("sh", ["-ec", commands.replace(/^hollowcast/gm, '"$PROGRAM"')], options);

    const blocks = [...readFileSync(join(PACKAGE, page), "utf8").matchAll(/```js\n(.*?)```/gs)];
    const [, program] = blocks.find(([, block]) => block.includes('"interval"'));
    const source = program.replace('"hollowcast"', JSON.stringify(join(PACKAGE, "lib/index.js")));
    const printed = await run(process.execPath, ["--input-type=module", "-e", source], options);
    assert.deepEqual(printed.trimEnd().split("\n"), program.match(/(?<=^console\.log.*; \/\/ ).*/gm));
  });
}
