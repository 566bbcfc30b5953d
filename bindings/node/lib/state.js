"use strict";

const { addon } = require("./addon.js");
const { iterate } = require("./cursor.js");
const { HollowcastError } = require("./error.js");
const { Index } = require("./search.js");
const { checkShape, fieldNames, nameOf } = require("./shape.js");
const { Table } = require("./table.js");

class State {
  #held;
  /** @type {Map<string, Table>} */
  #tables = new Map();
  /** @type {WeakMap<object, Table>} the shapes that were checked */
  #shapes = new WeakMap();
  /** @type {Map<string, Index>} */
  #indexes = new Map();

  /** @param {import("./held.js").Held} held */
  constructor(held) {
    const { version, tags, tables, unfilledFields } = held.description;
    this.#held = held;
    this.version = version;
    this.tags = Object.freeze(tags);
    this.unfilledFields = Object.freeze(unfilledFields);
    this.types = Object.freeze(tables.map((table) => table.name).sort());
  }

  /**
   * @param {string | import("./shape.js").Shape} type
   * @returns {Table}
   */
  table(type) {
    let table = typeof type === "string" ? this.#tables.get(type) : this.#shapes.get(type);
    if (table !== undefined) return table;
    if (typeof type === "string") {
      table = new Table(this.#held, this, this.#position("type", this.#held.description.tables, type));
      this.#tables.set(type, table);
    } else {
      table = this.table(nameOf(type));
      checkShape(table, type);
      Table.nameFields(table, fieldNames(type));
      this.#shapes.set(type, table);
    }
    return table;
  }

  /**
   * @param {string | import("../index.js").IndexDefinition<unknown>} declared
   * @param {string | import("./shape.js").Shape} [type]
   */
  index(declared, type = typeof declared === "string" ? undefined : declared?.type) {
    const name = nameOf(declared);
    if (type) this.table(type);
    let index = this.#indexes.get(name);
    if (index === undefined) {
      const { indexes } = this.#held.description;
      const position = this.#position("index", indexes, name);
      index = new Index(this.#held, position, this.table(indexes[position].type));
      this.#indexes.set(name, index);
    }
    if (type && index.type !== nameOf(type)) {
      throw new HollowcastError("INVALID", `the index ${name} is on ${index.type}, not on ${nameOf(type)}`);
    }
    return index;
  }

  /**
   * @param {State} previous
   * @param {string | import("./shape.js").Shape} type
   */
  changesSince(previous, type) {
    if (!(previous instanceof State)) throw new TypeError("changesSince needs another state, and then a type");
    const [name, states] = [nameOf(type), [previous, this]];
    if (!previous.types.includes(name)) this.table(type);
    const tables = states.map((state) => (state.types.includes(name) ? state.table(type) : undefined));
    const [oldKey, newKey] = tables.map((table) => table && Table.keyMaker(table));
    const [older, newer] = tables.map((table) => table && Table.projection(table));
    /** @type {import("./decoders.js").Decoder} */
    const decode = (tape) => {
      const before = tape.flag() ? older?.decode(tape) : undefined;
      const after = tape.flag() ? newer?.decode(tape) : undefined;
      const kind = before === undefined ? "added" : after === undefined ? "removed" : "changed";
      return { kind, key: after ? newKey?.(after) : oldKey?.(before), before, after };
    };
    const source = { states, handle: newer?.handle, olderHandle: older?.handle, decode };
    return iterate(addon.changes(previous.#held.handle, this.#held.handle, name), source);
  }

  /**
   * @param {string} what
   * @param {{name: string}[]} all
   * @param {string} name
   */
  #position(what, all, name) {
    const position = all.findIndex((known) => known.name === name);
    if (position >= 0) return position;
    const known = all.map((known) => known.name).join(", ") || "none";
    throw new HollowcastError("INVALID", `version ${this.version} has no ${what} ${name}; it has ${known}`);
  }
}

module.exports = { State };
