// How consumers behave when a process or a worker thread ends.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Dataset, PACKAGE, movies, run } from "./fixture.mjs";

test("only a pending promise or ref keeps the process alive", async (t) => {
  const dataset = await movies(new Dataset(t), "one");
  const source = `
    const consumer = await open({ name: "shop", pollInterval: 10 });
    console.log((await consumer.refresh()).version);
    consumer.ref();
    setTimeout(() => console.log("kept", consumer.unref() === consumer), 100).unref();`;
  assert.equal(await dataset.script(source), "1\nkept true\n");
  assert.doesNotMatch(await dataset.command("fleet"), /shop/);
});

test("a version is avoided after two deaths, and an exit with 0 is none", async (t) => {
  const dataset = await movies(new Dataset(t), "one");
  const start = (ending) => dataset.script(`console.log((await open({ name: "shop" })).state.version); ${ending}`);
  assert.equal(await start(""), "1\n");
  await movies(dataset, "two");
  for (const ending of ["process.exit(0)", "process.exit()", "", ""]) assert.equal(await start(ending), "2\n");
  for (const ending of ["throw new Error('a bug')", "process.exitCode = 1"]) {
    await assert.rejects(start(ending), { code: 1, stdout: "2\n" });
  }
  assert.equal(await start(""), "1\n");
});

test("worker threads may end at any moment", async (t) => {
  const dataset = await movies(new Dataset(t), "one", 1000);
  const opened = `require("hollowcast").open(${JSON.stringify(dataset.url)}, { name: "shop", pollInterval: 10, accept })`;
  const tell = 'require("node:worker_threads").parentPort.postMessage';
  const workers = [
    `const accept = () => ${tell}(1) ?? new Promise(() => {}); ${opened}`,
    `const accept = undefined; ${opened}; ${tell}(1)`,
    `const accept = () => true; ${opened}.then(({ state }) => { ${tell}(1); for (;;) [...state.table("Movie")]; })`,
    `const accept = undefined; ${opened}.then(async (consumer) => { ${tell}(1); for (;;) await consumer.refresh(); })`,
  ];
  const source = `
    const [{ Worker }, { once }] = [require("node:worker_threads"), require("node:events")];
    const start = async (source) => {
      const worker = new Worker(source, { eval: true });
      await once(worker, "message");
      return worker;
    };
    const sources = ${JSON.stringify(workers)};
    for (const source of [...sources, ...sources]) await (await start(source)).terminate();
    console.log((await open({ name: "shop" })).state.table("Movie").size);
    await Promise.all(sources.map(start));
    process.exit(0);`;
  assert.equal(await dataset.script(source), "1000\n");
});

test("a worker thread has its own variables for reports and purges", async (t) => {
  const dataset = await movies(new Dataset(t), "one");
  const source = `const { parentPort } = require("node:worker_threads");
    require("hollowcast").open(${JSON.stringify(dataset.url)}, { name: "shop" })
      .then(() => parentPort.postMessage("opened"), (error) => parentPort.postMessage(error.message));`;
  const openWith = (variables) =>
    dataset.script(`
      const env = { ...process.env, ...${JSON.stringify(variables)} };
      const worker = new (require("node:worker_threads").Worker)(${JSON.stringify(source)}, { eval: true, env });
      console.log(...(await require("node:events").once(worker, "message")));`);
  assert.equal(await openWith({}), "opened\n");
  assert.match(await openWith({ HOLLOWCAST_PURGE_INTERVAL: "0s" }), /from 1s to 7d/);
  assert.match(await openWith({ HOLLOWCAST_FLEET: "unknown://reports" }), /HOLLOWCAST_FLEET/);
});

