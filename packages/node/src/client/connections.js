// Lets a client exit with open connections, but not before its last request has been answered.
//
// `process.exit()` would drop a request that nobody awaits, and whatever follows from its reply. So a connection keeps
// the process alive for exactly as long as it waits for something.
"use strict";

const net = require("node:net");
const { activeHandles } = require("../event-loop.js");
const { Conversation } = require("./conversation.js");

/**
 * @param {(request: string) => void} onChange Called before a request that changes data is sent.
 * @returns {() => void} Lets the process exit once every connection is idle.
 */
function watchConnections(onChange) {
  /** @type {Map<net.Socket, Conversation>} */
  const open = new Map();
  /** @type {WeakSet<net.Socket>} A socket may connect more than once. */
  const withOnread = new WeakSet();
  let isReleased = false;

  function update() {
    if (!isReleased) return;
    for (const handle of activeHandles()) {
      // The servers of the client itself, and the connections that they have accepted.
      if (handle instanceof net.Server || (handle instanceof net.Socket && "server" in handle && handle.server)) {
        handle.unref();
      }
    }
    for (const [socket, conversation] of open) {
      if (socket.connecting || conversation.isWaiting()) socket.ref();
      else socket.unref();
    }
  }

  /**
   * Calls `observe` with the arguments before each call of a method of sockets.
   * @param {string} method
   * @param {(socket: net.Socket, ...args: any[]) => void} observe
   */
  function before(method, observe) {
    const original = Reflect.get(net.Socket.prototype, method);
    /** @this {net.Socket} @param {unknown[]} args */
    function observed(...args) {
      observe(this, ...args);
      return original.apply(this, args);
    }
    Reflect.set(net.Socket.prototype, method, observed);
  }

  /**
   * @param {net.Socket} socket
   * @param {Uint8Array | null} bytes
   */
  function received(socket, bytes) {
    if (bytes) open.get(socket)?.received(Buffer.from(bytes).toString("latin1"));
    update();
  }

  /**
   * A socket with the option `onread` hands its bytes to that callback, and never calls `push`.
   * @param {net.Socket} socket
   */
  function watchOnread(socket) {
    const key = Object.getOwnPropertySymbols(socket).find(({ description }) => description === "kBufferCb");
    const callback = key && Reflect.get(socket, key);
    if (!callback || withOnread.has(socket)) return;
    withOnread.add(socket);
    Reflect.set(socket, key, (/** @type {number} */ length, /** @type {Uint8Array} */ buffer) => {
      received(socket, buffer.subarray(0, length));
      return callback.call(socket, length, buffer);
    });
  }

  before("connect", (socket) => {
    open.set(socket, new Conversation());
    watchOnread(socket);
    socket.once("connect", update).once("close", () => open.delete(socket));
  });
  before("_writeGeneric", (socket, isBatch, data, encoding) => {
    // Node repeats the call once the socket has connected.
    const conversation = socket.connecting ? undefined : open.get(socket);
    if (!conversation) return;
    /** @type {{ chunk: any, encoding: BufferEncoding }[]} */
    const parts = isBatch ? data : [{ chunk: data, encoding }];
    const bytes = parts.map(({ chunk, encoding }) => Buffer.from(chunk, encoding));
    conversation.sent(Buffer.concat(bytes).toString("latin1")).forEach(onChange);
    update();
  });
  before("push", received);

  return () => {
    isReleased = true;
    update();
  };
}

module.exports = { watchConnections };
