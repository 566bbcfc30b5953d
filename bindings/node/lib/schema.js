// Finds fields by their names, and keeps the decoders of a schema.
"use strict";

const { objectDecoder, storedDecoder } = require("./decoders.js");
const { formOf, readerOf } = require("./logical.js");
const { Selections } = require("./selections.js");

/**
 * A field of a struct or group. An optional group is described as its value.
 * @typedef {object} Member
 * @property {string} name in records
 * @property {string} declared the name in the schema
 * @property {string} type
 * @property {string | null} label
 * @property {string | null} references
 * @property {boolean} isInUnion
 * @property {number | null} inner the struct or group in the value, or in its elements
 * @property {boolean} isOptional
 * @property {number} position among the fields of its struct
 * @property {"boolean" | "text" | "number"} scalar what a cell of a tape means, unless there is an `inner` struct
 * @property {number} listDepth 2 for a list of lists
 * @property {import("./logical.js").Form | undefined} form
 * @property {((stored: any) => unknown) | undefined} read
 */

class Schema {
  /** @type {Schema | undefined} */
  static #last;

  #json;
  /** @type {Member[][]} */
  #structs;
  /** @type {import("./decoders.js").Decoder[]} by struct, from its first use on */
  #decoders = [];
  /** @type {(struct: number) => import("./decoders.js").Decoder} */
  #decoderOf = (struct) => (this.#decoders[struct] ??= objectDecoder(this.#structs[struct], this.#decoderOf));
  /** They outlast a version, so that V8 need not optimise them again. */
  #recordDecoders = new Selections((members) => objectDecoder(members, this.#decoderOf));

  /** @param {string} json */
  static of(json) {
    if (Schema.#last === undefined || Schema.#last.#json !== json) Schema.#last = new Schema(json);
    return Schema.#last;
  }

  /** @param {string} json */
  constructor(json) {
    this.#json = json;
    this.#structs = JSON.parse(json);
    for (const member of this.#structs.flat()) {
      member.form = formOf(member.type, member.label, member.name);
      member.read = readerOf(member.type, member.form);
    }
  }

  /** @param {Member[]} members some fields of one struct */
  recordDecoder(members) {
    return this.#recordDecoders.get(members);
  }

  /** @param {Member} member */
  fieldDecoder(member) {
    return storedDecoder(member, this.#decoderOf);
  }

  /** @param {number} struct */
  members(struct) {
    return this.#structs[struct];
  }

  /** @param {number} struct */
  names(struct) {
    return this.#structs[struct].map((member) => member.name);
  }

  /**
   * Returns the fields along a dotted name. Names may contain dots themselves, and the longest one wins.
   * @param {number} struct
   * @param {string} name
   * @returns {Member[] | undefined}
   */
  path(struct, name) {
    const members = this.#structs[struct];
    for (let end = name.length; end >= 0; end = name.slice(0, end).lastIndexOf(".")) {
      const first = name.slice(0, end);
      const member = members.find((known) => known.name === first) ?? members.find((known) => known.declared === first);
      if (member === undefined) continue;
      if (end === name.length) return [member];
      const rest = member.inner === null ? undefined : this.path(member.inner, name.slice(end + 1));
      if (rest !== undefined) return [member, ...rest];
    }
    return undefined;
  }
}

exports.Schema = Schema;
