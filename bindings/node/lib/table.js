"use strict";

const { completerOf } = require("./absent.js");
const { addon, shareKey } = require("./addon.js");
const { keyForm } = require("./addresses.js");
const { iterate } = require("./cursor.js");
const { HollowcastError } = require("./error.js");
const { storerOf } = require("./logical.js");
const { FieldProjection, RecordProjection } = require("./projection.js");
const { Selections } = require("./selections.js");
const { visit } = require("./visit.js");

/** @typedef {import("./schema.js").Member} Member */

/** Bounds the time that the refusal of a version takes. */
const MOST_PROBED_RECORDS = 10_000;

class Field {
  #reader;

  /** @param {{get(key: unknown): any}} reader */
  constructor(reader) {
    this.#reader = reader;
  }

  /** @param {unknown} key */
  get(key) {
    return this.#reader.get(key);
  }

  /**
   * Lets a field read what another one reads.
   * @param {Field} field
   * @param {Field} other
   */
  static redirect(field, other) {
    field.#reader = other.#reader;
  }
}

class Table {
  #held;
  #state;
  #position;
  #struct;
  #records;
  #absent;
  /** @type {Selections<Table>} */
  #selections;
  /** @type {Map<string, Field>} */
  #fields = new Map();
  /** @type {Set<string>} the fields that the addon has been told of */
  #named = new Set();

