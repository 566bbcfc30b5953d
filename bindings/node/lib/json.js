// Reads and writes JSON with integers of any size.
"use strict";

const { isDate, isMap, isUint8Array } = process.getBuiltinModule("node:util").types;
const { spell, temporalText } = require("./dates.js");

/**
 * As `JSON.parse`, but an integer beyond the safe ones is a bigint.
 * @param {string} text
 */
function parse(text) {
  // A reviver makes parsing several times as slow.
  if (!/\d{16}/.test(text)) return JSON.parse(text);
  return JSON.parse(text, (_, value, { source = "" }) =>
    !Number.isSafeInteger(value) && /^-?\d+$/.test(source) ? BigInt(source) : value,
  );
}

/** @param {unknown} value */
function stringify(value) {
  return JSON.stringify(plain(value)) ?? "null";
}

/**
 * Returns a copy that `JSON.stringify` spells as wanted. A replacer would run after the slow `toJSON` of a `Buffer`.
 * @param {any} value
 * @returns {unknown}
 */
function plain(value) {
  if (typeof value === "bigint") return JSON.rawJSON(String(value));
  if (typeof value === "number" && !Number.isFinite(value)) return String(value);
  if (typeof value !== "object" || value === null || JSON.isRawJSON(value)) return value;
  if (isUint8Array(value)) return value.toBase64();
  if (isDate(value)) return spell(value) ?? null;
  if (typeof value.toJSON === "function") return temporalText(value) ?? plain(value.toJSON());
  if (isMap(value)) return objectOf(value);
  if (Symbol.iterator in value) return Array.from(value, plain);
  const copy = Error.isError(value) ? { ...value, message: value.message } : { ...value };
  for (const name of Object.keys(copy)) copy[name] = plain(copy[name]);
  return copy;
}

/** @param {ReadonlyMap<unknown, unknown>} map */
function objectOf(map) {
  const members = new Map();
  for (const [key, value] of map) {
    const name = plain(key);
    members.set(typeof name === "string" ? name : stringify(name), plain(value));
  }
  // An object alone would sort the names that are integers.
  return new Proxy(Object.fromEntries(members), { ownKeys: () => [...members.keys()] });
}

module.exports = { parse, stringify };
