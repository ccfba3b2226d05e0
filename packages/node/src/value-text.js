// Writes a value as one line, so that equal values have the same text and different values do not.
"use strict";

const { types } = require("node:util");

/** A result that needs no quotes, because no other value has its text. */
const WORDS = /^(?!(true|false|null|undefined|NaN|Infinity)$)[A-Za-z][\w-]*( [\w-]+)*$/;

/**
 * The escape keeps the binary from reading a directive in the middle of a result.
 * @param {string} text
 */
const quoted = (text) =>
  JSON.stringify(text).replace(/(?<=overtake):|[\u007f-\u009f\u2028\u2029]/g, (character) => {
    return `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
  });

/**
 * Sorts texts. Ids and times differ between runs, so they decide the order only where nothing else does.
 * @param {string[]} texts
 */
function sorted(texts) {
  const CHANGING = /\d{4}-\d\d-\d\dT[\d:.]+Z|[\da-f]{8}-[\da-f-]{27}|[\da-f]{16,}|\d{10,}/gi;
  const keyed = texts.map((text) => ({ text, key: `${text.replace(CHANGING, "")}\0${text}` }));
  return keyed.sort((a, b) => Number(a.key > b.key) - Number(a.key < b.key)).map(({ text }) => text);
}

/** @param {object} value */
function isPlain(value) {
  const prototype = Object.getPrototypeOf(value);
  return (prototype === null || Object.getPrototypeOf(prototype) === null) && !(Symbol.toStringTag in value);
}

/**
 * @param {any} value
 * @param {(value: unknown) => string} inner
 */
function fields(value, inner) {
  const keys = Object.keys(value).sort();
  return `{${keys.map((key) => `${/^[\w$]+$/.test(key) ? key : quoted(key)}: ${inner(value[key])}`).join(", ")}}`;
}

/**
 * The text of an object that is only data, or `undefined` for any other.
 * @param {any} value
 * @param {(value: unknown) => string} inner
 */
function dataText(value, inner) {
  if (Array.isArray(value)) return `[${Array.from(value, inner).join(", ")}]`;
  if (types.isDate(value)) return `Date(${Number.isNaN(value.getTime()) ? "invalid" : value.toISOString()})`;
  if (types.isRegExp(value)) return `RegExp(${quoted(String(value))})`;
  if (types.isSet(value)) return `Set{${sorted(Array.from(value, inner)).join(", ")}}`;
  if (types.isMap(value)) return `Map{${sorted(Array.from(value, (pair) => pair.map(inner).join(" => "))).join(", ")}}`;
  if (types.isAnyArrayBuffer(value)) return `ArrayBuffer(${Buffer.from(value).toString("hex")})`;
  if (ArrayBuffer.isView(value)) {
    const bytes = Buffer.from(value.buffer, value.byteOffset, value.byteLength);
    return `${value.constructor.name}(${bytes.toString("hex")})`;
  }
  if (isPlain(value)) return fields(value, inner);
  if (typeof value.toHexString === "function") return `${value.constructor.name}(${value.toHexString()})`;
  return undefined;
}

/**
 * @param {unknown} value
 * @param {(value: any, inner: (value: unknown) => string, isCycle: boolean) => string} other Writes what is not data.
 * @param {unknown[]} [parents]
 * @returns {string}
 */
function textOf(value, other, parents = []) {
  if (typeof value === "string") return quoted(value);
  if (typeof value === "bigint") return `${value}n`;
  if (typeof value === "symbol") return `Symbol(${quoted(value.description ?? "")})`;
  if (Object(value) !== value) return Object.is(value, -0) ? "-0" : String(value);
  /** @param {unknown} part */
  const inner = (part) => textOf(part, other, [...parents, value]);
  const isCycle = parents.includes(value);
  return (isCycle || typeof value === "function" ? undefined : dataText(value, inner)) ?? other(value, inner, isCycle);
}

/**
 * The text of what a client returns. Throws for a value whose contents cannot be seen, as any two would look alike.
 * @param {unknown} result
 */
function resultText(result) {
  if (typeof result === "string" && WORDS.test(result)) return result;
  return textOf(result, (value, inner, isCycle) => {
    if (isCycle) throw new TypeError("it contains itself");
    const name = value.constructor?.name || "Object";
    if (typeof value === "function") throw new TypeError("it contains a function");
    if (typeof value.then === "function") throw new TypeError(`it contains a ${name} that was not awaited`);
    if (types.isNativeError(value)) return `${value.name}(${quoted(value.message)}, ${fields(value, inner)})`;
    if (types.isBoxedPrimitive(value)) return `${name}(${inner(value.valueOf())})`;
    if (typeof value.toJSON === "function") return `${name}(${inner(value.toJSON())})`;
    if (Object.keys(value).length > 0) return `${name}${fields(value, inner)}`;
    if (value.toString !== Object.prototype.toString) return `${name}(${quoted(String(value))})`;
    throw new TypeError(`it contains a ${name}, which has no visible fields`);
  });
}

/**
 * The text of the data in a value. Connections, functions and other objects with a life of their own are left out.
 * @param {unknown} value
 */
const dataIn = (value) => textOf(value, () => "…");

module.exports = { dataIn, isPlain, resultText, sorted };
