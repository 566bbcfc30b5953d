"use strict";

const { addon } = require("./addon.js");
const { boundForm, searchedForm } = require("./addresses.js");
const { isUint8Array } = require("./builtins.js").types;
const { iterate } = require("./cursor.js");
const { storerOf } = require("./logical.js");
const { isReverse } = require("./options.js");
const { Selections } = require("./selections.js");
const { Table } = require("./table.js");

class Index {
  #held;
  #position;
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
    const { indexes, tables } = held.description;
    const { type, fields } = indexes[position];
    const [{ struct }] = tables.filter((table) => table.name === type);
    this.type = type;
    this.#held = held;
    this.#position = position;
    this.#members = fields.map((name) => held.schema.path(struct, name)?.at(-1));
    this.#store = storerOf(this.#members.map(searchedForm)) ?? ((key) => key);
    this.#storeBound = storerOf(this.#members.map(boundForm)) ?? ((key) => key);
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
    const stored = this.#store(key);
    if (!isReverse(options)) return this.#search("find", false, stored);
    // The addon turns only prefixes and ranges round, and checks that the index has an order.
    const values = Array.isArray(stored) ? stored : [stored];
    const [last, member] = [values.at(-1), this.#members[values.length - 1]];
    if (typeof last === "string" && member?.type === "Text" && !member.label) {
      return this.#search("range", true, values, values.with(-1, `${last}\0`));
    }
    const prefixed = this.#search("startingWith", true, values);
    if (typeof last !== "string" && !isUint8Array(last)) return prefixed;
    prefixed.return?.();
    return [...this.#search("find", false, values)].reverse().values();
  }

  /**
   * @param {unknown} key
   * @param {import("../index.js").ScanOptions} [options]
   */
  startingWith(key = [], options = undefined) {
    return this.#search("startingWith", isReverse(options), this.#store(key));
  }

  /**
   * @param {unknown} from
   * @param {unknown} to
   * @param {import("../index.js").ScanOptions} [options]
   */
  range(from = [], to = [], options = undefined) {
    return this.#search("range", isReverse(options), this.#storeBound(from), this.#storeBound(to));
  }

  /**
   * @param {string} how
   * @param {boolean} reverse
   * @param {unknown[]} keys in their stored form
   */
  #search(how, reverse, ...keys) {
    const search = reverse ? `${how} reverse` : how;
    return iterate(addon.search(this.#held.handle, this.#position, search, keys), this.#records);
  }
}

module.exports = { Index };
