// The programs of prices.py in Node.js. probes.py generates the shapes that they load from the working directory.
"use strict";

const { resolve } = require("node:path");
const hollowcast = require("../../bindings/node");

const NEEDED = { name: "Item", fields: { price: "Int64" } };
const SHAPES = {
  needs: NEEDED,
  unchecked: NEEDED,
  optional: { name: "Item", optional: { price: "Int64" } },
  generated: require(resolve("generated/tables.js")).Item,
  nullable: require(resolve("nullable/tables.js")).Item,
};
const KEYS = { stored: 2, absent: 3, text: "2", malformed: "two", fraction: 2.5, pair: [2, 2] };

const programs = new Map();

async function performForPrices(verb, name, ...words) {
  const program = programs.get(name);
  if (verb === "start") {
    const [url, kind] = words;
    const options = { require: kind === "unchecked" ? [] : [SHAPES[kind]], wait: 0, pollInterval: 3_600_000 };
    const consumer = await hollowcast.open(url, kind === "needs" ? { ...options, name } : options);
    programs.set(name, { consumer, shape: SHAPES[kind] });
  } else if (verb === "update") {
    await program.consumer.refresh();
  } else if (verb === "price") {
    const item = program.consumer.state.table(program.shape).get(KEYS[words[0]]);
    return { found: item !== undefined, price: item?.price };
  } else if (verb === "stop") {
    await program.consumer.close();
  }
  return {};
}

module.exports = { performForPrices };
