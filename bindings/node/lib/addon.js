// Loads the addon, whose source is in ../src.
"use strict";

const { existsSync } = process.getBuiltinModule("node:fs");
const { join, resolve } = process.getBuiltinModule("node:path");
const { errorOf } = require("./error.js");

/**
 * @typedef {object} StateDescription
 * @property {number} handle valid until `release`
 * @property {number} version
 * @property {Record<string, string>} tags
 * @property {string[]} unfilledFields
 * @property {number | null} derived the question in whose answer the value of `derive` was computed
 * @property {number} bytes
 * @property {{name: string, size: number, struct: number, key: string[], part: Part | null}[]} tables
 * @property {{name: string, type: string, fields: string[]}[]} indexes
 * @property {string} schema the JSON of the fields of each struct and group
 *
 * @typedef {[method: string, index: string, ...keys: unknown[]]} Term has the keys in their stored form
 * @typedef {{isShared: true}} Shared the key that `shareKey` has just returned
 * @typedef {{index: number, count: number}} Part
 * @typedef {import("./error.js").Failure} Failure
 * @typedef {{consumer: number} & (
 *   | {kind: "done", request: number, failure: Failure | null}
 *   | {kind: "moved"}
 *   | {kind: "shortage"}
 *   | {kind: "warning", message: string}
 *   | {kind: "refreshed", failure: Failure | null}
 *   | {kind: "test" | "derive", question: number, next: StateDescription, previous: StateDescription | null}
 * )} Event
 */

/**
 * Tables and indexes are named by their positions in the description of their state.
 * @typedef {object} Addon
 * @property {(consumer: number, request: number, json: string) => void} request ends with the event `done`
 * @property {(request: number) => void} cancel
 * @property {() => string} events takes the JSON of all waiting events
 * @property {(consumer: number, question?: number, objection?: string) => void} answer ends the wait after the event
 *   `test` or `derive`; without a question, any such wait
 * @property {(consumer: number, known?: number) => string | undefined} current the state, unless it is the known one
 * @property {(consumer: number) => string} status
 * @property {(consumer: number) => string} metrics
 * @property {(consumers: number[]) => string} metricsText
 * @property {(consumer: number, state: number, message: string) => void} reportProblem
 * @property {(isKept: boolean) => void} keepAlive
 * @property {(isExpected: boolean) => void} expectEnd an expected end of the process is no death
 * @property {(isDeath: boolean) => void} exit
 * @property {(state: number, table: number, positions: number[], isPath: boolean) => number} project compiles some
 *   fields of a record, or the path to one
 * @property {(projection: number) => void} releaseProjection
 * @property {(state: number, table: number, names: string) => void} nameFields the JSON of dotted names that the program reads
 * @property {(projection: number, key: Shared) => unknown} read sends a tape
 * @property {(projection: number, key: Shared) => any} readField sends a tape for a struct or a list
 * @property {(state: number, table: number, key: Shared) => boolean} has
 * @property {(state: number, table: number, key: unknown, count: number) => number} partOf
 * @property {(state: number, index: number, key: unknown, projection: number) => unknown} first sends a tape
 * @property {(value: unknown, isNetwork: boolean) => unknown} spellAddress leaves other values as they are
 * @property {(state: number) => void} release
 * @property {() => void} collected ends the wait after the event `shortage`
 * @property {(bytes: number) => void} adjustMemory
 * @property {(state: number, table: number) => number} scan returns a cursor
 * @property {(state: number, index: number, key: unknown, isReverse: boolean) => number} find returns a cursor
 * @property {Addon["find"]} startingWith
 * @property {(state: number, index: number, ends: [unknown, unknown], isReverse: boolean) => number} range
 * @property {(state: number, type: string, terms: Term[]) => number} search returns a cursor
 * @property {(state: number, type: string, terms: Term[]) => number} count
 * @property {(older: number, newer: number, type: string, isDeep: boolean) => number} changes returns a cursor
 * @property {(cursor: number, count: number, projection?: number, olderProjection?: number) => unknown} next sends a tape
 * @property {(cursor: number) => void} end
 */

/** @type {(event: Event) => void} */
let receive;

/** The cells of the last tape. */
const sharedCells = new Float64Array(1 << 14);

const LENGTH_BYTES = 4;
const LONGEST_SHARED_KEY = 254;
/** The length and the bytes of the last key. */
const sharedKey = new Uint8Array(LENGTH_BYTES + LONGEST_SHARED_KEY);

/**
 * Returns the key. If it is a short ASCII text, the next lookup takes it from `sharedKey`, which is faster.
 * @param {any} key
 * @returns {Shared}
 */
function shareKey(key) {
  sharedKey[0] = LONGEST_SHARED_KEY + 1;
  if (typeof key !== "string" || key.length > LONGEST_SHARED_KEY) return key;
  let bits = 0;
  for (let at = 0; at < key.length; at++) bits |= sharedKey[LENGTH_BYTES + at] = key.charCodeAt(at);
  if (bits < 0x80) sharedKey[0] = key.length;
  return /** @type {any} */ (key);
}

/** @returns {string} */
function findAddon() {
  if (process.env.HOLLOWCAST_ADDON) {
    const named = resolve(process.env.HOLLOWCAST_ADDON);
    if (existsSync(named)) return named;
    throw new Error(`the addon ${named} is missing; correct the variable HOLLOWCAST_ADDON, or unset it`);
  }
  // A bundle has another folder than this file, or none at all if it is an ES module.
  if (typeof __dirname === "string") {
    const file = resolve(__dirname, "..", "hollowcast.node");
    if (existsSync(file)) return file;
    if (existsSync(join(__dirname, "addon.js"))) {
      throw new Error(`the addon ${file} is missing; run \`node build.js\` in bindings/node of a clone of Hollowcast`);
    }
  }
  throw new Error(
    "hollowcast was bundled without its native addon; keep the package out of the bundle (esbuild: " +
      "--external:hollowcast; webpack: externals; Rollup: external; Next.js: serverExternalPackages), " +
      "or ship its file hollowcast.node and set HOLLOWCAST_ADDON to that path",
  );
}

/** @returns {Addon} */
function load() {
  /** @type {{exports: any}} */
  const loaded = { exports: {} };
  process.dlopen(loaded, findAddon());
  return loaded.exports.connect(
    () => JSON.parse(addon.events()).forEach(receive),
    (/** @type {string} */ code, /** @type {string} */ message) => errorOf({ code, message }),
    new Uint8Array(sharedCells.buffer),
    sharedKey,
    (/** @type {unknown[]} */ ...values) => values,
  );
}

const addon = load();

/** @param {(event: Event) => void} receiver gets all events, and must not throw */
function onEvent(receiver) {
  receive = receiver;
}

module.exports = { addon, onEvent, shareKey, sharedCells };
