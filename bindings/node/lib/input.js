// Writes the records of a test as JSON, and finds the types of their columns.
"use strict";

const { isDate, isUint8Array } = require("node:util").types;
const { temporalText } = require("./dates.js");
const { stringify } = require("./json.js");
const { formOf } = require("./logical.js");

class Input {
  /**
   * Has only columns that the records have, because --column refuses others.
   * @type {Map<string, string>}
   */
  kinds = new Map();

  /** @param {Map<string, string>} stated */
  constructor(stated) {
    this.stated = stated;
  }

  /**
   * @param {any} value
   * @param {string | undefined} column is empty for a record, and undefined within a value of any shape
   * @returns {string}
   */
  jsonOf(value, column) {
    const kind = column && (this.stated.get(column) ?? kindOf(value));
    if (column && kind) this.kinds.set(column, kind);
    const holder = kind && kind !== "map" ? undefined : column;
    if (isDate(value) && kind) return JSON.stringify(textOf(value, kind));
    if (kind?.startsWith("duration") && typeof value === "number") value = formOf("Int64", kind, column)?.store(value);
    // JavaScript prints 2 ** 60 with other last digits.
    if (Number.isInteger(value) && Math.abs(value) < 2 ** 64) return String(BigInt(value));
    if (typeof value === "bigint" || isUint8Array(value) || JSON.isRawJSON(value)) return stringify(value);
    if (typeof value?.toJSON === "function") return this.jsonOf(temporalText(value) ?? value.toJSON(), undefined);
    if (Array.isArray(value)) return `[${value.map((element) => this.jsonOf(element, holder && `${holder}[]`)).join()}]`;
    if (typeof value !== "object" || value === null) return JSON.stringify(value) ?? "null";
    const members = Object.entries(value).map(([name, member]) => {
      const inner = holder === "" ? name : holder && (kind === "map" ? `${holder}[].value` : `${holder}.${name}`);
      return `${JSON.stringify(name)}:${this.jsonOf(member, inner)}`;
    });
    return `{${members.join()}}`;
  }
}

/**
 * Returns the logical type that a value has by its class.
 * @param {unknown} value
 */
function kindOf(value) {
  if (value instanceof Temporal.Duration) return "duration(ns)";
  return isDate(value) ? "timestamp" : undefined;
}

/**
 * Gives a date the form and unit of its column.
 * @param {Date} date
 * @param {string} kind
 */
function textOf(date, kind) {
  const text = date.toISOString();
  if (kind === "date") return text.split("T")[0];
  const rounded = kind.startsWith("timestamp(s") ? text.replace(/\.\d+/, "") : text;
  return /^timestamp\(\w+\)$/.test(kind) ? rounded.slice(0, -1) : rounded;
}

/**
 * Returns the columns of a shape with their kinds, as --column spells both.
 * @param {import("./shape.js").Shape | undefined} shape
 */
function columnsOf(shape) {
  /** @type {Map<string, string>[]} */
  const [kinds, columns] = [new Map(), new Map()];
  const listed = { ...shape?.optional, ...shape?.fields };
  // A field comes after the one that holds it.
  for (const name of Object.keys(listed).sort()) {
    const [type, label] = listed[name].replaceAll("?", "").split(" ");
    const holder = [...columns.keys()].findLast((outer) => name.startsWith(`${outer}.`)) ?? "";
    const lists = type.split("List(").length - 1;
    const column = (columns.get(holder) ?? "") + name.slice(holder.length) + "[]".repeat(lists);
    const kind = label ?? type.slice("List(".length * lists, type.length - lists);
    columns.set(name, column);
    if (kind === "map") kinds.set(column.replace(/\[]$/, ""), kind);
    else if (/^(Text|Data|Bool|(U?Int|Float)\d+)$|^(?!group$)[a-z]/.test(kind)) kinds.set(column, kind);
  }
  return kinds;
}

module.exports = { Input, columnsOf };
