/// <reference lib="esnext.temporal" />
import { EventEmitter } from "node:events";

/** An `Int64` or `UInt64`: a number if it is a safe integer, and else a bigint. */
export type Int64 = number | bigint;

/**
 * A timestamp or a date. One without a zone is taken as UTC; `infinity` and `-infinity` are the last and first `Date`.
 * If the stored value is finer than a millisecond, `exact` has its text, and a search for this object uses that.
 */
export type Timestamp = Date & { readonly exact?: string };

/**
 * A record, or a struct or group within one: a plain object of your own, with the names that `hollowcast export` prints.
 *
 * | in the schema | in JavaScript |
 * |---|---|
 * | `Bool`, `Text`, `Data` | boolean, string, `Buffer` |
 * | floats, and integers of up to 32 bits | number |
 * | `Int64`, `UInt64` | {@link Int64} |
 * | enum | its name; a number if the schema has none for it |
 * | list, set, `$map`, `map(entries)` | array |
 * | `Void`, an empty optional value, a null pointer without a default | null |
 * | union | only the member that is set is a property |
 * | `timestamp`, `date` | {@link Timestamp} |
 * | `duration` | `Temporal.Duration`; beyond its limit of 285 million years, the stored count as a bigint |
 * | `bytes` | `Buffer` |
 * | `json` | the parsed value, in which an integer beyond the safe ones is a bigint |
 * | `map` | object |
 * | `ip`, `network` | string. Keys and searches take any spelling, and an `ip` also as an integer. |
 * | `decimal`, `time`, `uuid` and other labels | as stored |
 */
// eslint-disable-next-line @typescript-eslint/no-explicit-any -- Without a shape, only the program knows the fields.
export type Fields = Record<string, any>;

/**
 * The value of a field of a key, in the form that records have it. An enum may also be a number. A timestamp, date,
 * time or duration may also be a text in ISO 8601 or a value of Temporal, but a duration cannot be a number.
 * A moment for a `date` must be midnight in UTC, except in the bound of a range.
 */
export type KeyValue = string | number | bigint | boolean | Uint8Array | Moment | Temporal.PlainTime | Temporal.Duration;

/** What finds a timestamp or a date. A value without a zone is taken as UTC. */
export type Moment = Timestamp | Temporal.Instant | Temporal.ZonedDateTime | Temporal.PlainDateTime | Temporal.PlainDate;

/** A key of several fields is an array. */
export type Key = KeyValue | readonly KeyValue[];

/** The result of a scan or a search. It has the helpers of iterators, such as `map`, `take` and `toArray`. */
export type RecordIterator<T> = IterableIterator<T> & ArrayIterator<T>;

/** The values to search for in an index: one, or an array with one for each field. */
export type IndexKey = KeyValue | null | readonly (KeyValue | null)[];

/**
 * What a program expects of a type, whose records are `R` and whose keys are `K`. `hollowcast generate ts` writes shapes.
 *
 * The name of a field is dotted, and leads through groups, structs and lists of structs. Its type is written as
 * `hollowcast publish` prints it or its `--column` takes it: `"Int64"`, `"List(Text)"`, `"timestamp"`, `"decimal(9,2)"`.
 * A field with a logical type also has its stored type, or both: `"Text timestamp"`. A `?` does not count.
 *
 * In a `complete` shape, a stored type needs its logical type if that changes the form in {@link Fields}. Only that form
 * is then compared, and that an `int(N)` has no more bits.
 */
export interface Shape<R = Fields, K = Key> {
  /** The name of the type. */
  readonly name: string;
  /** The names of the fields of the key, in order. */
  readonly key?: readonly string[];
  /** The fields that a version must have, with their types. In `require`, it must also populate them. Null stays null. */
  readonly fields?: Readonly<Record<string, string>>;
  /** Fields that a version may lack or no longer populate. They then read as null. Another type is refused. */
  readonly optional?: Readonly<Record<string, string>>;
  /** The fields that must be references, with the types that they refer to, such as `{ brand: "Brand" }`. */
  readonly references?: Readonly<Record<string, string>>;
  /**
   * Whether all fields are listed, as in generated code. An optional field may then not be dropped, or be missing beside
   * an unlisted one, as after a renaming. Whole records of an earlier version lack its property. The fields of `fields`
   * may not be optional values, but need not be populated, because the program may not read them.
   */
  readonly complete?: boolean;
  /** A further test, which throws to refuse the version. */
  readonly check?: (table: Table) => void;
  /** Only tells TypeScript about `R` and `K`. It is never set. */
  readonly types?: { readonly record: R; readonly key: K };
}

