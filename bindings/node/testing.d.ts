import { Consumer, Options, Shape } from "./index.js";

/**
 * A dataset in a temporary folder, for the tests of a program that reads one.
 * It needs the program `hollowcast`: the variable `HOLLOWCAST_PROGRAM`, or else the one in the `PATH`.
 */
export class TestDataset {
  /** With the context of a test of `node:test`, the dataset is closed when that test ends. */
  constructor(test?: { after(hook: () => unknown): unknown });
  /** The same with the context of a test of Vitest. */
  constructor(test: { onTestFinished(hook: () => Promise<void>): unknown });
  /** The folder of the dataset. */
  readonly url: string;
  /**
   * Gives the columns of later versions the types that generated code expects: pass its `shapes`. The first version then
   * has all their types, columns and references, also those that its records lack.
   */
  like(shapes: readonly Shape<unknown, unknown>[]): this;
  /** States types as `--column` does, such as `"price=decimal(9,2)"`. They prevail over those of {@link like}. */
  columns(type: string, ...columns: string[]): this;
  /**
   * Replaces the records of a type. They are written as JSON, with a bigint as a number and bytes in base64.
   * Unless its type is stated, a `Date` is a timestamp, and a column of integers is widened by its first fraction.
   * Resolves when all consumers of {@link open} have seen the new version, or have refused it.
   */
  publish(type: string, key: string | readonly string[], records: Iterable<object>): Promise<this>;
  /** Opens a consumer, which is closed with the dataset. */
  open<D = unknown>(options?: Options<D>): Promise<Consumer<D>>;
  /** Closes the consumers and deletes the folder. */
  close(): Promise<void>;
}
