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

/** What may differ between runs: any long word, a long word with a digit, and the usual forms of ids and times. */
const CHANGING = [
  /\d{4}-\d\d-\d\dT[\d:.]+Z|[\w+/.-]{8,}/g,
  /\d{4}-\d\d-\d\dT[\d:.]+Z|(?<![\w+/.-])(?=[\w+/.-]*\d)[\w+/.-]{8,}/g,
  /\d{4}-\d\d-\d\dT[\d:.]+Z|[\da-f]{8}-[\da-f-]{27}|[\da-f]{16,}|\d{10,}/gi,
];

/**
 * Sorts texts. Ids and times differ between runs, so they decide the order only where nothing else does.
 * @param {string[]} texts
 */
function sorted(texts) {
  const keyed = texts.map((text) => ({ text, key: [...CHANGING.map((it) => text.replace(it, "")), text].join("\0") }));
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
 * @param {(string | symbol)[]} [keys]
 */
function fields(value, inner, keys = Object.keys(value)) {
  /** @param {string | symbol} key */
  const name = (key) => (typeof key === "string" && /^[\w$]+$/.test(key) ? key : inner(key));
  const named = keys.map((key) => ({ key, name: name(key) }));
  named.sort((a, b) => Number(a.name > b.name) - Number(a.name < b.name));
  return `{${named.map(({ key, name }) => `${name}: ${inner(value[key])}`).join(", ")}}`;
}

/**
 * The prototypes of an object, up to the first that belongs to JavaScript or to Node.
 * @param {object} value
 * @returns {any[]}
 */
function customPrototypes(value) {
  const prototype = Object.getPrototypeOf(value);
  if (prototype === null) return [];
  const type = Object.getOwnPropertyDescriptor(prototype, "constructor")?.value;
  const isBuiltIn = type && (Reflect.get(globalThis, type.name) === type || /\[native code\]\s*\}$/.test(`${type}`));
  return isBuiltIn ? [] : [prototype, ...customPrototypes(prototype)];
}

/**
 * The keys of an object's own properties, and of the getters and the data that it inherits.
 * Throws if it has a private field that neither a getter nor `toString` reads.
 * @param {any} value
 */
function stateKeys(value) {
  const keys = new Set(Reflect.ownKeys(value));
  for (const prototype of customPrototypes(value)) {
    let views = Object.hasOwn(prototype, "toString") ? `${prototype.toString}` : "";
    for (const key of Reflect.ownKeys(prototype)) {
      const { get, enumerable, value: data } = Object.getOwnPropertyDescriptor(prototype, key) ?? {};
      if (get || (enumerable && typeof data !== "function")) keys.add(key);
      views += ` ${get ?? ""}`;
    }
    /** @type {(source: string) => string[]} */
    const privateFields = (source) => source.match(/(?<=\bthis\.)#[\p{ID_Continue}$]+(?![\p{ID_Continue}$(])/gu) ?? [];
    const hidden = privateFields(`${prototype.constructor}`).find((name) => !privateFields(views).includes(name));
    if (hidden) throw new TypeError(`it contains a ${prototype.constructor.name} with the private field ${hidden}`);
  }
  return [...keys];
}

/**
 * Adds the name of a subclass, and the properties that `dataText` leaves out.
 * @param {any} value
 * @param {string} text
 * @param {(value: unknown) => string} inner
 */
function withExtras(value, text, inner) {
  if (typeof value.toHexString === "function") return text;
  // Such a class, as Mongoose's `Map`, says itself which properties are data.
  if (customPrototypes(value).some((prototype) => Object.hasOwn(prototype, "toJSON"))) {
    const json = inner(value.toJSON());
    return json === text ? text : `${text} as ${json}`;
  }
  const hasItems = Array.isArray(value) || types.isTypedArray(value);
  const shown = new Set(isPlain(value) ? Object.keys(value) : hasItems ? ["length"] : ["lastIndex"]);
  const keys = stateKeys(value).filter((key) => {
    return typeof key === "symbol" || !(shown.has(key) || (hasItems && /^(0|[1-9]\d*)$/.test(key)));
  });
  const named = !isPlain(value) && customPrototypes(value).length > 0 ? `${value.constructor.name}(${text})` : text;
  return keys.length > 0 ? `${named} with ${fields(value, inner, keys)}` : named;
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
 * @param {typeof withExtras} [complete] Adds to the text of data.
 * @param {unknown[]} [parents]
 * @returns {string}
 */
function textOf(value, other, complete = (_, text) => text, parents = []) {
  if (typeof value === "string") return quoted(value);
  if (typeof value === "bigint") return `${value}n`;
  if (typeof value === "symbol") return `Symbol(${quoted(value.description ?? "")})`;
  if (Object(value) !== value) return Object.is(value, -0) ? "-0" : String(value);
  /** @param {unknown} part */
  const inner = (part) => textOf(part, other, complete, [...parents, value]);
  const isCycle = parents.includes(value);
  const text = isCycle || typeof value === "function" ? undefined : dataText(value, inner);
  return text === undefined ? other(value, inner, isCycle) : complete(value, text, inner);
}

/**
 * The text of an object in a result that is not only data.
 * @param {any} value
 * @param {(value: unknown) => string} inner
 * @param {boolean} isCycle
 */
function instanceText(value, inner, isCycle) {
  if (isCycle) throw new TypeError("it contains itself");
  const name = value.constructor?.name || "Object";
  if (typeof value === "function") throw new TypeError("it contains a function");
  if (typeof value.then === "function") throw new TypeError(`it contains a ${name} that was not awaited`);
  if (value instanceof Error || types.isNativeError(value)) {
    const keys = stateKeys(value).filter((key) => key !== "stack" && key !== "message");
    return `${value.name}(${quoted(value.message)}, ${fields(value, inner, keys)})`;
  }
  if (types.isBoxedPrimitive(value)) return withExtras(value, `${name}(${inner(value.valueOf())})`, inner);
  if (typeof value.toJSON === "function") return `${name}(${inner(value.toJSON())})`;
  const hasString = typeof value.toString === "function" && value.toString !== Object.prototype.toString;
  if (!hasString && Object.keys(value).length === 0) {
    throw new TypeError(`it contains a ${name}, which has no visible fields`);
  }
  const keys = stateKeys(value);
  return name + (hasString ? `(${quoted(String(value))})` : "") + (keys.length > 0 ? fields(value, inner, keys) : "");
}

/**
 * The text of what a client returns. Throws for a value whose contents cannot be seen, as any two would look alike.
 * @param {unknown} result
 */
function resultText(result) {
  return typeof result === "string" && WORDS.test(result) ? result : textOf(result, instanceText, withExtras);
}

/**
 * The text of the data in a value. Connections, functions and other objects with a life of their own are left out.
 * @param {unknown} value
 */
const dataIn = (value) => textOf(value, () => "…");

module.exports = { dataIn, isPlain, resultText, sorted };
