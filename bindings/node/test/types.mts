// tsc checks that the declarations accept and refuse these uses.
import { metricsText, open, stringify, type IndexDefinition, type Int64, type Shape } from "hollowcast";
import { TestDataset } from "hollowcast/testing";

interface Movie {
  id: Int64;
  title: string;
}

const Movie: Shape<Movie, Int64> = { name: "Movie", fields: { title: "Text" } };
const byTitle: IndexDefinition<Movie> = { name: "by_title", type: Movie, fields: ["title"] };

const dataset = await new TestDataset().publish("Movie", "id", [{ id: 1, title: "Up" }]);
await using consumer = await open(dataset.url, { require: [Movie], indexes: [byTitle] });
consumer.on("change", (state) => state.version satisfies number);

const movies = consumer.state.table(Movie);
export const titles: (string | undefined)[] = [
  movies.get(1n)?.title,
  movies.select("id", "title").get(1)?.title,
  consumer.state.index(byTitle).select(["title"]).get("Up")?.title,
  consumer.state.table("Movie").select("title").get(1)?.title,
  movies.field("title").get(1),
  consumer.field(Movie, "title").get(1),
  consumer.state.index(byTitle).get("Up")?.title,
  consumer.state.table("Movie").get(1)?.title,
  consumer.state.table("Movie").field("title").get(1),
];
consumer.on("change", (state, previous) => {
  for (const change of state.changesSince(previous, Movie)) {
    titles.push(change.kind === "removed" ? change.before.title : change.after.title, stringify(change.key satisfies Int64));
    // @ts-expect-error An added record has no old one.
    titles.push(change.before.title);
  }
});
for (const movie of consumer.state.index("by_title", Movie).range("A", undefined, { reverse: true })) {
  titles.push(movie.title, metricsText([consumer]), consumer.metrics()[0].samples[0].labels.dataset);
  // @ts-expect-error There is no such field.
  titles.push(movie.year);
}
titles.push(consumer.state.index(byTitle).find("Up").next().value.title);
export const found: IterableIterator<{ title: string }> = consumer.state.index(byTitle).find("Up");
titles.push(...consumer.state.index(byTitle).range("A").take(3).map((movie) => movie.title).toArray());
// @ts-expect-error The helpers of iterators keep the type of the records.
consumer.state.index(byTitle).find("Up").map((movie) => movie.year);
// @ts-expect-error The field is not selected.
titles.push(movies.select("id").get(1)?.title);
// @ts-expect-error The key is a number.
movies.get("1");
// @ts-expect-error There is no such field.
movies.field("year");
// @ts-expect-error The record may be absent.
export const title: string = movies.field("title").get(1);

const counting = await open<number>(dataset.url, {
  trackReferences: [Movie, { type: "Actor", except: ["Actor.movies"] }],
  derive: (count = 0, next, previous) => count + (previous ? [...next.deepChangesSince(previous, Movie)].length : 0),
});
counting.on("change", (state, previous) => state.derived - previous.derived);
export const inferred: string = (await dataset.open({ derive: async () => "text" })).state.derived;
const search = counting.state.search(Movie).anyOf(byTitle, ["Up"]).orderBy("by_title", { reverse: true }).after("Up");
titles.push(search.take(20)[0].title, ...[...search.select("title")].map((movie) => movie.title));
metricsText(counting);
// @ts-expect-error The field is not selected.
titles.push(search.select("id").take(1)[0].title);
// @ts-expect-error A string is no list of keys.
search.anyOf(byTitle, "Up");
