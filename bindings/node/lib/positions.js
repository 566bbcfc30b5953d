// Turns bounds and cursors into stored keys. Unlike a key to look up, they must not be rounded in any direction.
"use strict";

/** @typedef {import("./schema.js").Member | undefined} Member */

/** Lies beyond all stored integers. */
const BEYOND = 2n ** 64n;
/** An integer below this is read as a number that no other one is read as. */
const EXACT = 1e15;
/** One duration stands for at most about 4,000 integers. Each key costs a lookup. */
const MOST_KEYS = 10_000;

/** @param {unknown} key */
const valuesOf = (key) => (Array.isArray(key) ? key : [key]);

/**
 * Returns the first integer from which on a condition holds.
 * @param {(integer: bigint) => boolean} holds
 */
function firstInteger(holds) {
  let [low, high] = [-BEYOND, BEYOND];
  while (low < high) {
    const middle = (low + high) >> 1n;
    if (holds(middle)) high = middle;
    else low = middle + 1n;
  }
  return low;
}

/**
 * Returns the stored integers that are read as a number: the first that is not below it, and how many equal it.
 * The result is undefined if the stored form is right as it is, or if this is no number for a field of integers.
 * @param {Member} member
 * @param {unknown} value
 * @param {unknown} stored
 */
function integersOf(member, value, stored) {
  if (typeof value !== "number" || Number.isNaN(value) || !member?.type.match(/\bU?Int\d+\b/)) return undefined;
  const read = /** @type {(stored: unknown) => number | bigint} */ (member.form?.read ?? ((integer) => integer));
  if (Number.isInteger(Number(stored)) && Math.abs(Number(stored)) < EXACT && read(stored) === value) return undefined;
  const first = firstInteger((integer) => read(integer) >= value);
  return { first, count: Number(firstInteger((integer) => read(integer) > value) - first) };
}

/**
 * Corrects the stored form of a bound. Among integers, 19.5 is the same bound as 20, whatever values follow it.
 * @param {Member[]} members
 * @param {unknown} bound
 * @param {unknown} stored
 */
function exactBound(members, bound, stored) {
  const [values, exact] = [valuesOf(bound), [...valuesOf(stored)]];
  for (let at = 0; at < values.length; at++) {
    const integers = integersOf(members[at], values[at], exact[at]);
    if (integers === undefined) continue;
    if (integers.count === 0 || at === values.length - 1) return [...exact.slice(0, at), integers.first];
    if (integers.count === 1) exact[at] = integers.first;
  }
  return exact;
}

/**
 * Corrects the stored form of a cursor. A long duration has lost its last digits, and JSON its spelling, so the
 * record of the cursor has to tell them. The result is undefined if it cannot.
 * @param {Member[]} members
 * @param {unknown} cursor
 * @param {unknown} stored
 * @param {(key: unknown[]) => boolean} exists
 */
function exactCursor(members, cursor, stored, exists) {
  let [keys, hasJson] = [[valuesOf(stored)], false];
  for (const [at, value] of valuesOf(cursor).entries()) {
    const form = members[at]?.form?.name;
    hasJson ||= form === "json" && value !== null;
    const integers = form === "duration" ? integersOf(members[at], value, keys[0][at]) : undefined;
    if (!integers?.count) continue;
    const { first, count } = integers;
    if (keys.length * count > MOST_KEYS) return undefined;
    keys = keys.flatMap((key) => Array.from({ length: count }, (_, step) => key.with(at, first + BigInt(step))));
  }
  if (keys.length > 1 || hasJson) keys = keys.filter(exists);
  return keys.length === 1 ? keys[0] : undefined;
}

module.exports = { exactBound, exactCursor };
