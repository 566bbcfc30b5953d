// The probe in Node.js. probes.py describes its requests; this language has no producer.
"use strict";

const { createInterface } = require("node:readline");
const hollowcast = require("../../bindings/node");
const { performForPrices } = require("./prices.js");

/** The program that refuses a version which does not populate its fields. */
const NEEDS_VALUES = "Quotas";

const consumers = new Map();
const warnings = [];
process.on("warning", (warning) => warnings.push(warning.message));

async function perform(verb, name, url, program, ...types) {
  if (verb === "open") {
    const fields = Object.fromEntries(types.map((type) => type.split("=")));
    const shape = program === NEEDS_VALUES ? { fields } : { optional: fields };
    const options = { name, require: [{ name: "Item", ...shape }], wait: 0, pollInterval: 3_600_000 };
    consumers.set(name, await hollowcast.open(url, options));
  } else if (verb === "refresh") {
    await consumers.get(name).refresh();
  } else if (verb === "close") {
    await consumers.get(name).close();
    consumers.delete(name);
  }
}

function observe(consumer) {
  const { state } = consumer;
  return {
    version: state.version,
    records: [1, 2].map((id) => state.table("Item").get(id)),
    unfilled: consumer.status().unfilledFields,
    metrics: hollowcast.metricsText(consumer),
  };
}

async function main() {
  for await (const line of createInterface(process.stdin)) {
    const request = line.split("\t");
    const answer = await perform(...request)
      .then(() => performForPrices(...request))
      .catch((error) => ({ error: error.message }));
    const consumer = consumers.get(request[1]);
    console.log(JSON.stringify({ ...answer, ...(consumer && observe(consumer)), warnings: warnings.splice(0) }));
  }
}

void main();
