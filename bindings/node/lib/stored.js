// Gives the durations of a record their stored units again. `stringify` knows all other values by their classes.
"use strict";

const { isMap } = process.getBuiltinModule("node:util").types;

/** @typedef {import("./schema.js").Schema} Schema */

/**
 * Returns a copy of a record or a nested struct. Properties that the schema lacks stay as they are.
 * @param {Schema} schema
 * @param {number} struct
 * @param {object} record
 * @returns {object}
 */
function withStoredUnits(schema, struct, record) {
  const members = new Map(schema.members(struct).map((member) => [member.name, member]));
  return mapValues(record, (value, name) => storedValue(schema, members.get(name), value));
}

/**
 * @param {Schema} schema
 * @param {import("./schema.js").Member | undefined} member
 * @param {any} value of the field, or an element of it
 * @returns {unknown}
 */
function storedValue(schema, member, value) {
  if (member === undefined || (member.inner === null && member.form?.name !== "duration")) return value;
  if (typeof value !== "object" || value === null) return member.inner === null ? member.form?.store(value) : value;
  if (Symbol.iterator in value && !isMap(value)) return Array.from(value, (each) => storedValue(schema, member, each));
  if (member.inner === null) return value;
  if (member.form?.name !== "map") return withStoredUnits(schema, member.inner, value);
  const entry = schema.members(member.inner).find(({ name }) => name === "value");
  return mapValues(value, (each) => storedValue(schema, entry, each));
}

/**
 * @param {object} object
 * @param {(value: unknown, name: string) => unknown} convert
 */
function mapValues(object, convert) {
  const entries = isMap(object) ? [...object] : Object.entries(object);
  return Object.fromEntries(entries.map(([name, value]) => [name, convert(value, String(name))]));
}

module.exports = { withStoredUnits };
