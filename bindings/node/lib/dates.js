// Converts timestamps and dates between their stored text and a `Date`.
"use strict";

const { isDate } = process.getBuiltinModule("node:util").types;

/** The milliseconds of the last `Date`. */
const LAST_TIME = 8.64e15;

/** Lets a subclass add its private fields to any object. */
class Itself {
  /** @param {object} object */
  constructor(object) {
    return object;
  }
}

/** Remembers the text of a date that has no time or no zone, without making it unequal to a plain one. */
class Spelled extends Itself {
  #text;

  /**
   * @param {Date} date
   * @param {string} text
   */
  constructor(date, text) {
    super(date);
    this.#text = text;
  }

  /**
   * Returns the text that a date was read from, if it is remembered and the date has not been changed since.
   * @param {import("../index.js").Timestamp} date
   */
  static textOf(date) {
    const text = #text in date ? date.#text : date.exact;
    return text !== undefined && Object.is(timeOf(text), date.getTime()) ? text : undefined;
  }
}

/** @type {import("./logical.js").Form} */
const DATE = {
  name: "timestamp",
  read(/** @type {string} */ text) {
    const date = new Date(timeOf(text));
    const isExact = !Number.isNaN(date.getTime()) && !/\.\d{4}/.test(text);
    if (!isExact) return Object.defineProperty(date, "exact", { value: text });
    return text.endsWith("Z") && text[4] === "-" ? date : new Spelled(date, text);
  },
  store(value) {
    if (!isDate(value)) return temporalText(value) ?? value;
    const [time, exact] = [value.getTime(), Object.hasOwn(value, "exact") ? Spelled.textOf(value) : undefined];
    if (exact !== undefined) return exact;
    if (Number.isNaN(time)) throw new TypeError("an invalid Date is no key");
    return Math.abs(time) === LAST_TIME ? `${time < 0 ? "-" : ""}infinity` : value.toISOString();
  },
};

/** The form of a date in a key. A moment within a day would miss it, and its day depends on the time zone. */
const DAY = {
  store(/** @type {unknown} */ value) {
    const stored = DATE.store(value);
    if (typeof value === "string" || !/T(?!00:00:00(\.000)?Z?$)/.test(String(stored))) return stored;
    const remedy = 'pass the day as a text such as "2026-03-04"';
    throw new TypeError(`a moment for a field of the type date must be midnight in UTC, but is ${stored}; ${remedy}`);
  },
};

/** The form of a time of day in a key. */
const TIME = { store: (/** @type {unknown} */ value) => temporalText(value) ?? value };

/**
 * Spells a moment, a day or a time of Temporal without its time zone and calendar. Any other value is undefined.
 * @param {unknown} value
 */
function temporalText(value) {
  if (typeof value !== "object") return undefined;
  if (value instanceof Temporal.ZonedDateTime) return value.toInstant().toString();
  if (value instanceof Temporal.Instant || value instanceof Temporal.PlainTime) return value.toString();
  const hasCalendar = value instanceof Temporal.PlainDate || value instanceof Temporal.PlainDateTime;
  return hasCalendar ? value.toString({ calendarName: "never" }) : undefined;
}

/** @param {string} text */
function timeOf(text) {
  if (text.endsWith("infinity")) return text.startsWith("-") ? -LAST_TIME : LAST_TIME;
  const zoned = text.endsWith("Z") ? text : text + (text.includes("T") ? "Z" : "T00:00:00Z");
  if (text[4] === "-") return Date.parse(zoned);
  // JavaScript needs six digits in a year with a sign.
  return Date.parse(zoned.replace(/^([+-])(\d+)/, (_, sign, year) => sign + year.padStart(6, "0")));
}

/**
 * Spells a date as `hollowcast export` does. An invalid one is undefined.
 * @param {Date} date
 * @returns {string | undefined}
 */
function spell(date) {
  return Spelled.textOf(date) ?? date.toJSON()?.replace(".000Z", "Z");
}

module.exports = { DATE, DAY, TIME, spell, temporalText };
