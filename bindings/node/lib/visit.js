"use strict";

/** @typedef {import("./schema.js").Member} Member */

/**
 * Maps the values at the end of a path. Lists on the way become arrays, and null becomes undefined.
 * @param {any} value
 * @param {Member[]} path
 * @param {(value: any) => unknown} map
 * @returns {any}
 */
function visit(value, path, map) {
  if (value === null || value === undefined) return undefined;
  if (Array.isArray(value)) return value.map((element) => visit(element, path, map));
  if (path.length === 0) return map(value);
  const [{ name, form }, ...rest] = path;
  const inner = value[name];
  const isMap = form?.name === "map" && inner && !Array.isArray(inner);
  return visit(isMap ? Object.entries(inner).map(([key, value]) => ({ key, value })) : inner, rest, map);
}

module.exports = { visit };
