// Reads what the addon has written to a tape. ../src/tape.rs describes the cells and the values.
"use strict";

const { sharedCells } = require("./addon.js");

/** The result of one call of the addon. It must be read before the next call, which uses the same cells. */
class Tape {
  /** @type {any[]} */
  values = [];
  nextValue = 0;
  /** @type {Float64Array} */
  cells = sharedCells;
  nextCell = 1;
  ascii = "";
  asciiStart = 0;
  wide = "";
  wideStart = 0;

  cell() {
    return this.cells[this.nextCell++];
  }

  flag() {
    return this.cell() !== 0;
  }

  /** Returns the value that a cell with NaN has announced. */
  escaped() {
    return this.cell() === 0 ? null : this.values[this.nextValue++];
  }

  /** @param {number} length */
  asciiText(length) {
    if (this.asciiStart + length > this.ascii.length) {
      this.ascii = this.values[this.nextValue++];
      this.asciiStart = 0;
    }
    return this.ascii.substring(this.asciiStart, (this.asciiStart += length));
  }

  /** @param {number} length */
  wideText(length) {
    if (this.wideStart + length > this.wide.length) {
      this.wide = this.values[this.nextValue++];
      this.wideStart = 0;
    }
    return this.wide.substring(this.wideStart, (this.wideStart += length));
  }
}

/** A new object for each lookup would make it a twentieth slower. */
const tape = new Tape();

/**
 * Returns the tape that the last call has sent.
 * @param {unknown} sent the values: an array, or else the only one
 */
function tapeOf(sent) {
  tape.values = Array.isArray(sent) ? sent : [sent];
  tape.cells = sharedCells[0] === 0 ? sharedCells : cellsIn(tape.values[tape.values.length - 1]);
  tape.nextValue = tape.asciiStart = tape.wideStart = 0;
  tape.nextCell = 1;
  tape.ascii = tape.wide = "";
  return tape;
}

/** @param {Buffer} buffer */
function cellsIn(buffer) {
  return new Float64Array(buffer.buffer, buffer.byteOffset, buffer.length / Float64Array.BYTES_PER_ELEMENT);
}

exports.Tape = Tape;
exports.tapeOf = tapeOf;
