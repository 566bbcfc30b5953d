// Checks options, and puts them as the addon needs them.
"use strict";

const { fileURLToPath } = process.getBuiltinModule("node:url");
const { nameOf } = require("./shape.js");

const DEFAULT_POSITION_WAIT_MS = 60_000;

/** @typedef {[expected: string, test: (value: any) => boolean]} Rule */

const isString = (/** @type {unknown} */ value) => typeof value === "string";
const isType = (/** @type {any} */ value) => isString(value?.name ?? value);
const isCount = (/** @type {any} */ value) => Number.isInteger(value) && value >= 0 && value < 2 ** 32;
/** @type {(test: Rule[1]) => Rule[1]} */
const each = (test) => (value) => Array.isArray(value) && value.every(test);
/** @type {Rule[1]} */
const isTracked = (one) => (one?.except ? isType(one.type) && each(isString)(one.except) : isType(one?.type ?? one));
/** @type {Rule} */
const STRING = ["a string", isString];
/** @type {Rule} */
const BOOLEAN = ["true or false", (value) => typeof value === "boolean"];
/** @type {Rule} */
const MILLISECONDS = ["a number of milliseconds", (value) => typeof value === "number" && value >= 0];
/** @type {Rule} */
const FUNCTION = ["a function", (value) => typeof value === "function"];
/** @type {Rule} */
const AMOUNT = ["a string or a whole number", (value) => isString(value) || Number.isSafeInteger(value)];

/** @type {Record<string, Rule>} */
const RULES = {
  name: STRING,
  leaveOnSignal: BOOLEAN,
  ring: STRING,
  metricsName: STRING,
  types: ["an array of names", each(isString)],
  part: [
    'an object such as { index: 3, count: 16, types: ["Item"] }',
    (part) => isCount(part?.index) && isCount(part.count) && each(isString)(part.types),
  ],
  indexes: [
    'an array of objects with a name, a type, an array of fields, and perhaps ignoreCase and a kind: ' +
      '"hash", "unique", "sorted" or "interval"',
    each(
      (index) =>
        isString(index?.name) &&
        isType(index.type) &&
        each(isString)(index.fields) &&
        [undefined, true, false].includes(index.ignoreCase) &&
        [undefined, "hash", "unique", "sorted", "interval"].includes(index.kind),
    ),
  ],
  trackReferences: [
    'an array of types, or of objects such as { type: "Package", except: ["Package.depends"] }',
    (given) => [given].flat().every(isTracked),
  ],
  packed: BOOLEAN,
  require: ["an array of shapes, each with the name of its type", each((shape) => isString(shape?.name))],
  accept: FUNCTION,
  derive: FUNCTION,
  version: ["a whole number from 1", (value) => Number.isSafeInteger(value) && value > 0],
  pollInterval: MILLISECONDS,
  pace: MILLISECONDS,
  bus: STRING,
  stateDirectory: STRING,
  stateOptions: ['an object such as { limit: "4GiB" }', (value) => typeof value === "object" && value !== null],
  trust: STRING,
  storageOptions: [
    "an object of strings",
    (value) => typeof value === "object" && Object.values(value ?? [0]).every(isString),
  ],
  wait: MILLISECONDS,
  signal: ["an AbortSignal", (value) => typeof value?.addEventListener === "function"],
};

/**
 * @param {object} options
 * @param {Record<string, Rule>} rules
 */
function check(options, rules) {
  checkNames(options, Object.keys(rules));
  for (const [name, value] of Object.entries(options)) {
    const [expected, test] = rules[name];
    if (value !== undefined && !test(value)) throw new TypeError(`${name} must be ${expected}`);
  }
}

/**
 * @param {object} options
 * @param {string[]} known
 */
function checkNames(options, known) {
  const stranger = Object.keys(options).find((name) => !known.includes(name));
  if (stranger === undefined) return;
  throw new TypeError(`there is no option ${stranger}; the options are ${known.join(", ")}`);
}

/**
 * JSON has no infinity.
 * @param {number} time
 */
function finite(time) {
  return Math.min(time, Number.MAX_SAFE_INTEGER);
}

/** @param {import("../index.js").ScanOptions | undefined} options */
function isReverse(options) {
  if (options !== undefined && typeof options !== "object") {
    throw new TypeError("the options must be an object such as { reverse: true }; pass several values as one array");
  }
  if (options) check(options, { reverse: BOOLEAN });
  return options?.reverse === true;
}

