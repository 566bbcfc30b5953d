// The timeout of refresh.
import assert from "node:assert/strict";
import { test } from "node:test";
import { HollowcastError } from "hollowcast";
import { Dataset, movies, until } from "./fixture.mjs";

for (const [way, options, expected] of [
  ["timeout", () => ({ timeout: 5 }), { name: "TimeoutError", code: "UNAVAILABLE", constructor: HollowcastError }],
  ["signal", () => ({ signal: AbortSignal.timeout(5) }), { name: "TimeoutError" }],
]) {
  test(`a refresh continues after its ${way}`, async (t) => {
    const dataset = await movies(new Dataset(t), "one");
    const tested = [];
    let finish;
    const finished = new Promise((resolve) => (finish = resolve));
    const accept = (next) => tested.push(next.version) === 1 || finished;
    const consumer = await dataset.open({ pollInterval: Infinity, accept });
    await dataset.command("set", "1", "title=two");
    for (let calls = 0; calls < 20 || tested.length < 2; calls++) {
      await assert.rejects(consumer.refresh(options()), expected);
    }
    assert.deepEqual([consumer.state.version, consumer.status().error], [1, undefined]);
    finish(true);
    await until("the new version", () => consumer.state.version === 2);
    assert.equal((await consumer.refresh({ timeout: Infinity })).version, 2);
    assert.deepEqual(tested, [1, 2]);
  });
}

test("bad options of refresh are refused", async (t) => {
  const consumer = await (await movies(new Dataset(t), "one")).open();
  for (const options of [{ timeout: -1 }, { timeout: NaN }, { timeout: "1" }, { timeout: 1, wait: 1 }]) {
    await assert.rejects(consumer.refresh(options), { name: "TypeError", message: /timeout/ });
  }
});

test("refresh refuses an argument that is not its options", async (t) => {
  const consumer = await (await movies(new Dataset(t), "one")).open();
  for (const argument of [null, 1000, "SIGHUP", new Event("change"), AbortSignal.abort()]) {
    await assert.rejects(consumer.refresh(argument), { name: "TypeError", message: /use \(\) => consumer\.refresh\(\)/ });
  }
  await assert.rejects(consumer.refresh({ dataset: "movies" }), { name: "TypeError", message: /no option dataset/ });
  for (const options of [undefined, {}, Object.create(null)]) assert.equal((await consumer.refresh(options)).version, 1);
});
