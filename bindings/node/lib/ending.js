// Tells an orderly end of the process from a crash, which counts against the version.
"use strict";

const { signals } = process.getBuiltinModule("node:os").constants;
const { isMainThread } = process.getBuiltinModule("node:worker_threads");
const { addon } = require("./addon.js");

const STOPS = /** @type {const} */ (["SIGINT", "SIGTERM"]);
/** By custom, a handler of a signal exits with 128 and its number. */
const ORDERLY_CODES = [0, ...STOPS.map((signal) => 128 + signals[signal])];
/** A program that still runs this long after a signal has ignored it, so its crashes count again. */
const LONGEST_STOP_MS = 120_000;

/** @type {NodeJS.Timeout | undefined} */
let ending;

// The end of a worker thread runs the cleanup of the addon.
if (isMainThread) process.on("exit", (code) => addon.exit(!ORDERLY_CODES.includes(Number(code))));

function leaveOnSignal() {
  // First and once, so that other listeners do not see this one. Some end the process only if they are alone.
  for (const signal of isMainThread ? STOPS : []) {
    if (!process.listeners(signal).includes(stop)) process.prependOnceListener(signal, stop);
  }
}

/** @param {NodeJS.Signals} signal */
function stop(signal) {
  if (process.listenerCount(signal) > 0) {
    addon.expectEnd(true);
    clearTimeout(ending);
    ending = setTimeout(liveOn, LONGEST_STOP_MS).unref();
    return;
  }
  addon.exit(false);
  process.kill(process.pid, signal);
  // The first process of a container ignores a signal that it does not handle.
  process.exit(128 + signals[signal]);
}

function liveOn() {
  addon.expectEnd(false);
  leaveOnSignal();
}

module.exports = { leaveOnSignal };
