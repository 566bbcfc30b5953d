// Answers the questions of integration/corpus/corpus.py.
import assert from "node:assert/strict";
import { createInterface } from "node:readline";
import { open, stringify } from "hollowcast";

const [url, ...declarations] = process.argv.slice(2);
const indexes = declarations.map((declaration) => {
  const [name, kind, type, ...fields] = declaration.split(",");
  return { name, kind: kind.replace("-caseless", ""), ignoreCase: kind.endsWith("-caseless"), type, fields };
});
const [index, count, ...types] = process.env.CORPUS_PART?.split(",") ?? [];
const consumer = await open(url, { indexes, part: index && { index: Number(index), count: Number(count), types } });
let change;
let seed = 1;
consumer.on("change", (state, previous) => (change = { state, previous }));
for await (const line of createInterface({ input: process.stdin })) {
  console.log(await answer(parse(line)));
}
await consumer.close();

async function answer({ do: verb, type, index, version, keys, values, to, backward }) {
  if (["refresh", "pin", "unpin"].includes(verb)) {
    const state = await consumer[verb](verb === "pin" ? version : undefined);
    return JSON.stringify({ version: state.version, types: state.types });
  }
  if (verb === "packing") return JSON.stringify(consumer.packing() ?? null);
  if (verb === "changes") return changesOf(type, change);
  const { state } = consumer;
  const table = state.table(type ?? indexes.find(({ name }) => name === index).type);
  if (verb === "count") return JSON.stringify(table.size);
  const read = {
    scan: (from) => [...from],
    get: (from) => from.getMany(keys.map((key) => (key.length === 1 ? key[0] : key))),
    find: (from) => [...from.find(values)],
    containing: (from) => values.map((value) => [from.get(value), [...from.find(value)]]),
    prefix: (from) => [...from.startingWith(values, { reverse: backward })],
    range: (from) => [...from.range(values ?? undefined, to ?? undefined, { reverse: backward })],
  }[verb];
  const source = index === undefined ? table : state.index(index);
  const found = read(source);
  const names = randomFields(found.flat(2).find(Boolean) ?? {});
  // The corpus compares the whole records with `export`.
  if (names.length > 0) assert.deepEqual(read(source.select(names)), withOnly(names, found));
  if (verb === "get") keys.forEach((key, at) => compareFields(table, key, found[at]));
  return print(found, table, "");
}

/** Returns a number below `limit`. Each run gets the same ones. */
function draw(limit) {
  seed = (seed * 48271) % 2147483647;
  return seed % limit;
}

/** Returns the names of some fields of a record, in any order. */
function randomFields(record) {
  const names = Object.keys(record);
  const length = names.length && 1 + draw(names.length);
  return Array.from({ length }, () => names.splice(draw(names.length), 1)[0]);
}

function withOnly(names, found) {
  if (Array.isArray(found)) return found.map((inner) => withOnly(names, inner));
  return found && Object.fromEntries(Object.entries(found).filter(([name]) => names.includes(name)));
}

function changesOf(type, { state, previous }) {
  const lists = { added: [], removed: [], changed: [] };
  const record = (found, holder) => (found === undefined ? "null" : print(found, holder.table(type), ""));
  for (const { kind, key, before, after } of state.changesSince(previous, type)) {
    lists[kind].push(`[${stringify(Array.isArray(key) ? key : [key])},${record(before, previous)},${record(after, state)}]`);
  }
  const members = Object.entries(lists).map(([kind, changes]) => `"${kind}":[${changes}]`);
  return `{"from":${previous.version},"to":${state.version},${members}}`;
}

/** The other ways to read by key must agree with the whole record. */
function compareFields(table, key, record) {
  if (table.has(key) !== (record !== undefined)) throw new Error(`has(${key}) is wrong`);
  for (const [name, value] of Object.entries(record ?? {})) {
    if (print(table.field(name).get(key), table, name) !== print(value, table, name))
      throw new Error(`${name} differs`);
  }
}

/** Reads JSON with bytes and addresses, and with integers of any size. */
function parse(line) {
  const marked = line.replace(/"(?:[^"\\]|\\.)*"|-?\d[\d.e+-]*/g, (token) =>
    /^-?\d+$/.test(token) && !Number.isSafeInteger(Number(token)) ? `{"bigint":"${token}"}` : token,
  );
  return JSON.parse(marked, (_, value) => {
    if (value?.bigint !== undefined) return BigInt(value.bigint);
    if (value?.ip !== undefined) return value.ip;
    return value?.base64 === undefined ? value : Buffer.from(value.base64, "base64");
  });
}

/** Writes the value of the field `path` as `export` does. */
function print(value, table, path) {
  if (typeof value === "bigint") return String(value);
  if (value instanceof Date) return stringify(value);
  if (Buffer.isBuffer(value)) return `"${value.toString("base64")}"`;
  if (Array.isArray(value)) return `[${value.map((element) => print(element, table, path))}]`;
  if (typeof value === "number" && !Number.isFinite(value)) return `"${value}"`;
  if (typeof value === "number" && table.describe(path)?.type.includes("Float32")) {
    const decimals = [1, 2, 3, 4, 5, 6, 7, 8, 9].map((digits) => value.toPrecision(digits));
    return decimals.find((decimal) => Math.fround(Number(decimal)) === value);
  }
  if (typeof value !== "object" || value === null) return JSON.stringify(value ?? null);
  const member = ([name, inner]) => `"${name}":${print(inner, table, path ? `${path}.${name}` : name)}`;
  return `{${Object.entries(value).map(member)}}`;
}
