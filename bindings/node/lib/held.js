// Keeps a state of the addon while JavaScript can reach it, and sees to it that old ones are freed.
"use strict";

const { clearTimeout, setTimeout } = process.getBuiltinModule("node:timers");
const { setTimeout: sleep } = process.getBuiltinModule("node:timers/promises");
const { getHeapStatistics } = process.getBuiltinModule("node:v8");
const { addon } = require("./addon.js");
const { Schema } = require("./schema.js");

// V8 does not see mapped files, so a program that allocates little might never collect an old state. A while after a state
// is retired, V8 is told its size, and starts an incremental collection if that is 64 MB or more. At once would be too
// early: the state is still in use then.
const FIRST_REMINDER_MS = 5000;
/** The program may hold a state for good. */
const LAST_REMINDER_MS = 600_000;
/** A small state counts as this much, because mappings and open files are scarce too. */
const LEAST_BYTES = 1 << 20;
/** Told of much more, V8 stops the program for the whole collection. */
const MOST_BYTES = 128 << 20;
/** V8 takes more than 32 GiB for a bug. */
const MOST_FORCING_BYTES = 31 * 2 ** 30;
/** Unless another state has retired, a further collection is unlikely to help sooner. */
const COLLECTION_PAUSE_MS = 5000;
/** V8 calls one registry of finalizers in each turn of the event loop. */
const FINALIZER_TURNS = 10;

/** @type {Map<number, number>} the size of each retired state, by its handle */
const retired = new Map();
let toldBytes = 0;
let nextCollection = 0;
/** @type {{timer: NodeJS.Timeout, delay: number} | undefined} */
let reminder;

const unreachable = new FinalizationRegistry((/** @type {number} */ handle) => {
  retired.delete(handle);
  addon.release(handle);
  tell(0);
});

/** @param {number} bytes */
function tell(bytes) {
  addon.adjustMemory(bytes - toldBytes);
  toldBytes = bytes;
}

/** @param {number} delay */
function remindAfter(delay) {
  clearTimeout(reminder?.timer);
  const remind = () => {
    reminder = undefined;
    // Only growth makes V8 look.
    tell(0);
    tell(
      Math.min(
        [...retired.values()].reduce((sum, bytes) => sum + bytes, 0),
        MOST_BYTES,
      ),
    );
    if (retired.size > 0) remindAfter(Math.min(2 * delay, LAST_REMINDER_MS));
  };
  reminder = { timer: setTimeout(remind, delay).unref(), delay };
}

/** Frees the old states that the program no longer uses, because the disk is full. This stops the thread for a moment. */
async function collect() {
  if (retired.size === 0 || performance.now() < nextCollection) return;
  // V8 collects at once when it is told of more than half the size of its heap. That needs no flag.
  tell(Math.min(getHeapStatistics().heap_size_limit, MOST_FORCING_BYTES));
  tell(0);
  nextCollection = performance.now() + COLLECTION_PAUSE_MS;
  for (let turn = 0; turn < FINALIZER_TURNS; turn++) await sleep(1);
}

/** All objects that read from a state refer to this one. */
class Held {
  /** @param {import("./addon.js").StateDescription} description */
  constructor(description) {
    this.description = description;
    this.handle = description.handle;
    unreachable.register(this, this.handle);
    this.schema = Schema.of(description.schema);
  }

  /** Notes that only the program still uses the state. */
  retire() {
    retired.set(this.handle, Math.max(this.description.bytes, LEAST_BYTES));
    nextCollection = 0;
    if (reminder?.delay !== FIRST_REMINDER_MS) remindAfter(FIRST_REMINDER_MS);
  }
}

exports.Held = Held;
exports.collect = collect;
