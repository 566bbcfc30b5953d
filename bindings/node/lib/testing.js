// The module hollowcast/testing. testing.d.ts documents it.
"use strict";

const { execFile } = require("node:child_process");
const { existsSync, mkdtempSync, rmdirSync } = require("node:fs");
const { rm, writeFile } = require("node:fs/promises");
const { tmpdir } = require("node:os");
const { join } = require("node:path");
const { promisify } = require("node:util");
const { open } = require("./consumer.js");
const { declarationOf } = require("./declaration.js");
const { HollowcastError } = require("./error.js");
const { Input, columnsOf } = require("./input.js");

class TestDataset {
  #folder = mkdtempSync(join(tmpdir(), "hollowcast-"));
  #stateDirectory = join(this.#folder, "state");
  /** @type {import("./consumer.js").Consumer[]} */
  #consumers = [];
  /** @type {readonly import("./shape.js").Shape[]} */
  #shapes = [];
  /** @type {{type: string, column: string, kind: string, isUsed: boolean}[]} */
  #stated = [];
  url = join(this.#folder, "dataset");

  /** @param {Partial<Record<"after" | "onTestFinished", (hook: () => Promise<void>) => unknown>>} [test] */
  constructor(test) {
    if (test === undefined || test === null) return;
    const atEnd = test.after ?? test.onTestFinished;
    if (typeof atEnd !== "function") {
      rmdirSync(this.#folder);
      throw new TypeError("expected the context of a test of node:test or Vitest; otherwise pass nothing, and call close()");
    }
    atEnd.call(test, () => this.close());
  }

  /** @param {readonly import("./shape.js").Shape[]} shapes */
  like(shapes) {
    this.#shapes = shapes;
    return this;
  }

  /**
   * @param {string} type
   * @param {string[]} columns
   */
  columns(type, ...columns) {
    for (const text of columns) {
      const [, column, kind] = /^(.*)=(.*?)\??$/.exec(text) ?? [];
      if (!column) throw new TypeError(`expected a column and its type, such as price=Float64, but found ${text}`);
      this.#stated.push({ type, column, kind, isUsed: false });
    }
    return this;
  }

  /**
   * @param {string} type
   * @param {string | readonly string[]} key
   * @param {Iterable<object>} records
   */
  async publish(type, key, records) {
    const file = join(this.#folder, "records.jsonl");
    const input = new Input(columnsOf(this.#shapes.find((shape) => shape.name === type)));
    for (const stated of this.#stated.filter((stated) => stated.type === type)) {
      input.stated.set(stated.column, stated.kind);
      // The program reports those that are misspelled.
      if (!stated.isUsed) input.kinds.set(stated.column, stated.kind);
      stated.isUsed = true;
    }
    await writeFile(file, [...records].map((record) => `${input.jsonOf(record, "")}\n`).join(""));
    const options = ["--type", type, "--key", String(key), "--state-dir", this.#stateDirectory];
    const allowed = ["--allow-shrink", "--allow-empty", "--allow-missing=*", "--new-type", "--widen"];
    const columns = [...input.kinds].map(([column, kind]) => `--column=${type}=${column}=${kind}`);
    options.push(...(await this.#declare(type, key)));
    const program = process.env.HOLLOWCAST_PROGRAM || "hollowcast";
    await promisify(execFile)(program, ["publish", this.url, file, ...options, ...allowed, ...columns]).catch((error) => {
      if (!error.syscall?.startsWith("spawn")) throw error;
      const remedy = "install hollowcast into the PATH, or set HOLLOWCAST_PROGRAM to its path";
      throw new HollowcastError("INVALID", `cannot start ${program} (${error.code}): ${remedy}`);
    });
    // A refusal may be what the test is about. It is in the status of the consumer.
    await Promise.allSettled(this.#consumers.map((consumer) => consumer.refresh()));
    return this;
  }

  /**
   * Returns the options that give a new dataset the types of `like`, whatever the records lack.
   * @param {string} type
   * @param {string | readonly string[]} key
   */
  async #declare(type, key) {
    const shapes = this.#shapes.map((shape) => (shape.name === type ? { ...shape, key: String(key).split(",") } : shape));
    const lines = declarationOf(shapes, (type, field) =>
      this.#stated.some((stated) => stated.type === type && stated.column.replaceAll("[]", "") === field),
    );
    if (lines === "" || existsSync(join(this.url, "log"))) return [];
    const file = join(this.#folder, "declaration.txt");
    await writeFile(file, lines);
    return ["--declare", file];
  }

  /** @param {import("../index.js").Options} [options] */
  async open(options) {
    const defaults = { stateDirectory: this.#stateDirectory, wait: 0, bus: "", packed: false };
    const consumer = await open(this.url, { ...defaults, ...options });
    this.#consumers.push(consumer);
    return consumer;
  }

  async close() {
    await Promise.all(this.#consumers.map((consumer) => consumer.close()));
    await rm(this.#folder, { recursive: true, force: true, maxRetries: 5 });
  }
}

module.exports = { TestDataset };
