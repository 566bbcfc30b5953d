// Writes shapes as the lines of `hollowcast publish --declare` (docs/internals/agent.md).
"use strict";

const SCALAR = /^(Text|Data|Bool|U?Int(8|16|32|64)|Float(32|64))$/;

/**
 * Leaves out what the shapes do not tell, such as enums. The program infers that from the records.
 * @param {readonly import("./shape.js").Shape[]} shapes
 * @param {(type: string, field: string) => boolean} isLeftOut
 */
function declarationOf(shapes, isLeftOut) {
  /** @type {Map<string, Map<string, string>>} the line of each field of each struct */
  const structs = new Map();
  const tables = [];
  const keys = new Map(shapes.map(({ name, key }) => [name, key]));
  for (const shape of shapes) {
    // A reference needs its target in the same declaration.
    const declared = Object.entries(shape.references ?? {}).filter(([, target]) => keys.get(target));
    const references = Object.fromEntries(declared);
    const fields = fieldsOf({ ...shape, references }, keys).filter(({ name }) => !isLeftOut(shape.name, name));
    const key = shape.key?.map((field) => fields.find(({ name }) => name === field)?.path);
    if (key === undefined || key.includes(undefined)) continue;
    tables.push(["table", shape.name, shape.name, ...key].join(" "));
    for (const { struct, path, words, inner } of fields) {
      if (inner && !structs.has(inner)) structs.set(inner, new Map());
      structs.set(struct, (structs.get(struct) ?? new Map()).set(path, `field ${path} ${words}`));
    }
  }
  const lines = [...structs].flatMap(([name, fields]) => [`struct ${name}`, ...fields.values()]);
  return [...tables, ...lines].map((line) => `${line}\n`).join("");
}

/**
 * @param {import("./shape.js").Shape} shape
 * @param {Map<string, readonly string[] | undefined>} keys by type
 */
function fieldsOf({ name: root, fields = {}, optional = {}, references = {}, complete }, keys) {
  const listed = Object.entries({ ...fields, ...optional }).map(([name, text]) => {
    const [type, label = "-"] = text.replaceAll("?", "").split(" ");
    return { name, type, label, element: type.replace(/^(List\()*|\)*$/g, "") };
  });
  const holders = listed.filter(({ element }) => !SCALAR.test(element)).sort((a, b) => b.name.length - a.name.length);
  const holderOf = (/** @type {string} */ name) => holders.find((holder) => name.startsWith(`${holder.name}.`));
  const structs = new Set([root, ...listed.map(({ name }) => holderOf(name)?.element)]);
  /** @type {(name: string) => {struct: string, path: string}} */
  const placeOf = (name) => {
    const holder = holderOf(name);
    const own = encodeURIComponent(name.slice(holder ? holder.name.length + 1 : 0)).replace(/[.-]/g, escaped) || "%";
    if (holder?.type !== "group") return { struct: holder?.element ?? root, path: own };
    const { struct, path } = placeOf(holder.name);
    return { struct, path: `${path}.${own}` };
  };
  // A shape lists the fields of an optional struct as optional, but those that hold a key cannot be null.
  const heldKeys = listed
    .filter(({ name }) => Object.hasOwn(references, name))
    .flatMap(({ name, element }) => keys.get(references[name])?.map((field) => `${element}.${field}`));
  return listed.flatMap(({ name, type, label, element }) => {
    const isStruct = element !== "group" && structs.has(element);
    // Only in a complete shape is it certain what a dot means, and that a label has its arguments.
    const isKnown = isStruct ? complete : SCALAR.test(element) && (complete || (label === "-" && !name.includes(".")));
    const stored = isStruct ? type.replace(/[^()]+(?=\)|$)/, "Struct($&)") : type;
    const holder = holderOf(name);
    const holdsKey = holder && heldKeys.includes(holder.element + name.slice(holder.name.length));
    const presence = complete && (holdsKey || Object.hasOwn(fields, name)) ? "required" : "optional";
    const words = `${stored} ${presence} ${label}${Object.hasOwn(references, name) ? ` - ${references[name]}` : ""}`;
    return isKnown ? { name, inner: isStruct && element, ...placeOf(name), words } : [];
  });
}

/** @param {string} sign */
function escaped(sign) {
  return `%${sign.charCodeAt(0).toString(16).toUpperCase()}`;
}

module.exports = { declarationOf };
