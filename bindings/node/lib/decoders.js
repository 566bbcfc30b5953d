// Compiles the functions that make values and objects from a tape.
"use strict";

/** @typedef {import("./schema.js").Member} Member */
/** @typedef {(tape: import("./tape.js").Tape) => any} Decoder */

/** V8 keeps the properties of a larger object in a hash table anyway. */
const MOST_LITERAL_FIELDS = 127;

/** @type {Record<string, Decoder>} */
const SCALARS = {
  number(tape) {
    const cell = tape.cell();
    return Number.isNaN(cell) ? tape.escaped() : cell;
  },
  boolean(tape) {
    const cell = tape.cell();
    return Number.isNaN(cell) ? tape.escaped() : cell !== 0;
  },
  text(tape) {
    const cell = tape.cell();
    if (cell >= 0) return tape.asciiText(cell | 0);
    return cell < 0 ? tape.wideText(-cell | 0) : tape.escaped();
  },
};

/**
 * Returns the decoder of a field's value, before its logical type is applied.
 * @param {Member} member
 * @param {(struct: number) => Decoder} decoderOf
 */
function storedDecoder({ inner, scalar, listDepth }, decoderOf) {
  let decode = inner === null ? SCALARS[scalar] : structDecoder(() => decoderOf(inner));
  for (let level = 0; level < listDepth; level++) decode = listDecoder(decode);
  return decode;
}

/**
 * @param {() => Decoder} compile is called at the first value, because a struct may contain itself
 * @returns {Decoder}
 */
function structDecoder(compile) {
  /** @type {Decoder | undefined} */
  let decode;
  return (tape) => (Number.isNaN(tape.cell()) ? tape.escaped() : (decode ??= compile())(tape));
}

/**
 * @param {Decoder} decodeElement
 * @returns {Decoder}
 */
function listDecoder(decodeElement) {
  if (decodeElement === SCALARS.text) return decodeTexts;
  if (decodeElement === SCALARS.number) return decodeNumbers;
  return (tape) => {
    const count = tape.cell();
    if (Number.isNaN(count)) return tape.escaped();
    if (count === 0) return [];
    const list = new Array(count | 0);
    for (let index = 0; index < list.length; index++) list[index] = decodeElement(tape);
    return list;
  };
}

/**
 * The most common list has a loop of its own, in which V8 knows the decoder of the elements.
 * @type {Decoder}
 */
function decodeTexts(tape) {
  const count = tape.cell();
  if (Number.isNaN(count)) return tape.escaped();
  if (count === 0) return [];
  const list = new Array(count | 0);
  for (let index = 0; index < list.length; index++) list[index] = SCALARS.text(tape);
  return list;
}

/**
 * Copies the cells of a list of numbers, without a call for each element.
 * @type {Decoder}
 */
function decodeNumbers(tape) {
  const count = tape.cell();
  if (Number.isNaN(count)) return tape.escaped();
  if (count === 0) return [];
  const list = new Array(count | 0);
  const { cells, nextCell } = tape;
  let index = 0;
  for (; index < list.length && !Number.isNaN(cells[nextCell + index]); index++) list[index] = cells[nextCell + index];
  tape.nextCell += index;
  for (; index < list.length; index++) list[index] = SCALARS.number(tape);
  return list;
}

/**
 * Returns the decoder of an object with these fields.
 * @param {Member[]} members
 * @param {(struct: number) => Decoder} decoderOf
 * @returns {Decoder}
 */
function objectDecoder(members, decoderOf) {
  const decoders = members.map((member) => {
    const [decode, { read }] = [storedDecoder(member, decoderOf), member];
    return read === undefined ? decode : /** @type {Decoder} */ ((tape) => read(decode(tape)));
  });
  // In a literal, `__proto__` would set the prototype.
  const isPlain = members.every((member) => !member.isInUnion && member.name !== "__proto__");
  const literal = isPlain && members.length <= MOST_LITERAL_FIELDS ? literalDecoder(members, decoders) : undefined;
  return literal ?? loopDecoder(members, decoders);
}

/**
 * An object literal is several times as fast as a loop. Returns undefined if the process may not generate code.
 * @param {Member[]} members
 * @param {Decoder[]} decoders
 * @returns {Decoder | undefined}
 */
function literalDecoder(members, decoders) {
  const parameters = members.map((_, at) => `decode${at}`);
  const properties = members.map(({ name }, at) => `${JSON.stringify(name)}: ${parameters[at]}(tape)`);
  try {
    return new Function(...parameters, `"use strict"; return (tape) => ({${properties.join()}});`)(...decoders);
  } catch {
    return undefined;
  }
}

/**
 * @param {Member[]} members
 * @param {Decoder[]} decoders
 * @returns {Decoder}
 */
function loopDecoder(members, decoders) {
  return (tape) => {
    /** @type {Record<string, unknown>} */
    const record = {};
    members.forEach(({ name, isInUnion }, at) => {
      if (isInUnion && !tape.flag()) return;
      const value = decoders[at](tape);
      if (name !== "__proto__") record[name] = value;
      else Object.defineProperty(record, name, { value, enumerable: true, writable: true, configurable: true });
    });
    return record;
  };
}

module.exports = { objectDecoder, storedDecoder };
