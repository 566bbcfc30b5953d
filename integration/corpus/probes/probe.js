// The probe in Node.js. references.py describes its arguments and requests.
"use strict";

const { createInterface } = require("node:readline");
const hollowcast = require("../../../bindings/node");

const held = [];

function keyOf(text) {
  if (text === "") return undefined;
  return text.split(",").map((value) => (value === "null" ? null : /^-?\d+$/.test(value) ? Number(value) : value));
}

function narrowed(search, step) {
  const [verb, index, ...texts] = step.split("|");
  const keys = texts.map(keyOf);
  return {
    equal: () => search.equal(index, keys[0]),
    any: () => search.anyOf(index, keys),
    prefix: () => search.startingWith(index, keys[0]),
    range: () => search.range(index, ...keys),
    words: () => search.words(index, texts[0]),
    order: () => search.orderBy(index),
    backward: () => search.orderBy(index, { reverse: true }),
    after: () => search.after(keys[0]),
  }[verb]();
}

function lookUp(state, step, reverse) {
  const [verb, name, ...texts] = step.split("|");
  const [index, keys] = [state.index(name), texts.map(keyOf)];
  if (verb === "range") return index.range(...keys, { reverse });
  return verb === "equal" ? index.find(keys[0]) : index.startingWith(keys[0], { reverse });
}

async function answer(consumer, verb, type, first, second, ...steps) {
  if (verb === "refresh") {
    const state = await consumer.refresh();
    held.push(state);
    return [state.version, state.derived];
  }
  if (verb === "deep") {
    return Array.from(held[second].deepChangesSince(held[first], type), ({ kind, key }) => `${kind}:${key}`);
  }
  const fields = (record) => first.split(",").map((field) => record[field]);
  if (verb === "lookup") return Array.from(lookUp(consumer.state, steps[0], second === "true"), fields);
  const search = steps.reduce(narrowed, consumer.state.search(type));
  return [search.count(), ...search.take(Number(second)).map(fields)];
}

async function main(url, ...declarations) {
  const options = { indexes: [], trackReferences: [], derive: (_, next) => next.version };
  for (const [kind, name, ...rest] of declarations.map((declaration) => declaration.split(","))) {
    const [[type, ...fields], [order, caseless]] = [rest, kind.split("-")];
    if (kind === "track") options.trackReferences.push({ type: name, except: rest });
    else options.indexes.push({ name, type, fields, kind: order, ignoreCase: caseless !== undefined });
  }
  const consumer = await hollowcast.open(url, options);
  for await (const line of createInterface(process.stdin)) {
    console.log((await answer(consumer, ...line.split("\t"))).join("\t"));
  }
  await consumer.close();
}

void main(...process.argv.slice(2));