/** Declares an index, whose records are `R`. */
export interface IndexDefinition<R = Fields> {
  readonly name: string;
  readonly type: string | Shape<R, unknown>;
  /**
   * Dotted names, also through lists. A record has a key for each element of a list. In a hash or sorted index, all
   * names can follow the same references, as in `"source.maintainer.name"`. `"summary:words"` gives a key for each word
   * of a text, for {@link Search.words}.
   */
  readonly fields: readonly string[];
  /**
   * `"unique"` refuses versions with duplicates, and `"sorted"` also finds ranges and prefixes. Default: `"hash"`.
   *
   * `"interval"` finds the records that contain a value. Its fields are the first and the last value, of which a null
   * one is open; or one `network`; or one text, which is a prefix. Fields that must be equal come first, and `:exclusive`
   * excludes a start or an end: `["sku", "from", "until:exclusive"]` is asked with `[sku, day]`. After such fields, a
   * network is `"FIELD:network"` and a prefix `"FIELD:prefix"`.
   */
  readonly kind?: "hash" | "unique" | "sorted" | "interval";
  /** Lets texts match in any letter case, by Unicode's simple case folding. */
  readonly ignoreCase?: boolean;
}

/** A type whose references are tracked, perhaps without some of them, such as `"Package.depends"`. */
export type TrackedType =
  | string
  | Shape<unknown, unknown>
  | { readonly type: string | Shape<unknown, unknown>; readonly except?: readonly string[] };

/** The options of {@link open}. `D` is the result of {@link derive}. */
export interface Options<D = unknown> {
  /**
   * Joins the fleet under the name of the program, which all its instances share. A member reports its version and its
   * trouble, and rollouts count it. If its process dies twice within a minute of showing a version, it starts with the
   * version before. An exit with code 0, 130 or 143 is no death, but a signal is; see {@link leaveOnSignal}.
   */
  name?: string;
  /**
   * Listens for `SIGTERM` and `SIGINT`, so that they count as no death of any consumer of the process. Unless the program
   * has a listener too, the consumers then leave the fleet, and the signal ends the process as it would have.
   *
   * Only the main thread gets signals. If it opens no consumer, let it call `process.exit(0)` at a signal.
   */
  leaveOnSignal?: boolean;
  /** The label `dataset` of the {@link Consumer.metrics}. Default: the last part of the URL. */
  metricsName?: string;
  /** The part of the fleet that the consumer belongs to. Default: the variable `HOLLOWCAST_RING`. */
  ring?: string;
  /** Loads only these types. */
  types?: readonly string[];
  /**
   * Holds only one part of these types: the keys in range `index` of `count`, counted from 0. Other types stay whole.
   * `count` is a power of two up to 64, and the dataset must be published with at least as many `--parts`.
   */
  part?: { readonly index: number; readonly count: number; readonly types: readonly string[] };
  indexes?: readonly IndexDefinition<unknown>[];
  /** The types for {@link State.deepChangesSince}. */
  trackReferences?: TrackedType | readonly TrackedType[];
  /** Refuses versions that do not have these shapes, and names the field. */
  require?: readonly Shape<unknown, unknown>[];
  /**
   * A test that each version must pass before the program sees it. To refuse the version, throw, reject or return false:
   * the old state stays in use, the fleet learns the reason, and a rollout is aborted.
   *
   * `previous` is undefined at the start and on the way to an older version. The test must not wait for its consumer.
   */
  accept?: (next: State, previous: State | undefined) => unknown;
  /**
   * Computes {@link State.derived} before each switch, also to an older version. `value` and `previous` are undefined
   * at the start. Do not change `value`, because the old state still has it.
   *
   * It runs after {@link accept}, can be async, and must not wait for its consumer. After an error, the consumer
   * keeps its version. It tries again after a pause, and at once after `refresh` or a new pin.
   */
  derive?(value: D | undefined, next: State<undefined>, previous: State<D> | undefined): D | PromiseLike<D>;
  /** Starts at this version and stays there, as after {@link Consumer.pin}. */
  version?: number;
  /** The milliseconds between two looks at the store. Default: 10,000. */
  pollInterval?: number;
  /** The fewest milliseconds between two new versions. Pins, take-backs and waits are not paced. Default: 0. */
  pace?: number;
  /** The URL of a bus that announces versions, such as `nats://host:4222`. Default: the variable `HOLLOWCAST_BUS`. */
  bus?: string;
  /** Default: the variable `HOLLOWCAST_STATE_DIR`, or else the user's cache. */
  stateDirectory?: string;
  /** The size and permissions of the state directory. */
  stateOptions?: StateOptions;
  /**
   * Holds the rows packed, in much less memory. Default: the variable `HOLLOWCAST_PACKED`, or else whether the dataset
   * has packed snapshots.
   */
  packed?: boolean;
  /** The file with the public keys of signed datasets. Default: the variable `HOLLOWCAST_TRUST`. */
  trust?: string;
  /** Settings of the store, such as `aws_region`. They prevail over the environment. */
  storageOptions?: Readonly<Record<string, string>>;
  /**
   * Limits the whole of {@link open} in milliseconds, including a download. A host that has an older version then
   * serves it. Default: 30,000 for a first version to appear, and no limit on its download.
   */
  wait?: number;
  /** Ends the wait of {@link open}. Afterwards, it has no effect. */
  signal?: AbortSignal;
}

