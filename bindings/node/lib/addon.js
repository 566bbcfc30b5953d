// Loads the addon, whose source is in ../src.
"use strict";

const { existsSync } = require("./builtins.js").fs;
const { join, resolve } = require("./builtins.js").path;
const { errorOf } = require("./error.js");

/**
 * @typedef {object} StateDescription
 * @property {number} handle valid until `release`
 * @property {number} version
 * @property {Record<string, string>} tags
 * @property {string[]} unfilledFields
 * @property {number} bytes
 * @property {{name: string, size: number, struct: number, key: string[], part: Part | null}[]} tables
 * @property {{name: string, type: string, fields: string[], warning?: string | null, rangeWarnings?: (string | null)[]}[]} indexes
 * @property {string} schema the JSON of the fields of each struct and group
 *
 * @typedef {{index: number, count: number}} Part
 * @typedef {import("./error.js").Failure} Failure
 * @typedef {{consumer: number} & (
 *   | {kind: "done", request: number, failure: Failure | null}
 *   | {kind: "moved"}
 *   | {kind: "shortage"}
 *   | {kind: "warning", message: string}
 *   | {kind: "refreshed", failure: Failure | null}
 *   | {kind: "test", next: StateDescription, previous: StateDescription | null}
 * )} Event
 *
 * @typedef {((...values: any[]) => unknown)[]} Makers the maker of arrays, then that of each struct
 */

/**
 * Tables and indexes are named by their positions in the description of their state.
 * @typedef {object} Addon
 * @property {(consumer: number, request: number, json: string) => void} request ends with the event `done`
 * @property {(request: number) => void} cancel
 * @property {() => string} events takes the JSON of all waiting events
 * @property {(consumer: number, objection?: string) => void} answer ends the wait after the event `test`
 * @property {(consumer: number, known?: number) => string | undefined} current the state, unless it is the known one
 * @property {(consumer: number) => string} status
 * @property {(consumer: number) => string} metrics
 * @property {(consumers: number[]) => string} metricsText
 * @property {(consumer: number, state: number, message: string) => void} reportProblem
 * @property {(isKept: boolean) => void} keepAlive
 * @property {(isExpected: boolean) => void} expectEnd an expected end of the process is no death
 * @property {(isDeath: boolean) => void} exit
 * @property {(state: number, table: number, steps: number[]) => number} prepare a field, or without steps the record
 * @property {(state: number, table: number, names: string) => void} nameFields the JSON of dotted names that the program reads
 * @property {(state: number, prepared: number, key: unknown, makers: Makers) => any} read
 * @property {(state: number, table: number, key: unknown) => boolean} has
 * @property {(state: number, table: number, key: unknown, count: number) => number} partOf
 * @property {(state: number, index: number, key: unknown, makers: Makers) => any} first
 * @property {(value: unknown, isNetwork: boolean) => unknown} spellAddress leaves other values as they are
 * @property {(state: number) => void} release
 * @property {() => void} collected ends the wait after the event `shortage`
 * @property {(bytes: number) => void} adjustMemory
 * @property {(state: number, table: number) => number} scan returns a cursor
 * @property {(state: number, index: number, how: string, keys: unknown[]) => number} search returns a cursor
 * @property {(older: number, newer: number, type: string) => number} changes returns a cursor
 * @property {(cursor: number, count: number, makers: unknown[]) => any[]} next null follows the last record
 * @property {(cursor: number) => void} end
 */

/** @type {(event: Event) => void} */
let receive;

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
  /** @type {Function[]} */
  const functions = loaded.exports(
    () => JSON.parse(addon.events()).forEach(receive),
    (/** @type {string} */ code, /** @type {string} */ message) => {
      throw errorOf({ code, message });
    },
  );
  return /** @type {any} */ (Object.fromEntries(functions.map((native) => [native.name, native])));
}

const addon = load();

/** @param {(event: Event) => void} receiver gets all events, and must not throw */
function onEvent(receiver) {
  receive = receiver;
}

module.exports = { addon, onEvent };
