// The package. index.d.ts documents it.
"use strict";

const { Consumer, metricsText, open } = require("./consumer.js");
const { HollowcastError } = require("./error.js");
const { Index } = require("./indexes.js");
const { stringify } = require("./json.js");
const { Search } = require("./search.js");
const { State } = require("./state.js");
const { Field, Table } = require("./table.js");

module.exports = { open, metricsText, stringify, Consumer, State, Table, Field, Index, Search, HollowcastError };
