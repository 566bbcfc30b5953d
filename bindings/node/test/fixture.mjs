// What the tests share.
import { execFile } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { promisify } from "node:util";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { TestDataset } from "hollowcast/testing";

export const PACKAGE = dirname(import.meta.dirname);
export const PROGRAM = process.env.HOLLOWCAST_PROGRAM || "hollowcast";
export const DEADLINE_MS = 120_000;

setFlagsFromString("--expose-gc");
export const collect = runInNewContext("gc");

export async function run(program, words, options) {
  return (await promisify(execFile)(program, words, { timeout: DEADLINE_MS, killSignal: "SIGKILL", ...options }))
    .stdout;
}

export async function until(what, isMet) {
  for (const deadline = Date.now() + DEADLINE_MS; !(await isMet()); await setTimeout(10)) {
    if (Date.now() > deadline) throw new Error(`waited in vain for ${what}`);
  }
}

export class Dataset extends TestDataset {
  folder = dirname(this.url);
  stateDirectory = join(this.folder, "state");

  /** Runs a command of the program hollowcast on the dataset. */
  command(verb, ...words) {
    return run(PROGRAM, [...verb.split(" "), this.url, ...words, "--state-dir", join(this.folder, "producer")]);
  }

  file(name, text) {
    writeFileSync(join(this.folder, name), text);
    return join(this.folder, name);
  }

  /** Publishes lines of JSON, by the name of their type, with structs of Cap'n Proto. */
  declare(structs, lines, ...words) {
    const schema = this.file("schema.capnp", `@0xd1c0a5e5b1a2c3d4; using H = import "/hollowcast.capnp"; ${structs}`);
    const files = Object.entries(lines).map(([type, all]) => `${type}=${this.file(`${type}.jsonl`, all.join("\n"))}`);
    return this.command("publish", ...files, "--schema", schema, "--allow-missing=*", ...words);
  }

  /** Runs a script in a process of its own, in which `open(options)` opens this dataset. */
  script(source, ...flags) {
    return this.scriptBehind([], source, ...flags);
  }

  /** As `script`, with a command that starts Node.js. */
  scriptBehind(command, source, ...flags) {
    const open = `const open = (options) => require("hollowcast").open(${JSON.stringify(this.url)}, options);`;
    const env = { ...process.env, HOLLOWCAST_STATE_DIR: this.stateDirectory };
    const [program, ...words] = [...command, process.execPath, ...flags];
    return run(program, [...words, "-e", `${open} (async () => { ${source} })()`], { cwd: PACKAGE, env });
  }

  /** The number of bytes that this process has mapped from the state directory. Only Linux tells. */
  mappedBytes() {
    const lines = readFileSync("/proc/self/maps", "utf8")
      .split("\n")
      .filter((line) => line.includes(this.stateDirectory));
    const ranges = lines.map((line) => line.split(/[- ]/, 2).map((address) => parseInt(address, 16)));
    return ranges.reduce((sum, [from, to]) => sum + to - from, 0);
  }
}

/** Publishes movies that all have this title. */
export function movies(dataset, title, count = 3) {
  return dataset.publish(
    "Movie",
    "id",
    Array.from({ length: count }, (_, id) => ({ id, title })),
  );
}
