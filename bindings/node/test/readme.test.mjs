import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, readFileSync } from "node:fs";
import { delimiter, dirname, join } from "node:path";
import { test } from "node:test";
import { DEADLINE_MS, Dataset, PACKAGE, PROGRAM, run } from "./fixture.mjs";

test("the README works outside the checkout", async (t) => {
  const project = new Dataset(t);
  const readme = readFileSync(join(PACKAGE, "README.md"), "utf8");
  const [install, publish, program, publishOrders, service] = [...readme.matchAll(/```\w+\n(.*?)```/gs)].map((block) => block[1]);
  // Packing leaves the addon in the folder, and an unoptimised one must not stay in the checkout.
  const clone = join(project.folder, "clone");
  for (const path of ["bindings/node", "LICENSE", "NOTICE"])
    cpSync(join(PACKAGE, "../..", path), join(clone, path), { recursive: true });
  // npm would take many seconds to compress the symbols.
  const addon = join(clone, "addon");
  await run("strip", ["-x", "-o", addon, process.env.HOLLOWCAST_ADDON]);

  project.file("package.json", "{}");
  project.file("shop.mjs", program);
  const env = {
    PATH: [dirname(PROGRAM), process.env.PATH].join(delimiter),
    HOME: project.folder,
    HOLLOWCAST_STATE_DIR: project.stateDirectory,
    npm_config_offline: "true",
    npm_config_update_notifier: "false",
  };
  const options = { cwd: project.folder, timeout: 5 * DEADLINE_MS };
  const shell = (script, more) => run("sh", ["-ec", script], { ...options, env: { ...env, ...more } });
  await shell(`${install} rm -r "$CLONE"; ${publish}`, { CLONE: clone, HOLLOWCAST_ADDON: addon });
  assert.equal(await shell("node shop.mjs"), "Teapot costs 19.5\nKettle is expensive\n");
  assert.equal(
    await shell(`node -p 'require("hollowcast").open.name + require("hollowcast/testing").TestDataset.name'`),
    "openTestDataset\n",
  );

  await shell(publishOrders);
  const child = spawn(process.execPath, [project.file("service.mjs", service)], {
    ...options,
    env: { ...env, PORT: "0" },
    stdio: ["ignore", "pipe", "inherit"],
  });
  t.after(() => child.kill("SIGKILL"));
  const port = /\d+/.exec(await once(child.stdout, "data"))[0];
  const get = async (path) => (await fetch(`http://127.0.0.1:${port}${path}`)).text();
  assert.equal(`${await get("/orders/9007199254740993")}\n`, readFileSync(join(project.folder, "orders.jsonl"), "utf8"));
  assert.equal(await get("/orders/9007199254740992"), "null");
  assert.match(await get("/metrics"), /^hollowcast_dataset_version{dataset="orders"} 1$/m);
  child.kill();
  assert.deepEqual(await once(child, "exit"), [null, "SIGTERM"]);
  assert.doesNotMatch(await shell("hollowcast fleet ./data/orders"), /checkout/);
});

test("the example on references works", async (t) => {
  const dataset = await new Dataset(t).publish("Brand", "id", [{ id: 1, name: "Acme" }]);
  const titles = ["Red teapot", "Tea cosy", "Kettle"];
  await dataset.publish("Product", "id", titles.map((title, at) => ({ id: 7 + at, title, brand: 1 })));
  await dataset.command("publish", "--reference", "Product.brand=Brand");
  const page = readFileSync(join(PACKAGE, "../../docs/reference/node.md"), "utf8");
  const [, example] = /## References.*?```js\n(.*?)```/s.exec(page);
  const program = example.replace('"./data/shop"', JSON.stringify(dataset.url));
  const options = { cwd: PACKAGE, env: { ...process.env, HOLLOWCAST_STATE_DIR: dataset.stateDirectory } };
  const printed = await run(process.execPath, ["--input-type=module", "-e", program], options);
  assert.equal(printed, "Acme Tea cosy is one of 2\n");
});
