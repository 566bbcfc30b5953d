// Converts values with logical types between their stored form and that of JavaScript.
"use strict";

const { isUint8Array } = process.getBuiltinModule("node:util").types;
const { DATE } = require("./dates.js");
const { durationForm } = require("./durations.js");
const { parse, stringify } = require("./json.js");

/**
 * @typedef {object} Form
 * @property {string} name the same for all labels that have this form
 * @property {(stored: any) => unknown} read
 * @property {(value: any) => unknown} store leaves values of other forms as they are
 */

/** @type {Form} */
const BYTES = {
  name: "bytes",
  read: (text) => Buffer.from(text, "base64"),
  store: (value) => (isUint8Array(value) ? value.toBase64() : value),
};

/** @type {Form} */
const JSON_VALUE = {
  name: "json",
  read(text) {
    try {
      return parse(text);
    } catch {
      // A writer that does not know the label may have stored any text.
      return text;
    }
  },
  store: (value) => (value === null ? value : stringify(value)),
};

/** @type {Form} */
const MAP = {
  name: "map",
  read: (/** @type {{key: string | null, value: unknown}[]} */ entries) =>
    Object.fromEntries(entries.map(({ key, value }) => [key ?? "", value])),
  store: (value) => value,
};

/**
 * Returns the form of a field, or undefined if its values stay as they are stored.
 * @param {string} type such as `List(Text)`
 * @param {string | null | undefined} label
 * @param {string} [field] its name, for errors
 * @returns {Form | undefined}
 */
function formOf(type, label, field = "a duration") {
  if (!label || ["bytes(utf8)", "json(text)", "map(entries)"].includes(label)) return undefined;
  switch (label.split("(")[0]) {
    case "timestamp":
    case "date":
      return DATE;
    case "duration":
      return durationForm(label, field);
    case "bytes":
      return /\bData\b/.test(type) ? undefined : BYTES;
    case "json":
      return JSON_VALUE;
    case "map":
      return MAP;
    default:
      return undefined;
  }
}

/**
 * Returns the function that gives the value of a field its form, or undefined if it needs none.
 * @param {string} type
 * @param {Form | undefined} form
 * @returns {((stored: any) => unknown) | undefined}
 */
function readerOf(type, form) {
  if (form === undefined) return undefined;
  const element = /^List\((.*)\)$/.exec(type)?.[1];
  const isLeaf = element === undefined || (form === MAP && !element.startsWith("List("));
  const inner = isLeaf ? undefined : readerOf(element, form);
  const read = inner === undefined ? form.read : (/** @type {unknown[]} */ list) => list.map(inner);
  return (stored) => (stored === null || stored === undefined ? stored : read(stored));
}

/**
 * Returns the function that gives a key its stored form, or undefined if it needs none.
 * @param {(Pick<Form, "store"> | undefined)[]} forms of the fields of the key
 * @returns {((key: unknown) => unknown) | undefined}
 */
function storerOf(forms) {
  if (forms.every((form) => form === undefined)) return undefined;
  const store = (/** @type {unknown} */ value, /** @type {number} */ at) =>
    forms[at] ? forms[at].store(value) : value;
  return (key) => (Array.isArray(key) ? key.map(store) : store(key, 0));
}

module.exports = { formOf, readerOf, storerOf };
