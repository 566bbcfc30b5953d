// Runs as a bundle. One in CommonJS cannot await at the top level.
import { open } from "hollowcast";

open("./items").then((consumer) => {
  const items: IterableIterator<{ price: number }> = consumer.state.table<{ price: number }>("Item")[Symbol.iterator]();
  console.log(items.next().value.price);
});
