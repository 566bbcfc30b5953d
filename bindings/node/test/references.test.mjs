// References, searches and deep changes, compared with a plain scan of the published objects.
import assert from "node:assert/strict";
import { test } from "node:test";
import { isDeepStrictEqual } from "node:util";
import { Search } from "hollowcast";
import { Dataset } from "./fixture.mjs";

const Maintainer = { name: "Maintainer", key: ["id"], fields: { id: "Int64", name: "Text" } };
const Source = {
  name: "Source",
  key: ["id"],
  fields: { id: "Text" },
  optional: { maintainer: "Int64" },
  references: { maintainer: "Maintainer" },
};
const Package = {
  name: "Package",
  key: ["id"],
  fields: { id: "Int64", summary: "Text", size: "Int64", tags: "List(Text)", depends: "List(Int64)" },
  optional: { source: "Text" },
  references: { source: "Source", depends: "Package" },
};
const INDEXES = [
  { name: "maintainer", type: "Package", fields: ["source.maintainer.name"], kind: "sorted" },
  { name: "since", type: "Package", fields: ["source.maintainer.since"] },
  { name: "needs", type: "Package", fields: ["depends.size"] },
  { name: "tag", type: "Package", fields: ["tags"] },
  { name: "tagOrder", type: "Package", fields: ["tags"], kind: "sorted" },
  { name: "text", type: "Package", fields: ["summary:words"], kind: "sorted" },
  { name: "size", type: "Package", fields: ["size", "id"], kind: "sorted" },
  { name: "name", type: "Maintainer", fields: ["name"] },
];
const DAYS = [new Date("2020-01-01"), new Date("2020-01-02")];
const COUNTS = { Maintainer: 5, Source: 12, Package: 80 };

/** Records by their type and key. Some references are null, dangle, or form cycles. */
class Catalogue {
  records = { Maintainer: new Map(), Source: new Map(), Package: new Map() };
  #seed;

  constructor(t, seed) {
    this.#seed = seed;
    this.dataset = new Dataset(t).like([Maintainer, Source, Package]).columns("Maintainer", "since=date");
  }

  below(limit) {
    this.#seed = (this.#seed * 48271) % (2 ** 31 - 1);
    return this.#seed % limit;
  }

  pick(values) {
    return values[this.below(values.length)];
  }

  async start() {
    for (const [type, count] of Object.entries(COUNTS)) {
      for (let id = 0; id < count; id++) this.#put(type, id);
      await this.#publish(type);
    }
    return this;
  }

  change(type) {
    this.records = { ...this.records, [type]: new Map(this.records[type]) };
    this.records[type].delete(this.pick([...this.records[type].keys()]));
    [0, 1].forEach(() => this.#put(type, this.below(COUNTS[type] + 2)));
    return this.#publish(type);
  }

  #publish(type) {
    return this.dataset.publish(type, "id", this.records[type].values());
  }

  #put(type, id) {
    const orNull = (value) => (this.below(8) === 0 ? null : value);
    const word = () => this.pick(["Chess", "chessboard", "engine", "English", "tea"]);
    const record = {
      Maintainer: () => ({ id, name: this.pick(["Ada", "Adam", "Lin", "Linus"]), since: this.pick(DAYS) }),
      Source: () => ({ id: `s${id}`, maintainer: orNull(this.below(6)) }),
      Package: () => ({
        id,
        summary: word() + this.pick(" -/") + word(),
        size: this.below(12),
        tags: ["game", "library", "tool"].filter(() => this.below(2)),
        depends: Array.from({ length: this.pick([0, 0, 1, 2]) }, () => this.below(90)),
        source: orNull(`s${this.below(14)}`),
      }),
    }[type]();
    this.records[type].set(record.id, record);
  }
}

