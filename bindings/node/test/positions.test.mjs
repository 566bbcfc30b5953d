// Bounds and cursors whose values JavaScript has in another form than the index.
import assert from "node:assert/strict";
import { test } from "node:test";
import { Dataset } from "./fixture.mjs";

const ids = (records) => Array.from(records, ({ id }) => id);

/** Publishes ascending values for each field, whose ids descend, and opens an index on each field and the id. */
async function ascending(t, columns) {
  const dataset = new Dataset(t);
  const entries = Object.entries(columns);
  const fields = entries.map(([name, [type]], at) => `${name} @${at + 1} :${type};`).join(" ");
  const lines = entries[0][1][1].map((_, at) => {
    const values = entries.map(([name, [, all]]) => `"${name}":${all[at]}`);
    return `{"id":${9 - at},${values}}`;
  });
  await dataset.declare(`struct Row $H.key(["id"]) { id @0 :Int32; ${fields} }`, { Row: lines });
  const indexes = entries.map(([name]) => ({ name, type: "Row", fields: [name, "id"], kind: "sorted" }));
  return (await dataset.open({ indexes })).state;
}

const durations = (unit, values) => [`Int64 $H.logical("duration(${unit})")`, values];

test("a cursor finds its place among durations of any length", async (t) => {
  const values = [-(2n ** 63n), 4_400_000_000_000_021n, 2n ** 53n + 1n, 2n ** 62n + 1n, 2n ** 62n + 2n, 2n ** 63n - 1n];
  const units = ["s", "ms", "us", "ns"];
  const state = await ascending(t, Object.fromEntries(units.map((unit) => [unit, durations(unit, values)])));
  const all = [9, 8, 7, 6, 5, 4];
  for (const unit of units) {
    const [forward, backward] = [false, true].map((reverse) => state.search("Row").orderBy(unit, { reverse }));
    for (const [at, id] of all.entries()) {
      const cursor = [state.table("Row").get(id)[unit], id];
      assert.deepEqual(ids(forward.after(cursor)), all.slice(at + 1), `${unit} ${id}`);
      assert.deepEqual(ids(backward.after(cursor)), all.slice(0, at).reverse(), `${unit} ${id}`);
    }
    assert.deepEqual(ids(forward.after([state.table("Row").get(6)[unit], 99])), [5, 4]);
    assert.deepEqual(ids(forward.after([2n ** 62n + 1n, 99])), [5, 4]);
    assert.deepEqual(ids(forward.after(["PT1S", 99])), all.slice(1));
  }
});

test("a cursor is refused if its JSON has lost the stored spelling", async (t) => {
  const state = await ascending(t, { json: ['Text $H.logical("json")', ['{"a":1.0}', '{"b":1}', '{"c":1}']] });
  const after = (id) => ids(state.search("Row").orderBy("json").after([state.table("Row").get(id).json, id]));
  assert.deepEqual(after(8), [7]);
  assert.throws(() => after(9), { code: "INVALID", message: /spelling of JSON/ });
});

test("any duration bounds a range of durations, but a number does not", async (t) => {
  const state = await ascending(t, {
    seconds: durations("s", [-86_400, -1, 0, 1, 2, 90]),
    nanos: durations("ns", [-1, 0, 1_400_000, 1_400_001, 2n ** 62n - 1n, 2n ** 62n + 1n]),
  });
  const records = [...state.table("Row")].sort((a, b) => b.id - a.id);
  const texts = ["-P1D", "-PT1.5S", "-PT0.5S", "PT0S", "PT0.0014S", "PT1.5S", "PT1M30S", "PT4611686018.427387904S"];
  const [bounds, { compare }] = [texts.map((text) => Temporal.Duration.from(text)), Temporal.Duration];
  for (const name of ["seconds", "nanos"]) {
    for (const [from, to] of bounds.flatMap((from) => bounds.map((to) => [from, to]))) {
      const expected = records.filter((record) => compare(record[name], from) >= 0 && compare(record[name], to) < 0);
      assert.deepEqual(ids(state.index(name).range(from, to)), ids(expected), `${name} ${from} ${to}`);
    }
    assert.throws(() => state.index(name).range(1000), { name: "TypeError", message: /1000 has no unit/ });
    for (const bound of [Temporal.Duration.from("P1M"), "P1Y", "1000"]) {
      const message = new RegExp(`^${name}: "${bound}" is no duration without months.*PT30S`);
      assert.throws(() => state.index(name).range(bound), { name: "RangeError", message });
    }
  }
  const weeks = (await ascending(t, { days: durations("s", [604_799, 604_800, 691_200]) })).index("days");
  assert.deepEqual(ids(weeks.range("P1W", Temporal.Duration.from("P1W1D"))), [8]);
});

