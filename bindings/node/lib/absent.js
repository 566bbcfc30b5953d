// Lets the optional fields that a version lacks read as null.
"use strict";

const { visit } = require("./visit.js");

/**
 * Returns the function that sets the absent fields of a record to null, or undefined if there are none.
 * @param {import("./schema.js").Schema} schema
 * @param {number} struct
 * @param {string[]} absent dotted names
 * @returns {((record: any) => any) | undefined}
 */
function completerOf(schema, struct, absent) {
  if (absent.length === 0) return undefined;
  const places = absent.map((name) => placeOf(schema, struct, name));
  const empty = { value: null, enumerable: true, writable: true, configurable: true };
  return (record) => {
    for (const { path, name } of places) {
      visit(record, path, (holder) => Object.defineProperty(Object(holder), name, empty));
    }
    return record;
  };
}

/**
 * Returns the stored fields with which a dotted name begins, and the first name that is absent.
 * @param {import("./schema.js").Schema} schema
 * @param {number} struct
 * @param {string} name
 */
function placeOf(schema, struct, name) {
  const steps = name.split(".");
  for (let count = steps.length - 1; count > 0; count--) {
    const path = schema.path(struct, steps.slice(0, count).join("."));
    if (path !== undefined) return { path, name: steps[count] };
  }
  return { path: [], name: steps[0] };
}

module.exports = { completerOf };
