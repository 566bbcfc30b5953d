// The modules of Node.js. A bundle that is an ES module has no `require` for them, and Node.js before 20.16 has nothing else.
"use strict";

module.exports = {
  events: process.getBuiltinModule?.("node:events") ?? require("node:events"),
  fs: process.getBuiltinModule?.("node:fs") ?? require("node:fs"),
  osConstants: (process.getBuiltinModule?.("node:os") ?? require("node:os")).constants,
  path: process.getBuiltinModule?.("node:path") ?? require("node:path"),
  timers: process.getBuiltinModule?.("node:timers") ?? require("node:timers"),
  timerPromises: process.getBuiltinModule?.("node:timers/promises") ?? require("node:timers/promises"),
  url: process.getBuiltinModule?.("node:url") ?? require("node:url"),
  types: (process.getBuiltinModule?.("node:util") ?? require("node:util")).types,
  v8: process.getBuiltinModule?.("node:v8") ?? require("node:v8"),
  workerThreads: process.getBuiltinModule?.("node:worker_threads") ?? require("node:worker_threads"),
};