/** @param {import("../index.js").RefreshOptions} options */
function refreshRequest(options) {
  // A signal or an event has no keys that `check` would refuse.
  if (typeof options !== "object" || options === null || (options.constructor?.name ?? "Object") !== "Object") {
    throw new TypeError(
      "the options of refresh must be an object such as { timeout: 1000 } or { signal }; as a listener, use () => consumer.refresh()",
    );
  }
  check(options, { timeout: MILLISECONDS, signal: RULES.signal });
  return { do: "refresh", timeout: finite(options.timeout ?? Infinity) };
}

/** @param {number} version */
function pinRequest(version) {
  check({ version: version ?? null }, RULES);
  return { do: "pin", version };
}

/**
 * @param {string} position
 * @param {import("../index.js").WaitOptions} options
 */
function positionRequest(position, options) {
  if (!isString(position)) throw new TypeError("the position must be a string");
  check(options, { timeout: MILLISECONDS, signal: RULES.signal });
  return { do: "waitForPosition", position, timeout: finite(options.timeout ?? DEFAULT_POSITION_WAIT_MS) };
}

/**
 * Returns the options of the store that stand for those of the state directory.
 * @param {import("../index.js").StateOptions} options
 */
function asStorageOptions(options) {
  check(options, { budget: AMOUNT, limit: AMOUNT, directoryMode: AMOUNT, fileMode: AMOUNT, group: AMOUNT });
  const entries = Object.entries(options).map(([name, value]) => [
    `hollowcast.state.${name.replace("Mode", "_mode")}`,
    value?.toString(name.endsWith("Mode") ? 8 : 10),
  ]);
  return Object.fromEntries(entries.filter(([, text]) => text !== undefined));
}

/**
 * Returns the name of a tracked type, and the references that it leaves out.
 * @param {import("../index.js").TrackedType} tracked
 */
function trackingOf(tracked) {
  if (typeof tracked === "string" || !("type" in tracked)) return [nameOf(tracked), []];
  checkNames(tracked, ["type", "except"]);
  return [nameOf(tracked.type), tracked.except ?? []];
}

/** @param {string | undefined} url the variable `HOLLOWCAST_BUS`, which may be meant for other programs */
function supportedBus(url) {
  if (!url?.startsWith("kafka://")) return url;
  const warning = "HOLLOWCAST_BUS names Kafka, but Node.js supports only NATS; polling the store instead";
  process.emitWarning(`${warning} (pass bus: "" to silence this)`, "HollowcastWarning");
  return undefined;
}

/**
 * @param {string | URL} url
 * @param {import("../index.js").Options} options
 */
function settingsOf(url, options) {
  if (!isString(url) && !(url instanceof URL)) throw new TypeError("the URL of the dataset must be a string or a URL");
  check(options, RULES);
  options.indexes?.forEach((index) => checkNames(index, ["name", "type", "fields", "kind", "ignoreCase"]));
  checkNames(options.part ?? {}, ["index", "count", "types"]);
  const { name, types, version, pollInterval, indexes = [], storageOptions = {}, wait } = options;
  // A worker thread has variables of its own, which the addon cannot see.
  const variables = Object.fromEntries(Object.entries(process.env).filter(([name]) => name.startsWith("HOLLOWCAST_")));
  return {
    url: url instanceof URL && url.protocol === "file:" ? fileURLToPath(url) : String(url),
    name,
    types,
    part: options.part,
    metricsName: options.metricsName,
    version,
    variables,
    storageOptions: { ...storageOptions, ...asStorageOptions(options.stateOptions ?? {}) },
    ring: options.ring,
    bus: (options.bus ?? supportedBus(variables.HOLLOWCAST_BUS)) || undefined,
    stateDirectory: options.stateDirectory,
    trust: options.trust || variables.HOLLOWCAST_TRUST || undefined,
    packed: options.packed,
    pollInterval: pollInterval && finite(pollInterval),
    pace: finite(options.pace ?? 0),
    wait: wait && finite(wait),
    derives: options.derive !== undefined,
    tracked: [options.trackReferences ?? []].flat().map(trackingOf),
    indexes: indexes.map(({ name, type, fields, kind = "hash", ignoreCase = false }) => ({
      name,
      type: nameOf(type),
      fields,
      kind,
      ignoreCase,
    })),
  };
}

module.exports = { isReverse, pinRequest, positionRequest, refreshRequest, settingsOf };
