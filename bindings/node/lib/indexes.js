"use strict";

const { addon } = require("./addon.js");
const { boundForm, searchedForm } = require("./addresses.js");
const { iterate } = require("./cursor.js");
const { HollowcastError } = require("./error.js");
const { storerOf } = require("./logical.js");
const { isReverse } = require("./options.js");
const { Selections } = require("./selections.js");
const { Table } = require("./table.js");

/** Lies beyond all stored integers. */
const BEYOND = 2 ** 64;

class Index {
  #held;
  #position;
  #name;
  #members;
  #store;
  #storeBound;
  #records;
  /** @type {Selections<Index>} */
  #selections;

  /**
   * @param {import("./held.js").Held} held
   * @param {number} position
   * @param {Table} table decides which fields the records have
   */
  constructor(held, position, table) {
    const { name, type, fields } = held.description.indexes[position];
    const members = fields.map((field) => memberAt(held, type, field));
    this.type = type;
    this.#held = held;
    this.#position = position;
    this.#name = name;
    this.#members = members;
    this.#store = storerOf(members.map(searchedForm)) ?? ((key) => key);
    const storeBound = storerOf(members.map(boundForm)) ?? ((key) => key);
    this.#storeBound = (/** @type {unknown} */ bound) => exactBound(members, storeBound(bound));
    this.#records = Table.projection(table);
    this.#selections = new Selections((names) => new Index(held, position, table.select(names)));
  }

  /** @param {unknown[]} names */
  select(...names) {
    return this.#selections.get(names);
  }

  /**
   * @param {unknown} key
   * @param {import("../index.js").ScanOptions} [options]
   */
  get(key, options) {
    if (options !== undefined && isReverse(options)) {
      const [last] = this.find(key, options);
      return last;
    }
    return this.#records.record(addon.first(this.#held.handle, this.#position, this.#store(key), this.#records.handle));
  }

  /**
   * @param {unknown} key
   * @param {import("../index.js").ScanOptions} [options]
   */
  find(key, options) {
    return this.#walk(addon.find, this.#store(key), options);
  }

  /**
   * @param {unknown} key
   * @param {import("../index.js").ScanOptions} [options]
   */
  startingWith(key = [], options = undefined) {
    return this.#walk(addon.startingWith, this.#store(key), options);
  }

  /**
   * @param {unknown} from
   * @param {unknown} to
   * @param {import("../index.js").ScanOptions} [options]
   */
  range(from = [], to = [], options = undefined) {
    return this.#walk(addon.range, [this.#storeBound(from), this.#storeBound(to)], options);
  }

  /**
   * @template Key
   * @param {(state: number, index: number, key: Key, isReverse: boolean) => number} open
   * @param {Key} key
   * @param {import("../index.js").ScanOptions} [options]
   */
  #walk(open, key, options) {
    return iterate(open(this.#held.handle, this.#position, key, isReverse(options)), this.#records);
  }

  /**
   * Parsed JSON may have lost its stored spelling, and with it its place. So a record has to confirm such a cursor.
   * @param {unknown} cursor
   */
  #storeCursor(cursor) {
    const stored = this.#store(cursor);
    const hasJson = [stored].flat().some((value, at) => value !== null && this.#members[at]?.form?.name === "json");
    if (!hasJson || addon.count(this.#held.handle, this.type, [["equal", this.#name, stored]]) > 0) return stored;
    const problem = "the cursor may have lost the spelling of JSON, and matches no record";
    throw new HollowcastError("INVALID", `index ${this.#name}: ${problem}; order by another index`);
  }

  /**
   * Puts a condition as the addon needs it.
   * @param {Index} index
   * @param {string} method
   * @param {unknown[]} keys
   * @returns {import("./addon.js").Term}
   */
  static term(index, method, keys) {
    const store = method === "range" ? index.#storeBound : index.#store;
    /** @type {import("./addon.js").Term} */
    const term = [method, index.#name];
    for (const given of keys) {
      // A search runs later, when the program may have changed its array.
      const key = Array.isArray(given) ? [...given] : given;
      term.push(method === "after" ? index.#storeCursor(key) : store(key));
    }
    return term;
  }
}

/**
 * Gives a bound integers where its fields have them. There, 19.5 is the same bound as 20, whatever values follow it.
 * @param {(import("./schema.js").Member | undefined)[]} members
 * @param {unknown} stored
 */
function exactBound(members, stored) {
  const exact = [stored].flat();
  for (const [at, value] of exact.entries()) {
    if (typeof value !== "number" || Number.isNaN(value) || !members[at]?.type.match(/\bU?Int\d+\b/)) continue;
    exact[at] = BigInt(Math.ceil(Math.max(-BEYOND, Math.min(value, BEYOND))));
    if (!Number.isInteger(value)) return exact.slice(0, at + 1);
  }
  return exact;
}

/**
 * Returns the field at the end of a dotted name, which can follow references.
 * @param {import("./held.js").Held} held
 * @param {string} type
 * @param {string} name
 * @returns {import("./schema.js").Member | undefined}
 */
function memberAt(held, type, name) {
  const struct = held.description.tables.find((table) => table.name === type)?.struct;
  if (struct === undefined) return undefined;
  let member = held.schema.path(struct, name)?.at(-1);
  for (let dot = name.indexOf("."); member === undefined && dot >= 0; dot = name.indexOf(".", dot + 1)) {
    const target = held.schema.path(struct, name.slice(0, dot))?.at(-1)?.references;
    if (target) member = memberAt(held, target, name.slice(dot + 1));
  }
  return member;
}

exports.Index = Index;
