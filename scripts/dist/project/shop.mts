// Prints the title of a record, and the type of the helper for tests.
import { open } from "hollowcast";
import { TestDataset } from "hollowcast/testing";
import { Item, shapes } from "./tables.js";

const consumer = await open(process.argv[2], { require: shapes });
console.log(consumer.state.table(Item).get("T-1")?.title, typeof TestDataset);
await consumer.close();
