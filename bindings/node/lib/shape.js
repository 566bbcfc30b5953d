// Compares a table with what a program expects of it.
"use strict";

const { HollowcastError } = require("./error.js");
const { formOf } = require("./logical.js");
const { Table } = require("./table.js");

/** @typedef {import("../index.js").Shape<unknown, unknown>} Shape */

const PROPERTIES = ["name", "key", "fields", "optional", "references", "complete", "check"];

/**
 * Throws an error that names the first difference.
 * @param {Table} table
 * @param {Shape} shape
 * @param {Table} [previous] the table in an earlier version
 */
function checkShape(table, shape, previous) {
  const stranger = Object.keys(shape).find((name) => !PROPERTIES.includes(name));
  if (stranger) throw new TypeError(`a shape has no property ${stranger}; its properties are ${PROPERTIES.join(", ")}`);
  const { key, fields = {}, optional = {}, references = {}, complete, check } = shape;
  const listed = { ...optional, ...fields };
  for (const [name, expected] of Object.entries(listed)) {
    Table.refuseOtherSpelling(table, name);
    const found = table.describe(name);
    if (found === undefined) {
      const isNeeded =
        Object.hasOwn(fields, name) || (complete && (previous?.describe(name) || hasRival(table, listed, name)));
      if (isNeeded) throw new HollowcastError("INVALID", `${table.name} has no field ${name}`);
    } else if (!(complete ? fits(found, expected) : isSpelled(found, expected))) {
      const shown = found.label === undefined ? found.type : `${found.type} ${found.label}`;
      throw new HollowcastError("INVALID", `${table.name}.${name} is ${shown}, but the program expects ${expected}`);
    } else if (complete && found.isOptional && Object.hasOwn(fields, name)) {
      throw new HollowcastError("INVALID", `${table.name}.${name} is optional, but the program expects a value`);
    }
  }
  for (const [name, target] of Object.entries(references)) {
    const found = table.describe(name);
    if (found === undefined && !Object.hasOwn(optional, name)) {
      throw new HollowcastError("INVALID", `${table.name} has no field ${name}`);
    } else if (found !== undefined && found.references !== target) {
      const stored = `${table.name}.${name} is a reference to ${found.references ?? "nothing"}`;
      throw new HollowcastError("INVALID", `${stored}, but the program expects one to ${target}`);
    }
  }
  if (key !== undefined && JSON.stringify(key) !== JSON.stringify(table.key)) {
    const [found, expected] = [table.key.join(", "), key.join(", ")];
    throw new HollowcastError(
      "INVALID",
      `the key of ${table.name} is (${found}), but the program expects (${expected})`,
    );
  }
  check?.(/** @type {any} */ (table));
}

/**
 * Throws if the version has no values for a needed field. A complete shape also lists fields that the program never
 * reads, so it needs none.
 * @param {Table} table
 * @param {Shape} shape
 */
function checkPopulated(table, { fields = {}, complete }) {
  const lost = complete ? undefined : Object.keys(fields).find((name) => Table.lacksValues(table, name));
  if (lost === undefined) return;
  const remedy = "restore the field in the producer, or move it from fields to optional";
  throw new HollowcastError("INVALID", `it does not populate ${table.name}.${lost}; ${remedy}`);
}

/**
 * Tells whether a text names the stored type, the logical type with or without its arguments, or both.
 * @param {import("../index.js").FieldDescription} found
 * @param {string} text
 */
function isSpelled({ type, label }, text) {
  const labels = label === undefined ? [] : [label, label.split("(")[0], label.replace(",0)", ")")];
  const spellings = [type, ...labels.flatMap((form) => [form, type + form, type.replace(/[^()]+(?=\)|$)/, form)])];
  return spellings.some((spelling) => spelling.toLowerCase() === text.replace(/[? ]/g, "").toLowerCase());
}

/**
 * Tells whether the values of a field have the form that a complete shape promises.
 * @param {import("../index.js").FieldDescription} found
 * @param {string} expected
 */
function fits(found, expected) {
  const [type, label] = expected.replaceAll("?", "").split(" ");
  if (type.toLowerCase() !== found.type.toLowerCase()) return isSpelled(found, expected);
  const bits = (/** @type {string | undefined} */ label) => Number(/^u?int\((\d+)\)$/.exec(label ?? "")?.[1] ?? 64);
  const hasForm = formOf(found.type, label)?.name === formOf(found.type, found.label)?.name;
  return hasForm && bits(found.label) <= bits(label);
}

/**
 * Tells whether there is an unlisted field where a missing one should be. The version is then no earlier one.
 * @param {Table} table
 * @param {Record<string, string>} listed
 * @param {string} missing
 */
function hasRival(table, listed, missing) {
  const holders = Object.keys(listed).filter((name) => missing.startsWith(`${name}.`));
  const holder = holders.sort().findLast((name) => !table.describe(name) || Table.namesIn(table, name));
  return Table.namesIn(table, holder)?.some((name) => !Object.hasOwn(listed, name));
}

/**
 * Returns the dotted names of the fields that a shape lists.
 * @param {Shape} shape
 */
function fieldNames({ fields, optional }) {
  return Object.keys({ ...optional, ...fields });
}

/**
 * Returns the fields without which a consumer that requires the shape refuses a version, as the addon takes them.
 * @param {Shape} shape
 */
function needsOf({ name, fields = {}, complete }) {
  return Object.keys(fields).map((field) => [name, field, complete ? "present" : "needed"]);
}

/**
 * Returns the name of a type or an index, which is given by itself or by its declaration.
 * @param {string | {name: string}} named
 */
function nameOf(named) {
  const name = typeof named === "string" ? named : named?.name;
  if (typeof name !== "string") throw new TypeError("expected a name, or an object that has one");
  return name;
}

module.exports = { checkPopulated, checkShape, fieldNames, nameOf, needsOf };
