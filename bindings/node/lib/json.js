// Reads and writes JSON with integers of any size. Node.js 20 has no `JSON.rawJSON`, so no replacer could write them.
"use strict";

const { isDate, isMap, isNativeError, isUint8Array } = require("./builtins.js").types;
const { spell } = require("./dates.js");

const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;

/**
 * As `JSON.parse`, but an integer beyond the safe ones is a bigint.
 * @param {string} text
 */
function parse(text) {
  const parsed = JSON.parse(text);
  if (!/\d{16}/.test(text)) return parsed;
  /** @type {(number | bigint)[]} */
  const numbers = [];
  // A reviver sees only the rounded number, so each number is replaced by its position in this list.
  const numbered = text.replace(STRING_OR_NUMBER, (token) => {
    if (token.startsWith('"')) return token;
    const isLarge = /^-?\d+$/.test(token) && !Number.isSafeInteger(Number(token));
    return String(numbers.push(isLarge ? BigInt(token) : Number(token)) - 1);
  });
  return JSON.parse(numbered, (_, value) => (typeof value === "number" ? numbers[value] : value));
}

/** @param {unknown} value */
function stringify(value) {
  return jsonOf(value) ?? "null";
}

/**
 * Returns undefined for what an object leaves out.
 * @param {any} value
 * @returns {string | undefined}
 */
function jsonOf(value) {
  if (typeof value === "bigint") return String(value);
  if (typeof value === "number" && !Number.isFinite(value)) return `"${value}"`;
  if (typeof value !== "object" || value === null) return JSON.stringify(value);
  if (isUint8Array(value)) return `"${Buffer.from(value).toString("base64")}"`;
  if (isDate(value)) return JSON.stringify(spell(value) ?? null);
  if (typeof value.toJSON === "function") return jsonOf(value.toJSON());
  if (isMap(value)) return objectOf([...value]);
  if (Symbol.iterator in value) return `[${Array.from(value, stringify).join()}]`;
  return objectOf(Object.entries(isNativeError(value) ? { ...value, message: value.message } : value));
}

/** @param {[unknown, unknown][]} entries */
function objectOf(entries) {
  const members = entries.flatMap(([key, value]) => {
    const [name, json] = [stringify(key), jsonOf(value)];
    return json === undefined ? [] : `${name.startsWith('"') ? name : JSON.stringify(name)}:${json}`;
  });
  return `{${members.join()}}`;
}

module.exports = { parse, stringify };
