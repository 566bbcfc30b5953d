// A value of the program that switches together with the version.
import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout } from "node:timers/promises";
import { Dataset, collect, movies, until } from "./fixture.mjs";

const titleIn = (state) => state.table("Movie").get(0).title;

test("each switch derives after accept, and each state keeps its value", async (t) => {
  const [dataset, calls, heard] = [await movies(new Dataset(t), "one"), [], []];
  const consumer = await dataset.open({
    accept: (next) => titleIn(next) !== "refused",
    async derive(titles, next, previous) {
      calls.push([previous?.version, next.version, next.derived]);
      assert.equal(titles, previous?.derived);
      await setTimeout(20);
      return [...(titles ?? []), titleIn(next)];
    },
  });
  consumer.on("change", (state, previous) => heard.push([previous.derived.join(), state.derived.join()]));
  consumer.on("failure", () => {});
  const first = consumer.state;
  await movies(dataset, "two");
  await movies(dataset, "refused");
  await consumer.pin(1);
  await consumer.close();
  assert.deepEqual(calls, [[undefined, 1, undefined], [1, 2, undefined], [2, 1, undefined]]);
  assert.deepEqual(heard, [["one", "one,two"], ["one,two", "one,two,one"]]);
  assert.deepEqual(first.derived, ["one"]);
  assert.equal((await dataset.open()).state.derived, undefined);
});

test("an error refuses the version, but false is a value", async (t) => {
  const dataset = await movies(new Dataset(t), "no JSON");
  const derive = (_, next) => JSON.parse(titleIn(next));
  await assert.rejects(dataset.open({ derive }), { code: "INVALID", message: /derive has failed: .*JSON/ });
  await assert.rejects(dataset.open({ derive: {} }), /derive must be a function/);
  await movies(dataset, "false");
  const consumer = (await dataset.open({ derive })).on("failure", () => {});
  await movies(dataset, "no JSON");
  assert.deepEqual([consumer.state.version, consumer.state.derived], [2, false]);
  assert.match(consumer.status().error.message, /derive has failed/);
  await movies(dataset, "4");
  assert.deepEqual([consumer.state.version, consumer.state.derived], [4, 4]);
});

test("refresh tries again after an error", async (t) => {
  const dataset = await movies(new Dataset(t), "one");
  let fails = false;
  const derive = (_, next) => (fails ? Promise.reject(new Error("timeout")) : titleIn(next));
  const consumer = (await dataset.open({ derive })).on("failure", () => {});
  fails = true;
  await movies(dataset, "two");
  await assert.rejects(consumer.refresh(), /derive has failed: .*timeout/);
  fails = false;
  assert.equal((await consumer.refresh()).derived, "two");
});

test("a value is freed with its state, even if it holds that", async (t) => {
  const dataset = await movies(new Dataset(t), "one");
  const consumer = await dataset.open({ derive: (_, next) => ({ next }) });
  const first = new WeakRef(consumer.state.derived);
  await movies(dataset, "two");
  await until("the end of the first value", () => (collect(), first.deref() === undefined));
  assert.equal(titleIn(consumer.state.derived.next), "two");
});

test("a consumer closes while derive never ends", async (t) => {
  const dataset = await movies(new Dataset(t), "one");
  let isStuck = false;
  const consumer = await dataset.open({ derive: (value) => (value ? new Promise(() => (isStuck = true)) : "first") });
  const publishing = movies(dataset, "two");
  await until("the second call", () => isStuck);
  await consumer.close();
  await publishing;
  assert.deepEqual([consumer.state.version, consumer.state.derived], [1, "first"]);
});

test("a compaction keeps the value without a call", async (t) => {
  const dataset = await movies(new Dataset(t), "title", 100);
  const consumer = await dataset.open({ derive: (calls = 0) => calls + 1 });
  let [announced, compacted] = [consumer.state, undefined];
  consumer.on("change", (state, previous) => {
    // Only a compaction replaces a state without this event.
    if (previous !== announced) compacted = previous;
    announced = state;
  });
  await until("a compaction", () => movies(dataset, "title", 100 + consumer.state.version).then(() => compacted));
  for (const state of [compacted, consumer.state]) assert.equal(state.derived, state.version);
});