  /**
   * @param {import("./held.js").Held} held
   * @param {import("./state.js").State} state
   * @param {number} position
   * @param {{names: string[], inRecords: string[]}} absent the optional fields that the version lacks, and those of
   *   them that whole records have as null
   * @param {{members: Member[], absent: string[], from: Table}} [selected] the fields, if the records do not have all
   */
  constructor(held, state, position, absent, selected) {
    const { name, size, struct, key, part } = held.description.tables[position];
    this.#held = held;
    this.#state = state;
    this.#position = position;
    this.#struct = struct;
    this.name = name;
    this.size = size;
    this.key = Object.freeze(key);
    this.part = part ? Object.freeze(part) : undefined;
    const store = storerOf(key.map((field) => keyForm(this.#path(field).at(-1))));
    const members = selected?.members ?? held.schema.members(struct);
    const complete = completerOf(held.schema, struct, selected?.absent ?? absent.inRecords);
    this.#absent = absent;
    this.#records = new RecordProjection(held, position, members, store, complete);
    this.#selections = selected ? selected.from.#selections : new Selections((names) => this.#withFields(names));
  }

  /** @param {unknown[]} names */
  select(...names) {
    return this.#selections.get(names);
  }

  /** @param {unknown} key */
  get(key) {
    return this.#records.get(key);
  }

  /** @param {unknown} key */
  has(key) {
    const { store } = this.#records;
    return addon.has(this.#held.handle, this.#position, shareKey(store === undefined ? key : store(key)));
  }

  /**
   * @param {unknown} key
   * @param {number} [count]
   */
  partOf(key, count = this.part?.count) {
    if (count === undefined || count !== count >>> 0) {
      throw new TypeError("partOf needs the number of partitions, such as 16");
    }
    const { store } = this.#records;
    return addon.partOf(this.#held.handle, this.#position, store === undefined ? key : store(key), count);
  }

  /** @param {Iterable<unknown>} keys */
  getMany(keys) {
    if (typeof keys === "string") throw new TypeError("getMany needs a list of keys, not a string");
    return [...keys].map((key) => this.#records.get(key));
  }

  /** @param {string} name */
  field(name) {
    let field = this.#fields.get(name);
    if (field === undefined && this.#absent.names.includes(name)) {
      field = new Field({ get: (key) => (this.has(key) ? null : undefined) });
      this.#fields.set(name, field);
    } else if (field === undefined) {
      const path = this.#path(name);
      const list = path.slice(0, -1).find((member) => member.type.startsWith("List("));
      if (list)
        throw new HollowcastError("INVALID", `${this.name}.${name} is inside a list; read the field ${list.name}`);
      field = new Field(new FieldProjection(this.#held, this.#position, path, this.#records.store));
      this.#fields.set(name, field);
      Table.nameFields(this, [nameInRecords(path)]);
    }
    return field;
  }

  /** @param {string} name */
  describe(name) {
    const member = this.#held.schema.path(this.#struct, name)?.at(-1);
    if (member === undefined) return undefined;
    const { type, label, references, isInUnion, isOptional } = member;
    return {
      type,
      label: label ?? undefined,
      isOptional: isInUnion || isOptional,
      references: references ?? undefined,
    };
  }

  /**
   * @param {object} record
   * @param {string} name
   */
  follow(record, name) {
    if (this.#absent.names.includes(name)) return undefined;
    const path = this.#path(name);
    const { references, inner } = path[path.length - 1];
    if (references === null) {
      throw new HollowcastError("INVALID", `the schema does not declare ${this.name}.${name} as a reference`);
    }
    if (!this.#records.members.includes(path[0]) && record && !Object.hasOwn(record, path[0].name)) {
      throw new HollowcastError("INVALID", `${this.name}.${name} is not selected; add ${path[0].name} to select`);
    }
    const target = this.#state.table(references);
    if (inner === null) return visit(record, path, (key) => target.get(key));
    // The struct has the fields of the key under their names in the schema.
    const declared = target.key.map((field) =>
      target
        .#path(field)
        .map((member) => member.declared)
        .join("."),
    );
    const parts = declared.map((field) => this.#held.schema.path(inner, field) ?? []);
    return visit(record, path, (holder) => {
      const key = parts.map((part) => visit(holder, part, (value) => value));
      return key.includes(undefined) ? undefined : target.get(key);
    });
  }

  [Symbol.iterator]() {
    return iterate(addon.scan(this.#held.handle, this.#position), this.#records);
  }

  /** @param {Table} table */
  static projection(table) {
    return table.#records;
  }

  /**
   * Tells whether the version does not populate a field, or a struct around it, and no record has a value there. An
   * upsert without the field makes it unfilled too, but then the other records keep their values.
   * @param {Table} table
   * @param {string} name
   */
  static lacksValues(table, name) {
    const { unfilledFields } = table.#state;
    const path = table.#path(name);
    // The list has the names of structs, which the addon does not describe. A nested struct has that of its type.
    let [struct, isListed] = [table.name, false];
    for (const member of path) {
      const listed = `${struct}.${member.name}`;
      isListed ||= unfilledFields.includes(listed);
      struct = member.type === "group" ? listed : member.type.replace(/^(List\()*|\)*$/g, "");
    }
    if (!isListed || table.size === 0) return false;
    let probed = 0;
    for (const record of table.select(path[0].name)) {
      if ([visit(record, path, () => true)].flat(Infinity).includes(true)) return false;
      if (++probed === MOST_PROBED_RECORDS) break;
    }
    return true;
  }

  /**
   * Notes that the program reads these fields, so that its status lists those that a version does not fill.
   * @param {Table} table
   * @param {string[]} names
   */
  static nameFields(table, names) {
    const news = names.filter((name) => !table.#named.has(name));
    if (news.length === 0) return;
    news.forEach((name) => table.#named.add(name));
    addon.nameFields(table.#held.handle, table.#position, JSON.stringify(news));
  }

  /**
   * Throws if a name is that of a field in the schema, but not in records, where it would read as undefined.
   * @param {Table} table
   * @param {string} name
   */
  static refuseOtherSpelling(table, name) {
    const path = table.#held.schema.path(table.#struct, name);
    if (path === undefined || nameInRecords(path) === name) return;
    const advice = `its records spell it ${nameInRecords(path)}, so use that name`;
    throw new HollowcastError("INVALID", `${table.name} has no field ${name}; ${advice}`);
  }

  /**
   * Returns the function that gives the key of a record, in the form that `get` takes.
   * @param {Table} table
   * @returns {(record: object) => unknown}
   */
  static keyMaker(table) {
    const paths = table.key.map((field) => table.#path(field));
    return (record) => {
      const values = paths.map((path) => path.reduce((/** @type {any} */ value, { name }) => value?.[name], record));
      return values.length > 1 ? values : values[0];
    };
  }

  /**
   * Returns the dotted names of the fields in the record, or in one of its fields; undefined if that holds no struct.
   * @param {Table} table
   * @param {string} [holder]
   */
  static namesIn(table, holder) {
    const { schema } = table.#held;
    if (holder === undefined) return schema.names(table.#struct);
    const inner = schema.path(table.#struct, holder)?.at(-1)?.inner ?? undefined;
    return inner === undefined ? undefined : schema.names(inner).map((name) => `${holder}.${name}`);
  }

  /** @param {string[]} names */
  #withFields(names) {
    if (names.length === 0 || [...names].some((name) => typeof name !== "string")) {
      throw new TypeError("select needs the names of one or more fields, or one array of them");
    }
    const isAbsent = (/** @type {string} */ name) =>
      !this.describe(name) && this.#absent.names.some((known) => known === name || known.startsWith(`${name}.`));
    const stored = names.filter((name) => !isAbsent(name));
    const members = stored.map((name) => {
      const [member, ...nested] = this.#path(name);
      Table.refuseOtherSpelling(this, name);
      if (nested.length === 0) return member;
      throw new HollowcastError("INVALID", `${this.name}.${name} is no top-level field; select ${member.name}`);
    });
    Table.nameFields(this, names);
    const nested = this.#absent.inRecords.filter((known) => stored.some((name) => known.startsWith(`${name}.`)));
    const selected = { members: [...new Set(members)], absent: [...names.filter(isAbsent), ...nested], from: this };
    return new Table(this.#held, this.#state, this.#position, this.#absent, selected);
  }

  /** @param {string} name */
  #path(name) {
    const { schema } = this.#held;
    const path = schema.path(this.#struct, String(name));
    if (path !== undefined) return path;
    const known = schema.names(this.#struct).join(", ");
    throw new HollowcastError("INVALID", `${this.name} has no field ${name}; its fields are ${known}`);
  }
}

/** @param {Member[]} path */
function nameInRecords(path) {
  return path.map((member) => member.name).join(".");
}

exports.Field = Field;
exports.Table = Table;
