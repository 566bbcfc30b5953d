"use strict";

const { addon } = require("./addon.js");
const { searchedForm } = require("./addresses.js");
const { iterate } = require("./cursor.js");
const { storerOf } = require("./logical.js");
const { isReverse } = require("./options.js");
const { Selections } = require("./selections.js");
const { Table } = require("./table.js");

/** @type {Set<string>} Each version has new indexes, with the same warnings. */
const warned = new Set();

/**
 * The library logs the same warning, but a short program ends before that one arrives.
 * @param {string | null | undefined} warning
 */
function warnOnce(warning) {
  if (!warning || warned.has(warning)) return;
  warned.add(warning);
  process.emitWarning(warning, "HollowcastWarning");
}

/** @param {string} warning one of the library, which a search may have emitted already */
function forwardWarning(warning) {
  if (!warned.has(warning)) process.emitWarning(warning, "HollowcastWarning");
}

class Index {
  #held;
  #position;
  #store;
  #records;
  /** @type {Selections<Index>} */
  #selections;

  /**
   * @param {import("./held.js").Held} held
   * @param {number} position
   * @param {Table} table decides which fields the records have
   */
  constructor(held, position, table) {
    const { indexes, tables } = held.description;
    const { type, fields, warning } = indexes[position];
    warnOnce(warning);
    const [{ struct }] = tables.filter((table) => table.name === type);
    this.type = type;
    this.#held = held;
    this.#position = position;
    const forms = fields.map((name) => searchedForm(held.schema.path(struct, name)?.at(-1)));
    this.#store = storerOf(forms) ?? ((key) => key);
    this.#records = Table.projection(table);
    this.#selections = new Selections((names) => new Index(held, position, table.select(names)));
  }

  /** @param {unknown[]} names */
  select(...names) {
    return this.#selections.get(names);
  }

  /** @param {unknown} key */
  get(key) {
    return this.#records.record(addon.first(this.#held.handle, this.#position, this.#store(key), this.#records.handle));
  }

  /** @param {unknown} key */
  find(key) {
    return this.#search("find", false, key);
  }

  /**
   * @param {unknown} key
   * @param {import("../index.js").ScanOptions} [options]
   */
  startingWith(key = [], options = undefined) {
    return this.#search("startingWith", isReverse(options), key);
  }

  /**
   * @param {unknown} from
   * @param {unknown} to
   * @param {import("../index.js").ScanOptions} [options]
   */
  range(from = [], to = [], options = undefined) {
    const values = Math.max(Array.isArray(from) ? from.length : 1, Array.isArray(to) ? to.length : 1);
    warnOnce(this.#held.description.indexes[this.#position].rangeWarnings?.[values - 1]);
    return this.#search("range", isReverse(options), from, to);
  }

  /**
   * @param {string} how
   * @param {boolean} reverse
   * @param {unknown[]} keys
   */
  #search(how, reverse, ...keys) {
    const search = reverse ? `${how} reverse` : how;
    return iterate(addon.search(this.#held.handle, this.#position, search, keys.map(this.#store)), this.#records);
  }
}

module.exports = { Index, forwardWarning };
