// Collects the terms of a search, which the addon gets in one call.
"use strict";

const { addon } = require("./addon.js");
const { isUint8Array } = process.getBuiltinModule("node:util").types;
const { iterate, take } = require("./cursor.js");
const { HollowcastError } = require("./error.js");
const { Index } = require("./indexes.js");
const { isReverse } = require("./options.js");
const { nameOf } = require("./shape.js");
const { Table } = require("./table.js");

/** @typedef {import("./addon.js").Term} Term */
/** @typedef {string | import("../index.js").IndexDefinition<unknown>} Declared */

class Search {
  #state;
  #table;
  #terms;

  /**
   * @param {import("./state.js").State} state
   * @param {Table} table decides which fields the records have
   * @param {Term[]} terms
   */
  constructor(state, table, terms) {
    this.#state = state;
    this.#table = table;
    this.#terms = terms;
  }

  /**
   * @param {Declared} index
   * @param {unknown} key
   */
  equal(index, key) {
    return this.#with("equal", index, [key]);
  }

  /**
   * @param {Declared} index
   * @param {Iterable<unknown>} keys
   */
  anyOf(index, keys) {
    if (typeof keys === "string" || isUint8Array(keys) || !keys?.[Symbol.iterator]) {
      throw new TypeError("anyOf needs a list of keys; for one key, call equal");
    }
    return this.#with("anyOf", index, [...keys]);
  }

  /**
   * @param {Declared} index
   * @param {unknown} key
   */
  startingWith(index, key) {
    return this.#with("startingWith", index, [key]);
  }

  /**
   * @param {Declared} index
   * @param {unknown} from
   * @param {unknown} to
   */
  range(index, from = [], to = []) {
    return this.#with("range", index, [from, to]);
  }

  /**
   * @param {Declared} index
   * @param {string} text
   */
  words(index, text) {
    if (typeof text !== "string") throw new TypeError("words needs the name of an index, and then a string");
    return this.#with("words", index, [text]);
  }

  /**
   * @param {Declared} index
   * @param {import("../index.js").ScanOptions} [options]
   */
  orderBy(index, options) {
    const ordered = this.#with("orderBy", index, []);
    return isReverse(options) ? ordered.#with("reversed", index, []) : ordered;
  }

  /** @param {unknown} key */
  after(key) {
    const order = this.#terms.findLast(([method]) => method === "orderBy");
    if (order === undefined) throw new HollowcastError("INVALID", "the search has no order; call orderBy before after");
    return this.#with("after", order[1], [key]);
  }

  /** @param {unknown[]} names */
  select(...names) {
    return new Search(this.#state, this.#table.select(...names), this.#terms);
  }

  count() {
    return addon.count(Table.projection(this.#table).held.handle, this.#table.name, this.#terms);
  }

  /** @param {number} limit */
  take(limit) {
    if (!(Number.isInteger(limit) || limit === Infinity) || limit < 0) {
      throw new TypeError("take needs a number of records, such as 20");
    }
    return take(this.#cursor(), Table.projection(this.#table), limit);
  }

  [Symbol.iterator]() {
    return iterate(this.#cursor(), Table.projection(this.#table));
  }

  #cursor() {
    return addon.search(Table.projection(this.#table).held.handle, this.#table.name, this.#terms);
  }

  /**
   * @param {string} method
   * @param {Declared} index
   * @param {unknown[]} keys
   */
  #with(method, index, keys) {
    const term = Index.term(this.#state.index(nameOf(index), this.#table.name), method, keys);
    return new Search(this.#state, this.#table, [...this.#terms, term]);
  }
}

module.exports = { Search };
