"use strict";

const { addon } = require("./addon.js");
const { iterate } = require("./cursor.js");
const { HollowcastError } = require("./error.js");
const { Index } = require("./indexes.js");
const { Search } = require("./search.js");
const { checkShape, fieldNames, nameOf } = require("./shape.js");
const { Table } = require("./table.js");

class State {
  #held;
  /** @type {Map<string, Table>} */
  #tables = new Map();
  /** @type {WeakMap<object, Table>} the shapes that were checked */
  #shapes = new WeakMap();
  /** @type {WeakMap<Table, Map<string, Index>>} by the table that decides which fields their records have */
  #indexesOfShapes = new WeakMap();
  /** @type {Map<string, Index>} */
  #indexes = new Map();
  #required;

  /**
   * @param {import("./held.js").Held} held
   * @param {readonly import("./shape.js").Shape[]} required the shapes of the consumer
   * @param {unknown} derived
   */
  constructor(held, required, derived) {
    const { version, tags, tables, unfilledFields } = held.description;
    this.#held = held;
    this.#required = required;
    this.version = version;
    this.tags = Object.freeze(tags);
    this.unfilledFields = Object.freeze(unfilledFields);
    this.derived = derived;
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
      table = this.#newTable(type, this.#required);
      this.#tables.set(type, table);
    } else {
      table = this.table(nameOf(type));
      checkShape(table, type);
      const lacksField = Object.keys(type.optional ?? {}).some((name) => !table?.describe(name));
      if (lacksField && !this.#required.includes(type)) table = this.#newTable(type.name, [...this.#required, type]);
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
    const table = type ? this.table(type) : undefined;
    const isOwnTable = table !== undefined && table !== this.#tables.get(table.name);
    const known = isOwnTable ? this.#indexesOfShapes.getOrInsertComputed(table, () => new Map()) : this.#indexes;
    let index = known.get(name);
    if (index === undefined) {
      const { indexes } = this.#held.description;
      const position = this.#position("index", indexes, name);
      const own = indexes[position].type;
      index = new Index(this.#held, position, table?.name === own ? table : this.table(own));
      known.set(name, index);
    }
    if (type && index.type !== nameOf(type)) {
      throw new HollowcastError("INVALID", `the index ${name} is on ${index.type}, not on ${nameOf(type)}`);
    }
    return index;
  }

  /** @param {string | import("./shape.js").Shape} type */
  search(type) {
    return new Search(this, this.table(type), []);
  }

  /**
   * @param {State} previous
   * @param {string | import("./shape.js").Shape} type
   */
  changesSince(previous, type) {
    return this.#changes(previous, type, false);
  }

  /**
   * @param {State} previous
   * @param {string | import("./shape.js").Shape} type
   */
  deepChangesSince(previous, type) {
    return this.#changes(previous, type, true);
  }

  /**
   * @param {State} previous
   * @param {string | import("./shape.js").Shape} type
   * @param {boolean} isDeep
   */
  #changes(previous, type, isDeep) {
    if (!(previous instanceof State)) {
      throw new TypeError(`${isDeep ? "deepChangesSince" : "changesSince"} needs another state, and then a type`);
    }
    const [name, states] = [nameOf(type), [previous, this]];
    if (!previous.types.includes(name)) this.table(type);
    const tables = states.map((state) => (state.types.includes(name) ? state.table(type) : undefined));
    const [oldKey, newKey] = tables.map((table) => table && Table.keyMaker(table));
    const [older, newer] = tables.map((table) => table && Table.projection(table));
    /** @type {import("./decoders.js").Decoder} */
    const decode = (tape) => {
      let before = tape.flag() ? older?.decode(tape) : undefined;
      const after = tape.flag() ? newer?.decode(tape) : undefined;
      if (tape.flag()) before ??= after;
      const kind = before === undefined ? "added" : after === undefined ? "removed" : "changed";
      return { kind, key: after ? newKey?.(after) : oldKey?.(before), before, after };
    };
    const source = { states, handle: newer?.handle, olderHandle: older?.handle, decode };
    return iterate(addon.changes(previous.#held.handle, this.#held.handle, name, isDeep), source);
  }

  /**
   * @param {string} type
   * @param {readonly import("./shape.js").Shape[]} shapes tell which fields are optional
   */
  #newTable(type, shapes) {
    const { description, schema } = this.#held;
    const position = this.#position("type", description.tables, type);
    const own = shapes.filter((shape) => shape.name === type);
    const absentIn = (/** @type {typeof shapes} */ some) =>
      some
        .flatMap((shape) => Object.keys(shape.optional ?? {}))
        .filter((name) => schema.path(description.tables[position].struct, name) === undefined);
    // Generated types declare such a property as one that may be missing, and a member of a union is never null.
    const absent = { names: absentIn(own), inRecords: absentIn(own.filter((shape) => !shape.complete)) };
    return new Table(this.#held, this, position, absent);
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

exports.State = State;
