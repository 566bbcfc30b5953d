// Iterates over the records of a scan or a search, or over changes.
"use strict";

const { addon } = require("./addon.js");
const { tapeOf } = require("./tape.js");

/**
 * Refers to the states and projections that a cursor reads, so that they count as held.
 * @typedef {object} Source
 * @property {number | undefined} handle of the projection
 * @property {number | undefined} [olderHandle] of the projection for the old records of changes
 * @property {import("./decoders.js").Decoder} decode
 */

/** Many loops end early, so the first batch is small. */
const FIRST_BATCH = 8;
const LARGEST_BATCH = 256;

/** Ends the cursors that a program has dropped halfway. */
const abandoned = new FinalizationRegistry(addon.end);

/**
 * @param {number} cursor
 * @param {Source} source
 * @returns {IterableIterator<any>}
 */
function iterate(cursor, source) {
  const first = nextBatch(cursor, source, FIRST_BATCH);
  if (first.at(-1) === null) {
    first.pop();
    return first.values();
  }
  const records = batches(cursor, source, first);
  abandoned.register(records, cursor);
  return records;
}

/**
 * @param {number} cursor
 * @param {Source} source
 * @param {any[]} batch
 */
function* batches(cursor, source, batch) {
  try {
    for (;;) {
      for (const record of batch) {
        if (record === null) return;
        yield record;
      }
      batch = nextBatch(cursor, source, Math.min(2 * batch.length, LARGEST_BATCH));
    }
  } finally {
    addon.end(cursor);
  }
}

/**
 * Returns the first records, and ends the cursor.
 * @param {number} cursor
 * @param {Source} source
 * @param {number} limit
 */
function take(cursor, source, limit) {
  const records = [];
  try {
    while (records.length < limit && records.at(-1) !== null) {
      records.push(...nextBatch(cursor, source, Math.min(limit - records.length, LARGEST_BATCH)));
    }
  } finally {
    addon.end(cursor);
  }
  if (records.at(-1) === null) records.pop();
  return records;
}

/**
 * Returns up to `count` records. Null follows the last one, and the cursor has then ended.
 * @param {number} cursor
 * @param {Source} source
 * @param {number} count
 */
function nextBatch(cursor, { handle, olderHandle, decode }, count) {
  const tape = tapeOf(addon.next(cursor, count, handle, olderHandle));
  const batch = [];
  while (tape.flag()) batch.push(decode(tape));
  if (!tape.flag()) batch.push(null);
  return batch;
}

module.exports = { iterate, take };
