// A function together with its arguments.
"use strict";

class Call {
  /**
   * @param {Function} fn
   * @param {readonly unknown[]} args
   */
  constructor(fn, args) {
    this.fn = fn;
    this.args = args;
  }

  /** @param {Call} other */
  equals({ fn, args }) {
    return fn === this.fn && args.length === this.args.length && args.every((arg, at) => Object.is(arg, this.args[at]));
  }

  async run() {
    return Reflect.apply(this.fn, undefined, this.args);
  }
}

/**
 * @param {unknown} fn
 * @param {unknown[]} args
 */
function call(fn, ...args) {
  return new Call(asFunction(fn, "the first argument of `call`"), args);
}

/**
 * @param {unknown} value
 * @param {string} what
 */
function asFunction(value, what) {
  if (typeof value !== "function") {
    const isPromise = value instanceof Promise;
    const help = isPromise ? "; write `call(fn, argument)` or `() => fn(argument)` instead of `fn(argument)`" : "";
    throw new TypeError(`${what} must be a function, not ${isPromise ? "a promise" : typeof value}${help}`);
  }
  if (/GeneratorFunction$/.test(value.constructor?.name)) {
    throw new TypeError(`${what} is a generator function, whose body does not run when it is called`);
  }
  return value;
}

module.exports = { Call, asFunction, call };