/** Publishes two versions. `start` runs a script that ends as told, and returns what it printed and how it ended. */
async function twoVersions(t, options) {
  const dataset = await movies(new Dataset(t), "one");
  const start = (ending, before = "") =>
    dataset
      .script(`${before}; console.log((await open({ name: "shop", ${options} })).state.version); ${ending}`)
      .then((stdout) => ({ stdout, code: 0 }), (error) => error)
      .then(({ stdout, signal, code }) => `${stdout.replaceAll("\n", " ")}${signal ?? code}`);
  assert.equal(await start(""), "1 0");
  await movies(dataset, "two");
  return { dataset, start };
}

const raise = (signal) => `setInterval(() => {}, 1000); process.kill(process.pid, "${signal}")`;

test("the codes of SIGTERM and SIGINT are no death, and no handler is installed unasked", async (t) => {
  const { start } = await twoVersions(t, "");
  for (const code of [143, 143, 130, 130]) assert.equal(await start(`process.exit(${code})`), `2 ${code}`);
  assert.equal(await start('console.log(process.listenerCount("SIGTERM") + process.listenerCount("SIGINT"))'), "2 0 0");
});

test("an exit with 0 during a load is no death", async (t) => {
  const { start } = await twoVersions(t, "accept: globalThis.accept");
  const exits = "globalThis.accept = () => process.exit(0)";
  for (let count = 0; count < 3; count++) assert.equal(await start("", exits), "0");
  assert.equal(await start(""), "2 0");
});

test("with leaveOnSignal, a signal ends the process as before, and only crashes count", async (t) => {
  const { dataset, start } = await twoVersions(t, "leaveOnSignal: true");
  for (const signal of ["SIGTERM", "SIGTERM", "SIGINT", "SIGINT"]) assert.equal(await start(raise(signal)), `2 ${signal}`);
  assert.doesNotMatch(await dataset.command("fleet"), /shop/);
  // This handler takes its time, and raises the signal again only if it was the only one.
  const handler = `process.on("SIGTERM", function handle() {
    console.log(process.listenerCount("SIGTERM"));
    setTimeout(() => process.off("SIGTERM", handle).kill(process.pid), 50);
  })`;
  for (let count = 0; count < 2; count++) assert.equal(await start(raise("SIGTERM"), handler), "2 1 SIGTERM");
  for (let count = 0; count < 2; count++) assert.equal(await start(raise("SIGKILL")), "2 SIGKILL");
  assert.equal(await start(""), "1 0");
});

test("the workers of a cluster stop in order", async (t) => {
  const { dataset } = await twoVersions(t, "");
  const program = dataset.file(
    "cluster.cjs",
    `const [cluster, { once }] = [require("node:cluster"), require("node:events")];
    async function supervise() {
      for (const stop of ["kill", "kill", "disconnect", "disconnect", "kill"]) {
        const round = async (worker) => {
          const [version] = await once(worker, "message");
          worker[stop]();
          await once(worker, "exit");
          return version;
        };
        console.log(...(await Promise.all([cluster.fork(), cluster.fork()].map(round))));
      }
    }
    const options = { name: "shop", leaveOnSignal: true, stateDirectory: ${JSON.stringify(dataset.stateDirectory)} };
    if (cluster.isPrimary) supervise();
    else require(${JSON.stringify(PACKAGE)}).open(${JSON.stringify(dataset.url)}, options).then((c) => process.send(c.state.version));`,
  );
  assert.equal(await run(process.execPath, [program]), "2 2\n".repeat(5));
});

test("a crash of the main thread counts for the consumer of a worker thread", async (t) => {
  const { dataset, start } = await twoVersions(t, "");
  const worker = `require("hollowcast").open(${JSON.stringify(dataset.url)}, { name: "shop" })
    .then((consumer) => require("node:worker_threads").parentPort.postMessage(consumer.ref().state.version))`;
  const source = `require("hollowcast");
    new (require("node:worker_threads").Worker)(${JSON.stringify(worker)}, { eval: true }).on("message", () => assert.fail())`;
  for (let count = 0; count < 2; count++) await assert.rejects(dataset.script(source), { code: 1, stderr: /Failed/ });
  assert.equal(await start(""), "1 0");
});
