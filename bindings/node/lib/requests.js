// Turns the requests of a consumer into promises.
"use strict";

const { addon } = require("./addon.js");
const { errorOf } = require("./error.js");

let lastRequest = 0;
/** @type {Set<unknown>} the reasons for the event loop to wait for the addon */
const reasons = new Set();

/**
 * @param {unknown} reason
 * @param {boolean} holds
 */
function keepAlive(reason, holds) {
  if (holds) reasons.add(reason);
  else reasons.delete(reason);
  addon.keepAlive(reasons.size > 0);
}

class Requests {
  #consumer;
  /** @type {Map<number, PromiseWithResolvers<void>>} */
  #pending = new Map();

  /** @param {number} consumer */
  constructor(consumer) {
    this.#consumer = consumer;
  }

  /**
   * @param {object} request
   * @param {AbortSignal} [signal]
   */
  async send(request, signal) {
    signal?.throwIfAborted();
    const number = ++lastRequest;
    addon.request(this.#consumer, number, JSON.stringify(request));
    const abort = () => this.#cancel(number, signal?.reason);
    try {
      keepAlive(number, true);
      signal?.addEventListener("abort", abort);
      await this.#pending.getOrInsert(number, Promise.withResolvers()).promise;
    } finally {
      keepAlive(number, false);
      signal?.removeEventListener("abort", abort);
    }
  }

  /**
   * @param {number} number
   * @param {import("./error.js").Failure | null} failure
   */
  settle(number, failure) {
    if (failure) this.#pending.get(number)?.reject(errorOf(failure));
    else this.#pending.get(number)?.resolve();
    this.#pending.delete(number);
  }

  /** @param {Error} error */
  cancelAll(error) {
    for (const number of this.#pending.keys()) this.#cancel(number, error);
  }

  /**
   * @param {number} number
   * @param {unknown} error
   */
  #cancel(number, error) {
    addon.cancel(number);
    this.#pending.get(number)?.reject(error);
    this.#pending.delete(number);
  }
}

module.exports = { Requests, keepAlive };