/** Each option prevails over its variable, such as `HOLLOWCAST_STATE_LIMIT` or `HOLLOWCAST_STATE_FILE_MODE`. */
export interface StateOptions {
  /** The size beyond which old data is deleted, in bytes or as in `"2GiB"`. Default: in proportion to the data in use. */
  budget?: string | number;
  /** The size that all files never exceed. A version that does not fit is refused. Default: none. */
  limit?: string | number;
  /** The permissions of new folders. Default: `0o750`, limited by the umask. */
  directoryMode?: string | number;
  /** The permissions of new files. Default: `0o440`, limited by the umask. */
  fileMode?: string | number;
  /** The number of the group of new folders and files. */
  group?: string | number;
}

/**
 * Follows the dataset at a URL, such as `./data/movies` or `s3://bucket/movies`.
 *
 * Resolves as soon as there is a state: the current version, or the one that the host served last if the store does not
 * answer soon.
 */
export function open<D = unknown>(url: string | URL, options?: Options<D>): Promise<Consumer<D>>;

/**
 * As `JSON.stringify`, but spells values as `hollowcast export` does: a bigint as a number with all its digits, bytes in
 * base64, a date without a time, and `NaN` and the infinities as texts. It also takes tables, iterators, sets and maps, and
 * gives an error its message. A duration becomes a text such as `"PT1.5S"`, and a `Float32` has the digits of a number.
 * `hollowcast publish` reads the result as the same record.
 */
export function stringify(value: unknown): string;

/** Returns the {@link Consumer.metrics} of some consumers in the text format of Prometheus. */
export function metricsText(consumers: Consumer | Iterable<Consumer>): string;

export interface MetricFamily {
  name: string;
  kind: "gauge" | "counter" | "histogram";
  help: string;
  /** Those of a histogram have the endings `_bucket`, `_sum` and `_count`. */
  samples: { name: string; labels: Record<string, string>; value: number }[];
}

export interface ConsumerEvents<D = unknown> {
  /** The consumer has moved to another version. {@link State.changesSince} tells what has changed. */
  change: [state: State<D>, previous: State<D>];
  /** A refresh has failed. The consumer keeps its state and tries again. Without a listener, this is a process warning. */
  failure: [error: HollowcastError];
}