function deepChanges(older, newer, followsDepends) {
  const reachesChange = (type, key, seen) => {
    const record = newer[type].get(key);
    if (!isDeepStrictEqual(older[type].get(key), record)) return true;
    if (record === undefined || seen.has(record) || type === "Maintainer") return false;
    seen.add(record);
    if (type === "Source") return reachesChange("Maintainer", record.maintainer, seen);
    const depends = followsDepends ? record.depends : [];
    return reachesChange("Source", record.source, seen) || depends.some((id) => reachesChange(type, id, seen));
  };
  const keys = [...new Set([...older.Package.keys(), ...newer.Package.keys()])].sort((a, b) => a - b);
  return keys
    .filter((key) => reachesChange("Package", key, new Set()))
    .map((key) => {
      const [before, after] = [older.Package.get(key), newer.Package.get(key)];
      return { kind: before ? (after ? "changed" : "removed") : "added", key, before, after };
    });
}

/** Returns some terms, each with the test that it stands for. */
function conditions(records) {
  const maintainer = ({ source }) => records.Maintainer.get(records.Source.get(source)?.maintainer);
  const words = ({ summary }) => summary.toLowerCase().match(/[a-z]+/g);
  return [
    [["equal", "maintainer", "Ada"], (p) => maintainer(p)?.name === "Ada"],
    [["startingWith", "maintainer", "Li"], (p) => maintainer(p)?.name.startsWith("Li")],
    [["equal", "since", DAYS[1]], (p) => maintainer(p)?.since === DAYS[1]],
    [["anyOf", "maintainer", ["Adam", "Lin", "Lin"]], (p) => ["Adam", "Lin"].includes(maintainer(p)?.name)],
    [["anyOf", "needs", new Set([0, 1, 2, 3n])], (p) => p.depends.some((id) => records.Package.get(id)?.size < 4)],
    [["equal", "tag", "game"], (p) => p.tags.includes("game")],
    [["anyOf", "tag", []], () => false],
    [["range", "tagOrder", "h"], (p) => p.tags.some((tag) => tag >= "h")],
    [["range", "size", 3, [9, 40]], (p) => p.size >= 3 && (p.size < 9 || (p.size === 9 && p.id < 40))],
    [["range", INDEXES[6], undefined, 5], (p) => p.size < 5],
    [["words", "text", "CHESS eng"], (p) => words(p).includes("chess") && words(p).some((w) => w.startsWith("eng"))],
  ];
}

const bySize = (records) => [...records].sort((a, b) => a.size - b.size || a.id - b.id);
const byKey = (changes) => [...changes].sort((a, b) => a.key - b.key);

function checkSearches(state, catalogue) {
  const [known, packages] = [conditions(catalogue.records), bySize(catalogue.records.Package.values())];
  const pairs = Array.from({ length: 12 }, () => [catalogue.pick(known), catalogue.pick(known)]);
  for (const chosen of [[], ...known.map((one) => [one]), ...pairs]) {
    const search = chosen.reduce((search, [[method, ...given]]) => search[method](...given), state.search(Package));
    const matches = packages.filter((record) => chosen.every(([, holds]) => holds(record)));
    assert.deepEqual(bySize(search), matches);
    for (const reverse of [false, true]) {
      const [ordered, found] = [search.select("id", "size").orderBy("size", { reverse }), []];
      for (let page = ordered.take(7); page.length > 0; ) {
        assert.equal(page.length, Math.min(7, matches.length - found.length));
        found.push(...page);
        const rest = ordered.after([found.at(-1).size, found.at(-1).id]);
        assert.equal(rest.count(), matches.length);
        page = rest.take(7);
      }
      assert.deepEqual(reverse ? found.reverse() : found, matches.map(({ id, size }) => ({ id, size })));
    }
  }
  for (const [[method, index, key], holds] of known.slice(0, 3)) {
    assert.deepEqual(bySize(state.index(index)[method.replace("equal", "find")](key)), packages.filter(holds));
  }
}

