// Signed datasets.
import assert from "node:assert/strict";
import { generateKeyPairSync } from "node:crypto";
import { test } from "node:test";
import { Dataset, movies } from "./fixture.mjs";

function publicLine({ publicKey }) {
  return publicKey.export({ type: "spki", format: "der" }).toString("base64");
}

test("only what a key of the trust file has signed is opened", async (t) => {
  const dataset = await movies(new Dataset(t), "one");
  const [owner, stranger] = [generateKeyPairSync("ed25519"), generateKeyPairSync("ed25519")];
  const key = dataset.file("owner.pem", owner.privateKey.export({ type: "pkcs8", format: "pem" }));
  const table = await dataset.command("sign", "--adopt", "--signing-key", key);
  const right = JSON.stringify(dataset.file("right.toml", table));
  const wrong = JSON.stringify(dataset.file("wrong.toml", table.replace(publicLine(owner), publicLine(stranger))));
  const source = `
    const result = (options) => open({ wait: 0, ...options }).then(({ state }) => state.version, ({ code }) => code);
    process.env.HOLLOWCAST_TRUST = ${wrong};
    console.log(await result({}), await result({ trust: ${right} }));`;
  assert.equal(await dataset.script(source), "UNTRUSTED 2\n");
});
