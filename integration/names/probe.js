// The readers in Node.js for table.py, which describes arguments and output.
"use strict";

const hollowcast = require("../../bindings/node");

const READERS = {
  snake: { shape: { optional: { unit_price: "Int64" } }, price: (items) => items.get(1).unit_price },
  camel: { shape: { optional: { unitPrice: "Int64" } }, price: (items) => items.get(1).unitPrice },
  require: { shape: { fields: { unitPrice: "Int64" } }, price: (items) => items.get(1).unitPrice },
  select: { price: (items) => items.select("unitPrice").get(1).unitPrice },
  field: { price: (items) => items.field("unitPrice").get(1) },
};

async function read({ shape, price }, url) {
  const consumer = await hollowcast.open(url, { wait: 0, require: [{ name: "Item", ...shape }] });
  try {
    return `${price(consumer.state.table("Item")) ?? 0}\t${consumer.status().unfilledFields.join()}`;
  } finally {
    await consumer.close();
  }
}

async function main() {
  for (const [reader, url] of process.argv.slice(2).map((request) => request.split("="))) {
    console.log(await read(READERS[reader], url).catch((error) => `error\t${error.message.replaceAll("\n", " ")}`));
  }
}

main();