for (const packed of [false, true]) {
  test(`searches and deep changes equal a scan after deltas and a pin, packed: ${packed}`, async (t) => {
    const catalogue = await new Catalogue(t, packed ? 11 : 12).start();
    const consumer = await catalogue.dataset.open({ indexes: INDEXES, trackReferences: [Package], packed });
    const trackReferences = [{ type: "Package", except: ["Package.depends"] }];
    const shallow = await catalogue.dataset.open({ trackReferences });
    const history = [[catalogue.records, consumer.state, shallow.state]];
    let indirect = 0;
    for (const type of ["Maintainer", "Source", "Package", "Maintainer", "Package", "pin"]) {
      if (type === "pin") {
        catalogue.records = history[1][0];
        await Promise.all([consumer, shallow].map((one) => one.pin(history[1][1].version)));
      } else await catalogue.change(type);
      const [{ records }, { state }] = [catalogue, consumer];
      checkSearches(state, catalogue);
      for (const [older, previous, previousShallow] of history) {
        const deep = byKey(state.deepChangesSince(previous, Package));
        assert.deepEqual(deep, deepChanges(older, records, true));
        const found = shallow.state.deepChangesSince(previousShallow, "Package");
        assert.deepEqual(byKey(found), deepChanges(older, records, false));
        indirect += deep.length - [...state.changesSince(previous, Package)].length;
      }
      history.push([records, state, shallow.state]);
    }
    assert.ok(indirect > 0);
  });
}

test("a record without a key changes with its target", async (t) => {
  const dataset = new Dataset(t);
  const structs = `struct Brand $H.key(["id"]) { id @0 :Int32; name @1 :Text; }
    struct Sale $H.key([]) { brand @0 :Int32 $H.references("Brand"); }`;
  const Sale = ['{"brand":1}', '{"brand":2}'];
  const publish = (name) => dataset.declare(structs, { Brand: [`{"id":1,"name":"${name}"}`, '{"id":2}'], Sale });
  await publish("Acme");
  const consumer = await dataset.open({ trackReferences: "Sale" });
  const previous = consumer.state;
  await publish("Acme AB");
  const changes = [...(await consumer.refresh()).deepChangesSince(previous, "Sale")];
  assert.deepEqual(changes, [{ kind: "changed", key: undefined, before: { brand: 1 }, after: { brand: 1 } }]);
});

test("searches and tracking explain what does not fit", async (t) => {
  const { dataset, records } = await new Catalogue(t, 5).start();
  const { state } = await dataset.open({ indexes: INDEXES });
  const search = state.search("Package");
  assert.ok(search instanceof Search);
  assert.deepEqual([search.take(0).length, search.take(Infinity).length], [0, records.Package.size]);
  const key = [3];
  const kept = search.equal("size", key);
  key[0] = 99;
  assert.equal(kept.count(), [...records.Package.values()].filter(({ size }) => size === 3).length);
  for (const [run, message] of [
    [() => search.equal("tga", "game"), /no index tga/],
    [() => search.equal("name", "Ada"), /is on Maintainer, not on Package/],
    [() => search.range("tag", "a").count(), /sorted/],
    [() => search.orderBy("tag").take(1), /sorted/],
    [() => [...search.words("tag", "game")], /words/],
    [() => search.equal("size", "large").count(), /size/],
    [() => search.after(1), /call orderBy/],
    [() => search.orderBy("tagOrder").after("game").take(1), /key/],
    [() => state.deepChangesSince(state, "Package"), /track/],
  ]) {
    assert.throws(run, { code: "INVALID", message });
  }
  assert.throws(() => search.anyOf("tag", "game"), /needs a list of keys/);
  assert.throws(() => search.words("text", 1), TypeError);
  assert.throws(() => search.equal("tag").count(), TypeError);
  assert.throws(() => search.take(), TypeError);
  assert.throws(() => state.deepChangesSince("Package"), /deepChangesSince needs another state/);
  for (const [options, message] of [
    [{ indexes: [{ name: "m", type: "Package", fields: ["source.maintainer.nmae"] }] }, /nmae/],
    [{ indexes: [INDEXES[0]], types: ["Package", "Source"] }, /Maintainer/],
    [{ trackReferences: ["Pakage"] }, /Pakage/],
    [{ trackReferences: [{ type: "Package", except: ["Package.size"] }] }, /Package\.size/],
    [{ trackReferences: [{ type: "Package", exclude: [] }] }, /there is no option exclude/],
    [{ trackReferences: true }, /trackReferences must be/],
  ]) {
    await assert.rejects(dataset.open(options), message);
  }
});
