// The compiled reads of a table. The addon has one half of each, which unpacks the fields and writes them to a tape.
"use strict";

const { addon, shareKey } = require("./addon.js");
const { tapeOf } = require("./tape.js");

const { read, readField } = addon;

/** @typedef {import("./held.js").Held} Held */
/** @typedef {import("./schema.js").Member} Member */
/** @typedef {((key: unknown) => unknown) | undefined} Store gives a key its stored form */

const unreachable = new FinalizationRegistry(addon.releaseProjection);

/** Reads records with all or some of their fields. */
class RecordProjection {
  /**
   * @param {Held} held
   * @param {number} table
   * @param {Member[]} members
   * @param {Store} store
   * @param {(record: any) => any} [complete] adds the optional fields that the version lacks
   */
  constructor(held, table, members, store, complete) {
    const positions = members.map((member) => member.position);
    this.held = held;
    this.handle = addon.project(held.handle, table, positions, false);
    unreachable.register(this, this.handle);
    this.store = store;
    this.members = members;
    const decode = held.schema.recordDecoder(members);
    /** @type {import("./decoders.js").Decoder} */
    this.decode = complete === undefined ? decode : (tape) => complete(decode(tape));
  }

  /** @param {unknown} key */
  get(key) {
    return this.record(read(this.handle, shareKey(this.store === undefined ? key : this.store(key))));
  }

  /** @param {unknown} sent the values of a tape with one record, or undefined if none was found */
  record(sent) {
    return sent === undefined ? undefined : this.decode(tapeOf(sent));
  }
}

/** Reads the value of one field. */
class FieldProjection {
  /**
   * @param {Held} held
   * @param {number} table
   * @param {Member[]} path
   * @param {Store} store
   */
  constructor(held, table, path, store) {
    const [positions, last] = [path.map((member) => member.position), path[path.length - 1]];
    this.held = held;
    this.handle = addon.project(held.handle, table, positions, true);
    unreachable.register(this, this.handle);
    this.store = store;
    this.decode = last.inner !== null || last.listDepth > 0 ? held.schema.fieldDecoder(last) : undefined;
    this.convert = last.read;
  }

  /** @param {unknown} key */
  get(key) {
    let stored = readField(this.handle, shareKey(this.store === undefined ? key : this.store(key)));
    if (this.decode !== undefined && stored !== undefined && stored !== null) stored = this.decode(tapeOf(stored));
    return this.convert === undefined ? stored : this.convert(stored);
  }
}

module.exports = { FieldProjection, RecordProjection };