/** Keeps the current version of a dataset in memory, until it is closed. It does not keep the process alive. */
export class Consumer<D = unknown> extends EventEmitter<ConsumerEvents<D>> {
  private constructor();
  /** The current version. It changes only between two turns of the event loop. */
  readonly state: State<D>;
  /** Tells how current the state is. */
  status(): Status;
  /** Tells whether the rows are {@link Options.packed packed} yet; undefined for a consumer of plain rows. */
  packing(): "packing" | "packed" | undefined;
  /** The metrics that `hollowcast serve` has for a dataset, under the same names. A closed consumer has none. */
  metrics(): MetricFamily[];
  /** Prepares a field as {@link Table.field} does, but the result always reads the current version. */
  field<R, K, F extends keyof R & string>(type: Shape<R, K>, name: F): Field<R[F], K>;
  field<V = Fields[string]>(type: string, name: string): Field<V>;
  /**
   * Looks for a new version now. After an error, the state stays in use.
   *
   * When the timeout expires, it rejects with an error that has the name `"TimeoutError"` and the code `"UNAVAILABLE"`.
   * The refresh then continues in the background, as it does after an abort.
   */
  refresh(options?: RefreshOptions): Promise<State<D>>;
  /** Moves this consumer to a version, and keeps it there until {@link unpin}. */
  pin(version: number): Promise<State<D>>;
  /** Ends the pin and refreshes. */
  unpin(): Promise<State<D>>;
  /**
   * Resolves as soon as the state contains a write to the source of the dataset. `position` is a token of the key-value
   * store, or an LSN of PostgreSQL such as `0/16B3748`.
   *
   * Rejects with `"INVALID"` if the dataset has another source, with `"CONFLICT"` if a pin or a stopped rollout holds the
   * write back, and with `"UNAVAILABLE"` when the time is over.
   */
  waitForPosition(position: string, options?: WaitOptions): Promise<State<D>>;
  /** Complains about the current version, so that its rollout is aborted. That needs a name. */
  reportProblem(message: string): void;
  /** Lets the consumer keep the process alive, as a timer does. */
  ref(): this;
  /** Undoes {@link ref}. */
  unref(): this;
  /** Leaves the fleet and stops following. States, tables and iterators stay valid. */
  close(): Promise<void>;
  [Symbol.asyncDispose](): Promise<void>;
}

export interface RefreshOptions {
  /** In milliseconds. Default: no limit. */
  timeout?: number;
  signal?: AbortSignal;
}

export interface WaitOptions {
  /** In milliseconds. Default: 60,000. */
  timeout?: number;
  signal?: AbortSignal;
}

export interface Status {
  /** When the store last confirmed the state as the one to serve. */
  confirmedAt: Date;
  /** The milliseconds since then. */
  age: number;
  /** The newest version of the dataset. */
  newest: number;
  /** The version that this consumer should have. */
  target: number;
  /** Why the target is not the newest version. */
  hold: "pinned" | "held-back" | "rolling-out" | "halted" | "taken-back" | undefined;
  /** Why the last refresh failed. */
  error: HollowcastError | undefined;
  /**
   * The fields that the program names in a shape, a `select`, a {@link Field} or an index, and that the version does not
   * fill, such as `"Item.price"`, sorted. They read as null, 0 or another default.
   */
  unfilledFields: string[];
}

/** One version of a dataset. It never changes, so all that is read from it belongs together. */
export class State<D = unknown> {
  private constructor();
  readonly version: number;
  /** The tags that the producer gave the version. */
  readonly tags: Readonly<Record<string, string>>;
  /** All fields that the producer of this version no longer writes, such as `"Item.price"`, sorted. */
  readonly unfilledFields: readonly string[];
  /** The names of all loaded types, sorted. */
  readonly types: readonly string[];
  /** The result of {@link Options.derive}. The `next` state that `accept` and `derive` get has none yet. */
  readonly derived: D;
  /** Returns the records of a type. Throws if the version lacks it, or does not have the shape. */
  table<R = Fields, K = Key>(type: string | Shape<R, K>): Table<R, K>;
  /** Returns an index of {@link Options.indexes}. */
  index<R = Fields>(index: string | IndexDefinition<R>): Index<R>;
  /** Returns an index with the records of a shape. Throws if it is on another type. */
  index<R>(name: string, type: Shape<R, unknown>): Index<R>;
  /** Begins a search that combines indexes of a type. */
  search<R = Fields>(type: string | Shape<R, unknown>): Search<R>;
  /**
   * Iterates over the records of a type that differ from those of another state, in no particular order. The states may be
   * any number of versions apart, in either direction. A type that only one of them has is empty in the other.
   *
   * After deltas, this reads only the records that have changed since the last compaction. After a snapshot, it reads all.
   * Throws `"CORRUPT"` if a file of either state was truncated.
   */
  changesSince<R = Fields, K = Key>(previous: State, type: string | Shape<R, K>): RecordIterator<Change<R, K>>;
  /**
   * As {@link changesSince}, but a record is also `"changed"` if its references lead to a record that was added,
   * removed or changed, in any number of steps. Its `before` and `after` are then equal. Throws unless the type is in
   * {@link Options.trackReferences}.
   */
  deepChangesSince<R = Fields, K = Key>(previous: State, type: string | Shape<R, K>): RecordIterator<Change<R, K>>;
}

