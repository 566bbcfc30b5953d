"use strict";

const { EventEmitter } = process.getBuiltinModule("node:events");
const { addon, onEvent } = require("./addon.js");
const { leaveOnSignal } = require("./ending.js");
const { HollowcastError, errorOf, textOf } = require("./error.js");
const { Held, collect } = require("./held.js");
const { pinRequest, positionRequest, refreshRequest, settingsOf } = require("./options.js");
const { Requests, keepAlive } = require("./requests.js");
const { checkPopulated, checkShape, fieldNames, nameOf, needsOf } = require("./shape.js");
const { State } = require("./state.js");
const { Field } = require("./table.js");

/** @typedef {import("../index.js").Options} Options */
/** @typedef {import("./shape.js").Shape} Shape */

/** @type {Map<number, Consumer>} all that are not closed, by their handles */
const consumers = new Map();
let lastHandle = 0;

class Consumer extends EventEmitter {
  #handle = ++lastHandle;
  #requests = new Requests(this.#handle);
  /** @type {Shape[]} */
  #shapes = [];
  /** @type {Options["accept"]} */
  #accept;
  /** @type {Options["derive"]} */
  #derive;
  /** @type {Map<number | null, unknown>} the values of the current state and of later ones, by their question */
  #values = new Map();
  /** @type {{held: Held, state: State} | undefined} undefined until the consumer has started */
  #current;
  /** @type {Map<string, {type: string | Shape, name: string, field: Field}>} those that follow the current state */
  #fields = new Map();
  /** @type {Error | undefined} */
  #error;
  /** @type {{status: string, done: Promise<void>} | undefined} */
  #closed;

  static {
    onEvent((event) => {
      if (event.kind === "shortage") return void collect().finally(addon.collected);
      if (event.kind === "warning") return process.emitWarning(event.message, "HollowcastWarning");
      const consumer = consumers.get(event.consumer);
      if (consumer !== undefined) consumer.#receive(event);
      else if ("question" in event) void answer(event, () => undefined);
    });
  }

