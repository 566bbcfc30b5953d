import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { cpSync, mkdtempSync, renameSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";

// Runs the loader of the addon under this name, in a folder without the addon, and returns the message of its error.
function failureOf(t, name, addon = "") {
  const folder = mkdtempSync(join(tmpdir(), "bundle-"));
  t.after(() => rmSync(folder, { recursive: true }));
  const lib = join(folder, "lib");
  cpSync(new URL("../lib", import.meta.url), lib, { recursive: true });
  renameSync(join(lib, "addon.js"), join(lib, name));
  const { stderr } = spawnSync(process.execPath, [join(lib, name)], { env: { HOLLOWCAST_ADDON: addon } });
  return /^Error: .*/m.exec(stderr.toString())[0];
}

test("a missing addon gets the advice for its cause", (t) => {
  assert.match(failureOf(t, "bundle.js"), /--external:hollowcast/);
  assert.match(failureOf(t, "addon.js"), /node build\.js/);
  assert.match(failureOf(t, "bundle.js", "misspelt.node"), /misspelt\.node is missing; correct the variable/);
});

test("the package loads where require lacks the modules of Node.js, as in a bundled ES module", () => {
  const source = `const { prototype } = require("node:module");
    const original = prototype.require;
    prototype.require = function (name) {
      if (!name.startsWith(".")) throw new Error("dynamic require of " + name);
      return original.call(this, name);
    };
    require("./index.js").open.name`;
  const options = { cwd: new URL("../lib", import.meta.url), encoding: "utf8" };
  const { stdout, stderr } = spawnSync(process.execPath, ["-p", source], options);
  assert.equal(stdout + stderr, "open\n");
});