/**
 * A record that differs between two states. In a type without a key, `key` is undefined, and a record is `"changed"`
 * only through its references.
 */
export type Change<R = Fields, K = Key> =
  | { kind: "added"; key: K; before: undefined; after: R }
  | { kind: "removed"; key: K; before: R; after: undefined }
  | { kind: "changed"; key: K; before: R; after: R };

/** The records of one type in one version. A key of the wrong type throws a `TypeError`. */
export class Table<R = Fields, K = Key> implements Iterable<R> {
  private constructor();
  readonly name: string;
  /** The number of records. */
  readonly size: number;
  /** The names of the fields of the key. A type without a key has only scans and indexes. */
  readonly key: readonly string[];
  /**
   * The {@link Options.part} that the table holds; undefined if it is whole. Size, scans and indexes cover the part, and
   * each lookup of another key throws a {@link HollowcastError} with the code `"FOREIGN_KEY"`.
   */
  readonly part: { readonly index: number; readonly count: number } | undefined;
  /** Tells to which of `count` parts a key belongs in this version. The default is the count of {@link part}. */
  partOf(key: K, count?: number): number;
  /**
   * Returns this table with records that have only these top-level fields. The others are neither unpacked nor
   * converted, so lookups and scans are much faster. A state remembers the last 64 selections of each table, so you
   * can call this in each request. Throws if the version lacks a field.
   */
  select<F extends keyof R & string>(...fields: readonly F[]): Table<Pick<R, F>, K>;
  select<F extends keyof R & string>(fields: readonly F[]): Table<Pick<R, F>, K>;
  get(key: K): R | undefined;
  has(key: K): boolean;
  getMany(keys: Iterable<K>): (R | undefined)[];
  /** Prepares a field, to read it without the rest of its record. A dotted name leads through groups and structs. */
  field<F extends keyof R & string>(name: F): Field<R[F], K>;
  field<V = unknown>(name: `${string}.${string}`): Field<V, K>;
  /** Describes the field with a dotted name, as in a {@link Shape}. */
  describe(name: string): FieldDescription | undefined;
  /**
   * Finds the record that a field of `record` refers to; the schema must declare the reference. The result is undefined
   * for a null or dangling reference, and an array for each list on the way.
   */
  follow<T = Fields | undefined>(record: R, name: string): T;
  /** Iterates over all records, in no particular order. */
  [Symbol.iterator](): RecordIterator<R>;
}

export interface FieldDescription {
  /** Such as `"List(Text)"`. A group has the type `"group"`. */
  type: string;
  /** The logical type, such as `"timestamp(us,utc)"`. */
  label: string | undefined;
  /** Whether the field is an optional value or a member of a union. */
  isOptional: boolean;
  /** The type whose key the field holds. */
  references: string | undefined;
}

/** One field of the records of a type. This is the fastest way to read: a number takes one native call and no object. */
export class Field<V = Fields[string], K = Key> {
  private constructor();
  /** Returns undefined if there is no such record, and null if the record has no value. */
  get(key: K): V | undefined;
}

