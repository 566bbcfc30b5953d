// Takes addresses and networks in any spelling. Records have them as they are stored.
"use strict";

const { addon } = require("./addon.js");
const { DAY, TIME } = require("./dates.js");

/** @typedef {import("./schema.js").Member | undefined} Member */
/** @typedef {Pick<import("./logical.js").Form, "store"> | undefined} Storing */

/**
 * Only a text has room for all 128 bits.
 * @param {unknown} value
 */
function withoutInteger(value) {
  return typeof value === "bigint" || Number.isSafeInteger(value) ? String(value) : value;
}

/**
 * Returns the form of a field in an index, which reads any spelling itself.
 * @param {Member} member
 * @returns {Storing}
 */
function searchedForm(member) {
  return member?.label === "date" ? DAY : boundForm(member);
}

/**
 * Returns the form of a field in the bound of a range, which may lie between two days.
 * @param {Member} member
 * @returns {Storing}
 */
function boundForm(member) {
  if (member?.label?.startsWith("time(")) return TIME;
  return member?.label === "ip" || member?.label === "network" ? { store: withoutInteger } : member?.form;
}

/**
 * Returns the form of a field in the key of a table.
 * @param {Member} member
 * @returns {Storing}
 */
function keyForm(member) {
  if (member?.label !== "ip" && member?.label !== "network") return searchedForm(member);
  const isNetwork = member.label === "network";
  return { store: (value) => addon.spellAddress(withoutInteger(value), isNetwork) };
}

module.exports = { boundForm, keyForm, searchedForm };
