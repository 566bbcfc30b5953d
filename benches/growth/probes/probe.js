// Measures the features of the library for Node.js. libraries.py describes arguments and output.
"use strict";

const { once } = require("node:events");
const hollowcast = require("../../../bindings/node");

/**
 * @param {string} feature
 * @param {number} calls
 * @param {() => unknown} call its last result is awaited
 */
async function report(feature, calls, call) {
  const began = performance.now();
  for (let done = 1; done < calls; done++) call();
  await call();
  console.log(`${feature}\t${(performance.now() - began) / 1000 / calls}`);
}

async function main() {
  const [url, calls, began] = [process.argv[2], Number(process.argv[3]), performance.now()];
  const consumer = await hollowcast.open(url);
  console.log(`start\t${(performance.now() - began) / 1000}`);
  const table = consumer.state.table("T0");
  const stocks = table.select("stock");
  await report("read one field", calls, () => stocks.get("K-0"));
  await report("read one record", calls, () => table.get("K-0"));
  await report("scan", 1, () => {
    let found = 0;
    for (const record of stocks) found += Number(Number(record.stock) < 0);
    return found;
  });
  console.log("waiting");
  await once(process.stdin, "data");
  process.stdin.destroy();
  await report("refresh of one record", 1, () => consumer.refresh());
  await consumer.close();
}

void main();
