// Converts durations between their stored count and a `Temporal.Duration`.
"use strict";

/** @type {Record<string, [name: string, nanoseconds: bigint]>} */
const UNITS = {
  "duration(s)": ["seconds", 1_000_000_000n],
  "duration(ms)": ["milliseconds", 1_000_000n],
  "duration(us)": ["microseconds", 1000n],
  "duration(ns)": ["nanoseconds", 1n],
};

const REMEDY = 'pass a Temporal.Duration, or a text such as "PT30S"';

/**
 * @param {string} label such as `duration(ms)`
 * @param {string} field
 * @returns {import("./logical.js").Form}
 */
function durationForm(label, field) {
  const [name, unit] = UNITS[label];
  const perSecond = 1_000_000_000n / unit;
  return {
    name: "duration",
    read(/** @type {number | bigint} */ count) {
      if (typeof count === "number") return Temporal.Duration.from({ [name]: count });
      const seconds = Number(count / perSecond);
      // Temporal ends at 285 million years.
      if (!Number.isSafeInteger(seconds)) return count;
      return Temporal.Duration.from({ seconds, [name]: Number(count % perSecond) });
    },
    store(value) {
      if (typeof value === "number") throw new TypeError(`${field}: the number ${value} has no unit; ${REMEDY}`);
      if (typeof value !== "string" && !(value instanceof Temporal.Duration)) return value;
      const nanoseconds = nanosecondsOf(value, field);
      const count = nanoseconds / unit;
      if (nanoseconds % unit === 0n) return count;
      // Like the value itself, this number lies between two counts.
      const between = Number(count) + (nanoseconds < 0n ? -0.5 : 0.5);
      if (Number.isInteger(between)) throw new RangeError(`${value} is finer than ${field}; round it to ${name}`);
      return between;
    },
  };
}

/**
 * A day has 24 hours, and a week 7 days. Temporal refuses to round months and years, which have no fixed length.
 * @param {Temporal.Duration | string} value
 * @param {string} field
 */
function nanosecondsOf(value, field) {
  try {
    const given = Temporal.Duration.from(value);
    const duration = given.with({ weeks: 0, days: given.weeks * 7 + given.days });
    const { seconds, milliseconds, microseconds, nanoseconds } = duration.round({ largestUnit: "seconds" });
    return [seconds, milliseconds, microseconds, nanoseconds].reduce((sum, part) => sum * 1000n + BigInt(part), 0n);
  } catch (cause) {
    throw new RangeError(`${field}: "${value}" is no duration without months and years; ${REMEDY}`, { cause });
  }
}

module.exports = { durationForm };