  /**
   * @param {string | URL} url
   * @param {Options} options
   */
  static async open(url, options = {}) {
    const [settings, consumer] = [settingsOf(url, options), new Consumer()];
    const shapesOfIndexes = (options.indexes ?? []).flatMap(({ type }) => (typeof type === "string" ? [] : [type]));
    consumer.#shapes = [...(options.require ?? []), ...shapesOfIndexes];
    consumer.#accept = options.accept;
    consumer.#derive = options.derive;
    const hasTests = consumer.#shapes.length > 0 || options.accept !== undefined;
    const namedFields = consumer.#shapes.map((shape) => [shape.name, fieldNames(shape)]);
    const needs = consumer.#shapes.flatMap(needsOf);
    consumers.set(consumer.#handle, consumer);
    if (options.leaveOnSignal) leaveOnSignal();
    try {
      await consumer.#requests.send({ do: "open", ...settings, hasTests, namedFields, needs }, options.signal);
    } catch (error) {
      // The signal may have come just after the start.
      await consumer.#requests.send({ do: "close" }).catch(() => {});
      consumer.#forget();
      throw error;
    }
    consumer.#catchUp();
    // The start has fallen back on the version that this host served last.
    if (consumer.#error !== undefined) process.emitWarning(consumer.#error);
    return consumer;
  }

  get state() {
    return /** @type {{state: State}} */ (this.#current).state;
  }

  status() {
    const json = this.#closed?.status ?? addon.status(this.#handle);
    const { confirmedAt, newest, target, hold, unfilledFields } = JSON.parse(json);
    const age = Math.max(Date.now() - confirmedAt, 0);
    const error = this.#error;
    return { confirmedAt: new Date(confirmedAt), age, newest, target, hold: hold ?? undefined, error, unfilledFields };
  }

  packing() {
    return JSON.parse(this.#closed?.status ?? addon.status(this.#handle)).packing ?? undefined;
  }

  metrics() {
    return JSON.parse(addon.metrics(this.#handle));
  }

  /** @param {Consumer | Iterable<Consumer>} some */
  static metricsText(some) {
    const all = some instanceof Consumer ? [some] : [...some];
    if (!all.every((one) => one instanceof Consumer)) throw new TypeError("metricsText needs consumers");
    return addon.metricsText(all.map((consumer) => consumer.#handle));
  }

  /**
   * @param {string | Shape} type
   * @param {string} name
   */
  field(type, name) {
    const current = this.state.table(type).field(name);
    // By name, so that a shape which is made anew for each call leaks nothing.
    const key = JSON.stringify([nameOf(type), name]);
    const live = this.#fields.getOrInsertComputed(key, () => ({ type, name, field: new Field(current) }));
    if (typeof type !== "string") live.type = type;
    Field.redirect(live.field, current);
    return live.field;
  }

  /** @param {import("../index.js").RefreshOptions} options */
  async refresh(options = {}) {
    return this.#request(refreshRequest(options), options.signal);
  }

  /** @param {number} version */
  async pin(version) {
    return this.#request(pinRequest(version));
  }

  unpin() {
    return this.#request({ do: "unpin" });
  }

  /**
   * @param {string} position
   * @param {import("../index.js").WaitOptions} options
   */
  async waitForPosition(position, options = {}) {
    return this.#request(positionRequest(position, options), options.signal);
  }

  /** @param {string} message */
  reportProblem(message) {
    if (this.#current && !this.#closed) addon.reportProblem(this.#handle, this.#current.held.handle, textOf(message));
  }

  ref() {
    keepAlive(this, !this.#closed);
    return this;
  }

  unref() {
    keepAlive(this, false);
    return this;
  }

  close() {
    if (this.#closed === undefined) {
      this.#requests.cancelAll(closedError());
      const done = this.#requests.send({ do: "close" }).finally(() => this.#forget());
      this.#closed = { status: addon.status(this.#handle), done };
      this.#current?.held.retire();
      this.unref();
    }
    return this.#closed.done;
  }

  [Symbol.asyncDispose]() {
    return this.close();
  }

  /**
   * @param {object} request
   * @param {AbortSignal} [signal]
   */
  async #request(request, signal) {
    if (this.#closed) throw closedError();
    await this.#requests.send(request, signal);
    return this.state;
  }

  #forget() {
    consumers.delete(this.#handle);
    // A test that never ends must not keep a thread of the addon.
    addon.answer(this.#handle);
  }

  /** @param {import("./addon.js").Event} event */
  #receive(event) {
    if ("question" in event) {
      return void answer(event, (next, previous) => {
        const [state, before] = [this.#stateOf(next), previous && this.#stateOf(previous)];
        return event.kind === "test" ? this.#test(state, before) : this.#deriveValue(event.question, state, before);
      });
    }
    const isFollowing = this.#current !== undefined && !this.#closed;
    if (isFollowing) this.#catchUp();
    if (event.kind === "done") this.#requests.settle(event.request, event.failure);
    if (event.kind !== "refreshed") return;
    const [before, error] = [this.#error, event.failure ? errorOf(event.failure) : undefined];
    this.#error = error;
    if (error === undefined || !isFollowing) return;
    if (this.listenerCount("failure") > 0) this.#tell("failure", error);
    else if (error.message !== before?.message) process.emitWarning(error);
  }

  /**
   * @param {State} next
   * @param {State | undefined} previous
   */
  #test(next, previous) {
    for (const shape of this.#shapes) {
      checkShape(
        next.table(shape.name),
        shape,
        previous?.types.includes(shape.name) ? previous.table(shape.name) : undefined,
      );
      checkPopulated(next.table(shape.name), shape);
    }
    const accept = this.#accept;
    return accept?.(/** @type {any} */ (next), /** @type {any} */ (previous));
  }

  /**
   * @param {number} question
   * @param {State} next
   * @param {State | undefined} previous
   */
  async #deriveValue(question, next, previous) {
    const derive = /** @type {(...given: unknown[]) => unknown} */ (this.#derive);
    try {
      this.#values.set(question, await derive(previous?.derived, next, previous));
    } catch (error) {
      throw new Error(`derive has failed: ${textOf(error)}`, { cause: error });
    }
  }

  /** @param {Held} held */
  #stateOf(held) {
    return new State(held, this.#shapes, this.#values.get(held.description.derived));
  }

  /** Switches to the state that the addon has now. */
  #catchUp() {
    const previous = this.#current;
    const json = addon.current(this.#handle, previous?.held.handle);
    if (json === undefined) return;
    const { state: description, isChange } = JSON.parse(json);
    const held = new Held(description);
    const state = this.#stateOf(held);
    this.#current = { held, state };
    // Each switch derives anew, so the addon never returns to an earlier value.
    for (const question of this.#values.keys()) {
      if (Number(question) < description.derived) this.#values.delete(question);
    }
    if (previous === undefined) return;
    previous.held.retire();
    this.#fields.forEach(({ type, name, field }) => Field.redirect(field, fieldOrError(state, type, name)));
    if (isChange) this.#tell("change", state, previous.state);
  }

  /**
   * Emits an event. A listener that throws or rejects causes a warning, and stops neither the others nor the process.
   * @param {string} event
   * @param {unknown[]} values
   */
  #tell(event, ...values) {
    for (const listener of this.rawListeners(event)) {
      const listen = async () => listener.apply(this, values);
      listen().catch((error) =>
        process.emitWarning(`a listener for "${event}" has failed: ${textOf(error)}`, "HollowcastWarning"),
      );
    }
  }
}

function closedError() {
  return new HollowcastError("CLOSED", "the consumer is closed");
}

/**
 * Tests a version or derives its value, and gives the addon the verdict.
 * @param {import("./addon.js").Event & {kind: "test" | "derive"}} event
 * @param {(next: Held, previous: Held | undefined) => unknown} test
 */
async function answer({ consumer, question, next, previous }, test) {
  const held = (previous === null ? [next] : [next, previous]).map((description) => new Held(description));
  /** @type {string | undefined} */
  let objection;
  try {
    const verdict = await test(held[0], held[1]);
    if (verdict === false) objection = "accept returned false";
  } catch (error) {
    objection = textOf(error);
  }
  addon.answer(consumer, question, objection);
  held.forEach((state) => state.retire());
}

/**
 * Returns a field, or one that throws the reason why the state lacks it.
 * @param {State} state
 * @param {string | Shape} type
 * @param {string} name
 */
function fieldOrError(state, type, name) {
  const find = () => state.table(type).field(name);
  try {
    return find();
  } catch {
    return new Field({ get: find });
  }
}

exports.Consumer = Consumer;
exports.open = Consumer.open;
exports.metricsText = Consumer.metricsText;
