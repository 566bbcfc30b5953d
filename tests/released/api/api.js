// Prints the API of the package in the given folder, with one promise on each line: what it declares for TypeScript,
// and which of the declared exports and members exist at run time.
"use strict";

const { readFileSync } = require("node:fs");
const { join } = require("node:path");
const ts = require("typescript");

const folder = process.argv[2];
const printer = ts.createPrinter({ removeComments: true });

const text = (node) => printer.printNode(ts.EmitHint.Unspecified, node, node.getSourceFile()).replace(/\s+/g, " ");
const has = (node, flag) => (ts.getCombinedModifierFlags(node) & flag) !== 0;
const generics = (node) => (node.typeParameters ? `<${node.typeParameters.map(text).join(", ")}>` : "");

/** A returned RecordIterator is also an IterableIterator, which bindings/node/test/types.mts checks. */
const promisedTypes = (type) => new Set([type, type.replace(/^RecordIterator</, "IterableIterator<")]);

/** Prints a function once for each number of arguments, and a choice of texts once for each text, so that both can grow. */
function printDeclaration(name, node) {
  const head = `${name}${node.questionToken ? "?" : ""}${generics(node)}`;
  if (node.parameters) {
    const inputs = node.parameters.map((input) => (input.dotDotDotToken ? "..." : "") + text(input.type));
    const required = node.parameters.filter((input) => !input.questionToken && !input.dotDotDotToken).length;
    for (let count = required; count <= inputs.length; count++) {
      const call = `${head}(${inputs.slice(0, count).join(", ")})`;
      if (node.type) promisedTypes(text(node.type)).forEach((type) => console.log(`${call}: ${type}`));
      else console.log(call);
    }
  } else if (node.type) {
    const isChoice = ts.isUnionTypeNode(node.type) && node.type.types.some((type) => text(type).startsWith('"'));
    for (const type of isChoice ? node.type.types : [node.type]) {
      console.log(`${head}${isChoice ? " can be" : ":"} ${text(type)}`);
    }
  } else {
    console.log(`${head} is ${ts.isClassDeclaration(node) ? "a class" : "an interface"}`);
    for (const clause of node.heritageClauses ?? []) {
      for (const type of clause.types) console.log(`${name} is ${text(type)}`);
    }
  }
}

function keyOf(member) {
  if (!member.name) return "constructor";
  return ts.isComputedPropertyName(member.name) ? Symbol[member.name.expression.name.text] : member.name.text;
}

function printModule(module, files, instances) {
  const exported = require(join(folder, files.default));
  const declarations = readFileSync(join(folder, files.types), "utf8");
  const source = ts.createSourceFile(files.types, declarations, ts.ScriptTarget.Latest, true);
  const statements = source.statements.filter((statement) => has(statement, ts.ModifierFlags.Export));
  for (const node of statements.flatMap((statement) => statement.declarationList?.declarations ?? statement)) {
    const [name, value] = [`${module} ${node.name.text}`, exported[node.name.text]];
    printDeclaration(name, node);
    if (value !== undefined) console.log(`${name} exists at run time`);
    const instance = value?.prototype && instances.find((instance) => instance instanceof value);
    if (value?.prototype && ts.isClassDeclaration(node) && !instance) {
      throw new Error(`${name} cannot be checked; add an instance of it to the list in ${__filename}`);
    }
    for (const member of (node.members ?? []).filter((member) => !has(member, ts.ModifierFlags.Private))) {
      const isStatic = has(member, ts.ModifierFlags.Static);
      const path = `${name}.${isStatic ? "static " : ""}${member.name ? text(member.name) : "constructor"}`;
      printDeclaration(path, member);
      if (instance && keyOf(member) in (isStatic ? value : instance)) console.log(`${path} exists at run time`);
    }
  }
}

async function main() {
  const { HollowcastError } = require(folder);
  const { TestDataset } = require(join(folder, "lib/testing.js"));
  const dataset = new TestDataset();
  try {
    await dataset.publish("Item", "id", [{ id: 1 }]);
    const consumer = await dataset.open({ indexes: [{ name: "byId", type: "Item", fields: ["id"] }] });
    const { state } = consumer;
    const table = state.table("Item");
    // Constructors set many properties, so a prototype would not tell whether they exist.
    const error = new HollowcastError("INVALID", "an example");
    const instances = [dataset, consumer, state, table, table.field("id"), state.index("byId"), error];
    for (const [path, files] of Object.entries(require(join(folder, "package.json")).exports)) {
      if (files.types) printModule(path.replace(".", "hollowcast"), files, instances);
    }
  } finally {
    await dataset.close();
  }
}

main();