/** Finds the records of one version by other fields than their key. A record is found once for each key that matches. */
export class Index<R = Fields> {
  private constructor();
  /** The name of the type of the records. */
  readonly type: string;
  /** Returns this index with records that have only these top-level fields, as {@link Table.select} does. */
  select<F extends keyof R & string>(...fields: readonly F[]): Index<Pick<R, F>>;
  select<F extends keyof R & string>(fields: readonly F[]): Index<Pick<R, F>>;
  /** Returns the first record that {@link find} would return. */
  get(key: IndexKey, options?: ScanOptions): R | undefined;
  /**
   * Iterates over the records whose fields have these values. A sorted index needs only the leading ones.
   *
   * An index of intervals takes one value after those of the fields that must be equal, and finds the records that
   * contain it. The innermost is first: the one that begins last, and of those the one that ends first.
   *
   * Only a sorted index takes the option `reverse`.
   */
  find(key: IndexKey, options?: ScanOptions): RecordIterator<R>;
  /** As {@link find} on a sorted index, but a text in the last value is a prefix. Without values, it finds all records. */
  startingWith(key?: IndexKey, options?: ScanOptions): RecordIterator<R>;
  /**
   * Iterates over a sorted index in ascending order, from one key up to another one, which is left out. A bound needs only
   * the leading values, and undefined is no bound. Without a lower bound, nulls are skipped.
   */
  range(from?: IndexKey, to?: IndexKey, options?: ScanOptions): RecordIterator<R>;
}

/**
 * The records of one version that meet all conditions, each once. Each condition names an index of their type.
 *
 * Methods return a new search, so you can keep one and refine it in several ways. Nothing is read before {@link count},
 * {@link take} or a loop, and these throw if a key or the kind of an index does not fit.
 */
export class Search<R = Fields> implements Iterable<R> {
  private constructor();
  /** Keeps the records with this key. A sorted index needs only the leading values. */
  equal(index: string | IndexDefinition<unknown>, key: IndexKey): Search<R>;
  /** Keeps the records with one of these keys. Without keys, nothing matches. */
  anyOf(index: string | IndexDefinition<unknown>, keys: Iterable<IndexKey> & object): Search<R>;
  /** As {@link equal} on a sorted index, but a text in the last value is a prefix. */
  startingWith(index: string | IndexDefinition<unknown>, key: IndexKey): Search<R>;
  /** Keeps the records from one key up to another one, which is left out; see {@link Index.range}. */
  range(index: string | IndexDefinition<unknown>, from?: IndexKey, to?: IndexKey): Search<R>;
  /**
   * Keeps the records that have all words of a text in any letter case, by an index on `"FIELD:words"`. In a sorted
   * index, the last word is a prefix.
   */
  words(index: string | IndexDefinition<unknown>, text: string): Search<R>;
  /** Returns the records in the order of a sorted index. This replaces an earlier order and its {@link after}. */
  orderBy(index: string | IndexDefinition<unknown>, options?: ScanOptions): Search<R>;
  /**
   * Begins behind the record with this key in the index of {@link orderBy}, such as the last one of a page. That index
   * must include the primary key. The key stays valid in other versions and processes. Only a key with JSON
   * needs its record, and throws without it.
   */
  after(key: IndexKey): Search<R>;
  /** Returns this search with records that have only these top-level fields, as {@link Table.select} does. */
  select<F extends keyof R & string>(...fields: readonly F[]): Search<Pick<R, F>>;
  select<F extends keyof R & string>(fields: readonly F[]): Search<Pick<R, F>>;
  /** Returns the number of all matches, whatever {@link after} says, without making their records. */
  count(): number;
  /** Returns the first records. */
  take(limit: number): R[];
  /** Iterates over the records. Without {@link orderBy}, they have no particular order. */
  [Symbol.iterator](): RecordIterator<R>;
}

export interface ScanOptions {
  /** Returns the same records, but begins with the highest key. */
  reverse?: boolean;
}

export class HollowcastError extends Error {
  private constructor();
  /** After `"UNAVAILABLE"`, try again later. `"INVALID"` is a wrong option or name, or a version that the program refuses. */
  readonly code: "NOT_FOUND" | "UNAVAILABLE" | "INVALID" | "CORRUPT" | "UNTRUSTED" | "CONFLICT" | "CLOSED" | "FOREIGN_KEY" | (string & {});
}
