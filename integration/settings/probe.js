// The consumer in Node.js for table.py, which describes arguments and output.
"use strict";

const { createInterface } = require("node:readline");
const hollowcast = require("../../bindings/node");

const [url, ...settings] = process.argv.slice(2);
const given = Object.fromEntries(settings.map((setting) => setting.split("=")));
const number = (name, base = 10) => given[name] && parseInt(given[name], base);
const options = {
  wait: 0,
  name: given.name,
  ring: given.ring,
  stateDirectory: given["state-dir"],
  stateOptions: { limit: number("state-limit"), fileMode: number("state-file-mode", 8) },
  packed: given.packed && given.packed === "true",
  pollInterval: number("poll"),
  pace: number("pace"),
  version: number("version"),
  types: given.type && [given.type],
  part: given.part && { index: number("part"), count: 2, types: ["Item"] },
  indexes: given.unique && [{ name: given.unique, type: "Item", fields: [given.unique], kind: "unique" }],
};

hollowcast.open(url, options).then((consumer) => {
  createInterface(process.stdin).on("line", () => {
    const { state } = consumer;
    console.log(state.version, state.types.length, state.table("Item").size, consumer.packing() !== undefined);
  });
});