test("the values of Temporal are keys and bounds", async (t) => {
  const dataset = new Dataset(t);
  await dataset.declare(
    `struct Row $H.key(["at", "day", "opens", "took"]) {
       at @0 :Text $H.logical("timestamp(ns,utc)"); day @1 :Text $H.logical("date");
       opens @2 :Text $H.logical("time(ms)"); took @3 :Int64 $H.logical("duration(s)"); }`,
    { Row: ['{"at":"2026-03-04T05:06:07.0000005Z","day":"2026-03-04","opens":"09:30:00.500","took":90}'] },
  );
  const names = ["at", "day", "opens", "took"];
  const indexes = names.map((name) => ({ name, type: "Row", fields: [name], kind: "sorted" }));
  const { state } = await dataset.open({ indexes });
  const [rows, at] = [state.table("Row"), Temporal.Instant.from("2026-03-04T05:06:07.0000005Z")];
  const day = Temporal.PlainDate.from("2026-03-04").withCalendar("japanese");
  const key = [at, day, Temporal.PlainTime.from("09:30:00.5"), Temporal.Duration.from("PT1M30S")];
  assert.ok(rows.has(key) && rows.has(key.with(0, at.toZonedDateTimeISO("Asia/Tokyo"))));
  assert.ok(rows.has(key.with(0, at.toZonedDateTimeISO("UTC").toPlainDateTime())));
  assert.ok(!rows.has(key.with(3, Temporal.Duration.from("PT90.5S"))));
  assert.throws(() => rows.has(key.with(1, at)), { name: "TypeError", message: /midnight/ });
  for (const [position, name] of names.entries()) {
    const [index, value] = [state.index(name), key[position]];
    const found = [index.find(value), index.range(value), index.range(undefined, value)];
    assert.deepEqual(found.map((records) => records.toArray().length), [1, 1, 0], name);
  }
});

test("any number bounds a range of integers", async (t) => {
  const state = await ascending(t, {
    signed: ["Int64", [-(2n ** 63n), -2, 1, 2, 10n ** 18n, 2n ** 63n - 1n]],
    unsigned: ["UInt64", [0, 1, 2, 2n ** 53n + 1n, 2n ** 63n, 2n ** 64n - 1n]],
    small: ["Int8", [-128, -2, -1, 1, 2, 127]],
  });
  const records = [...state.table("Row")].sort((a, b) => b.id - a.id);
  const numbers = [-Infinity, -1e30, -1.5, -0.5, 1.4, 2, 1e18, 2 ** 63, 2 ** 64, Infinity];
  for (const name of ["signed", "unsigned", "small"]) {
    for (const [from, to] of numbers.flatMap((from) => numbers.map((to) => [from, to]))) {
      const expected = ids(records.filter((record) => record[name] >= from && record[name] < to));
      assert.deepEqual(ids(state.index(name).range(from, to)), expected, `${name} ${from} ${to}`);
      assert.equal(state.search("Row").range(name, [from], [to]).count(), expected.length);
    }
    assert.throws(() => state.index(name).range(NaN), { code: "INVALID" });
  }
  assert.deepEqual(ids(state.index("small").range([0.5, 99], [1.5, 99])), [6]);
  assert.deepEqual(ids(state.index("signed").range([1e18, 6], [Infinity, 0])), [4]);
});
