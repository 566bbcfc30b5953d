"use strict";

class HollowcastError extends Error {
  /**
   * @param {string} code
   * @param {string} message
   */
  constructor(code, message) {
    super(message);
    this.code = code;
  }
}
HollowcastError.prototype.name = "HollowcastError";

/** @typedef {{code: string, message: string}} Failure an error of the addon */

/** @param {Failure} failure */
function errorOf({ code, message }) {
  // `AbortSignal.timeout` and `fetch` use this name too.
  if (code === "TIMEOUT") return Object.assign(new HollowcastError("UNAVAILABLE", message), { name: "TimeoutError" });
  return code === "TYPE" ? new TypeError(message) : new HollowcastError(code, message);
}

/**
 * Returns the text of whatever a function of the user has thrown.
 * @param {any} thrown
 */
function textOf(thrown) {
  try {
    return String(thrown?.message || thrown);
  } catch {
    return "an error without a message";
  }
}

module.exports = { HollowcastError, errorOf, textOf };
