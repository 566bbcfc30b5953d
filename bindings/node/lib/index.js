// The package. index.d.ts documents it.
// Its files take the modules of Node.js from `process`, because a bundle that is an ES module cannot `require` them.
// Those whose classes others use as types assign to `exports`, because TypeScript finds no types in an exported object.
"use strict";

const { Consumer, metricsText, open } = require("./consumer.js");
const { HollowcastError } = require("./error.js");
const { Index } = require("./indexes.js");
const { stringify } = require("./json.js");
const { Search } = require("./search.js");
const { State } = require("./state.js");
const { Field, Table } = require("./table.js");

module.exports = { open, metricsText, stringify, Consumer, State, Table, Field, Index, Search, HollowcastError };
