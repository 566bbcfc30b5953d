// Measures everyday reads in Node.js, beside LMDB with msgpackr. Usage: everyday.js BUILD_FOLDER DATA_FOLDER
"use strict";

const { readFileSync } = require("node:fs");
const { basename } = require("node:path");
const lmdb = require("lmdb");
const hollowcast = require("../../../../bindings/node");

/**
 * A call reads `records` records, beginning with the asked key at a position, and returns a checksum.
 * @typedef {{read: string, reader: string, call: (at: number) => number, records: number}} Trial
 * @typedef {{name: string, group: string, note: string, number: number}} Item
 */

const BATCH = 32;
const TURN_NANOSECONDS = 20e6;
const WARMING_ROUNDS = 3;
/** Scans take long, so only one round of this many has them. */
const ROUNDS_PER_SCAN = 3;

const [build, folder] = process.argv.slice(2);
const [keys, names, limit] = [lines("keys.txt"), lines("names.txt"), Number(lines("limit.txt")[0])];
/** @type {Trial[]} */
const trials = [];
/** @type {unknown[]} keeps the compiler from leaving a record out */
const escaped = [null];
let position = 0;

/**
 * JSON makes each line a string of its own, as the key of a request is.
 * @param {string} name
 * @returns {string[]}
 */
function lines(name) {
  return JSON.parse(JSON.stringify(readFileSync(`${folder}/${name}`, "utf8").split("\n")));
}

/** @type {(read: string, reader: string, call: Trial["call"], records?: number) => void} */
function add(read, reader, call, records = 1) {
  if (new RegExp(process.env.ONLY ?? "").test(`${read} ${reader}`)) trials.push({ read, reader, call, records });
}

/** @param {Item} record */
function three(record) {
  escaped[0] = record;
  return record.name.length + record.group.length + record.number;
}

/** @param {Item} record */
function last(record) {
  escaped[0] = record;
  return record.name.length + record.note.length + record.number;
}

/** @param {Iterable<Item>} records */
function sumAbove(records, least = -Infinity) {
  let sum = 0;
  for (const record of records) if (record.number > least) sum += three(record);
  return sum;
}

/** @param {string} form */
async function addHollowcast(form) {
  const indexes = [{ name: "name", type: "Item", fields: ["name"] }];
  const consumer = await hollowcast.open(`${folder}/${form}`, { indexes, stateDirectory: `${build}/state-${form}` });
  const table = () => consumer.state.table("Item");
  const selected = () => table().select("name", "group", "number");
  add("three", form, (at) => three(selected().get(keys[at])));
  add("last", form, (at) => last(table().select("name", "note", "number").get(keys[at])));
  add("whole", form, (at) => three(table().get(keys[at])));
  add("batch", form, (at) => sumAbove(selected().getMany(keys.slice(at, at + BATCH))), BATCH);
  add("index", form, (at) => sumAbove(consumer.state.index("name").select("name", "group", "number").find(names[at])));
  add("scan", form, () => sumAbove(selected(), limit), table().size);
}

async function addLmdb() {
  const path = `${build}/lmdb-node-${basename(folder)}`;
  const database = lmdb.open({ path, sharedStructuresKey: Symbol.for("structures"), noSync: true });
  if (!database.doesExist(keys[0])) {
    const texts = readFileSync(`${folder}/records.jsonl`, "utf8").trim().split("\n");
    const records = texts.map((text) => JSON.parse(text)).sort((left, right) => (left.key < right.key ? -1 : 1));
    await Promise.all(records.map((record) => database.put(record.key, record)));
  }
  for (const key of keys) database.getBinaryFast(key); // No lookup shall pay for a page fault.
  for (const read of ["three", "whole"]) add(read, "LMDB", (at) => three(database.get(keys[at])));
  add("last", "LMDB", (at) => last(database.get(keys[at])));
  add("batch", "LMDB", (at) => sumAbove(keys.slice(at, at + BATCH).map((key) => database.get(key))), BATCH);
  const values = () => database.getRange().map(({ value }) => value);
  add("scan", "LMDB", () => sumAbove(values(), limit), database.getCount());
}

function threadNanoseconds() {
  process.cpuUsage(); // Makes Linux bring the thread's account up to date.
  return parseInt(readFileSync("/proc/thread-self/schedstat", "latin1"));
}

/**
 * Returns the CPU time of this thread for a record.
 * @param {Trial} trial
 */
function takeTurn({ call, records }) {
  const start = threadNanoseconds();
  let count = 0;
  while (threadNanoseconds() - start < TURN_NANOSECONDS) {
    for (const end = 1.5 * count + 256; count < end; count += records) call((position + count) % (keys.length - BATCH));
  }
  position = (position + count) % keys.length;
  return (threadNanoseconds() - start) / count;
}

function compareAnswers() {
  /** @type {Record<string, number>} */
  const checksums = {};
  for (const { read, reader, call, records } of trials) {
    let checksum = 0;
    for (let at = 0; at < 4096; at += records) checksum += call(at);
    if ((checksums[read] ??= checksum) !== checksum) throw new Error(`${read}: ${reader} has other answers`);
  }
}

async function main() {
  await addHollowcast("plain");
  await addHollowcast("packed");
  await addLmdb();
  compareAnswers();
  for (let round = -WARMING_ROUNDS; round < Number(process.env.ROUNDS || 9); round++) {
    for (const trial of trials) {
      if (trial.read === "scan" && (round < 0 || round % ROUNDS_PER_SCAN !== 0)) continue;
      const nanoseconds = takeTurn(trial).toFixed(1);
      if (round >= 0) console.log(["Node.js", basename(folder), trial.read, trial.reader, nanoseconds].join("\t"));
    }
  }
}

main();
