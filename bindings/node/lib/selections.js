"use strict";

/** A program may take the names from its requests, so their combinations have no bound. */
const MOST_SELECTIONS = 64;

/**
 * Keeps what was compiled for the last lists of fields, so that a `select` in each request is cheap.
 * @template T
 */
class Selections {
  /** @type {{names: unknown[], compiled: T}[]} the oldest first */
  #known = [];
  #compile;

  /** @param {(names: any[]) => T} compile */
  constructor(compile) {
    this.#compile = compile;
  }

  /** @param {unknown[]} given the arguments of `select`: names, or one array of them */
  get(given) {
    const names = given.length === 1 && Array.isArray(given[0]) ? given[0] : given;
    for (const known of this.#known) {
      if (areEqual(known.names, names)) return known.compiled;
    }
    const compiled = this.#compile(names);
    if (this.#known.length === MOST_SELECTIONS) this.#known.shift();
    this.#known.push({ names: [...names], compiled });
    return compiled;
  }
}

/**
 * @param {unknown[]} left
 * @param {unknown[]} right
 */
function areEqual(left, right) {
  if (left.length !== right.length) return false;
  for (let at = 0; at < left.length; at++) {
    if (left[at] !== right[at]) return false;
  }
  return true;
}

exports.Selections = Selections;
