// The threads of the addon on a machine with 192 cores, and under a limit.
import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { Dataset, PACKAGE, movies, run } from "./fixture.mjs";

const skip = process.platform !== "linux";

async function onLargeMachine(t, source) {
  const dataset = await movies(new Dataset(t), "one");
  const library = join(dataset.folder, "machine.so");
  await run("cc", ["-shared", "-fPIC", join(PACKAGE, "../../integration/corpus/large_machine.c"), "-ldl", "-o", library]);
  const count = 'const count = () => require("node:fs").readdirSync("/proc/self/task").length;';
  return dataset.scriptBehind(["env", "-u", "RAYON_NUM_THREADS", `LD_PRELOAD=${library}`], count + source);
}

test("consumers share a small pool", { skip }, async (t) => {
  const source = "const before = count(); await open(); await open(); console.log(count() - before);";
  const added = Number(await onLargeMachine(t, source));
  // A few more threads read files.
  assert.ok(added >= 16 && added <= 16 + 10, `${added} threads`);
});

test("a shortage of threads is an error, and a later start succeeds", { skip }, async (t) => {
  const source = `
    const before = count();
    for (const more of [0, 10, 100]) {
      process.env.MOST_THREADS = before - 1 + more;
      console.log(await open().then(({ state }) => state.version, ({ message }) => message.split(":")[0]));
    }`;
  assert.equal(await onLargeMachine(t, source), "cannot start threads\ncannot start threads\n1\n");
});
