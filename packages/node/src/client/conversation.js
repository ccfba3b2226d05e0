// Follows the bytes of one connection just far enough to tell whether a reply is due, and which requests change data.
// Bytes are strings in Latin-1.
"use strict";

/** What libraries send to Redis when they connect, and common reads. */
const REDIS_READS = new RegExp(
  "^(hello|auth|select|client|info|ping|echo|quit|time|role|script|function|config|command|[ps]?(un)?subscribe|" +
    "m?get|exists|type|p?ttl|keys|[hsz]?scan|dbsize|hm?get|hgetall|smembers|[lz]range|[hlx]len|[sz]card)$",
  "i",
);
const MONGODB_WRITE = /^(insert|update|delete|findAndModify|bulkWrite|drop|dropDatabase)\0/;
const SQL_WRITE = /(?:^|[\0;]|^Q[^]{4})\s*(insert|update|delete|truncate|drop|merge)\s/i;
const MEMCACHED_WRITE = /^(set|add|replace|append|prepend|cas|incr|decr|delete|flush_all)\b/;
const OP_MSG = "\xdd\x07\0\0";
/** The offsets in a MongoDB message of its opcode, its flags and the name of its command. */
const [OPCODE, FLAGS, COMMAND] = [12, 16, 26];
const MORE_TO_COME = 2;
/** In PostgreSQL's startup message, the major version of the protocol follows the length. */
const [POSTGRES_VERSION, VERSION] = ["\0\x03", 4];
/** A type and a length. */
const POSTGRES_HEADER = 5;

/**
 * Reads one value of Redis's protocol.
 * @param {string} bytes
 * @param {number} start
 * @returns {{ end: number, first: string } | undefined} Where it ends and its first string, if it is complete.
 */
function respValue(bytes, start) {
  const lineEnd = bytes.indexOf("\r\n", start);
  if (lineEnd < 0) return undefined;
  const [type, length] = [bytes[start], Number(bytes.slice(start + 1, lineEnd))];
  let [end, first] = [lineEnd + 2, ""];
  if ("$=!".includes(type) && length >= 0) {
    const next = end + length + 2;
    return next > bytes.length ? undefined : { end: next, first: bytes.slice(end, end + length) };
  }
  const items = "*~>".includes(type) ? length : type === "%" ? 2 * length : 0;
  for (let item = 0; item < items; item++) {
    const value = respValue(bytes, end);
    if (!value) return undefined;
    [end, first] = [value.end, item === 0 ? value.first : first];
  }
  return { end, first };
}

/** Splits a stream of Redis's protocol into values. */
class RespStream {
  rest = "";

  /** @param {string} bytes */
  push(bytes) {
    this.rest += bytes;
    const values = [];
    for (let value; (value = respValue(this.rest, 0)); this.rest = this.rest.slice(value.end)) {
      values.push({ type: this.rest[0], first: value.first });
    }
    return values;
  }
}

/** Splits a stream of PostgreSQL's protocol, after its startup message, into messages. */
class PostgresStream {
  rest = "";

  /**
   * @param {string} bytes
   * @returns {string[]} The types of the messages that are complete.
   */
  push(bytes) {
    this.rest += bytes;
    const types = [];
    while (this.rest.length >= POSTGRES_HEADER) {
      const end = 1 + Buffer.from(this.rest.slice(1, POSTGRES_HEADER), "latin1").readUInt32BE();
      if (end > this.rest.length) break;
      types.push(this.rest[0]);
      this.rest = this.rest.slice(end);
    }
    return types;
  }
}

class Conversation {
  /** @type {{ requests: RespStream, replies: RespStream } | null | undefined} Unknown before the first request. */
  redis;
  /** @type {{ requests: PostgresStream, replies: PostgresStream } | undefined} */
  postgres;
  /** The replies that are due. Except with Redis, this counts only the latest request, and any bytes answer that. */
  due = 0;
  /** The startups, queries and syncs that PostgreSQL has not yet ended with ReadyForQuery, as in a pipeline. */
  unfinished = 0;

  isWaiting() {
    return this.due > 0 || this.unfinished > 0;
  }

  /**
   * @param {string} bytes
   * @returns {string[]} The names of the requests that change data.
   */
  sent(bytes) {
    if (this.redis === undefined) {
      this.redis = /^\*\d+\r\n/.test(bytes) ? { requests: new RespStream(), replies: new RespStream() } : null;
    }
    if (this.redis) {
      const commands = this.redis.requests.push(bytes).map(({ first }) => first);
      this.due += commands.length;
      return commands.filter((command) => !REDIS_READS.test(command)).map((command) => command.toUpperCase());
    }
    if (bytes.startsWith(OP_MSG, OPCODE)) {
      const command = bytes.slice(COMMAND);
      // The driver's monitor asks to be answered only when the topology changes.
      const isMonitor = /^(hello|ismaster)\0/i.test(command) && command.includes("maxAwaitTimeMS");
      this.due = Number(!isMonitor && !(bytes.charCodeAt(FLAGS) & MORE_TO_COME));
      return MONGODB_WRITE.exec(command)?.slice(1) ?? [];
    }
    if (this.postgres) {
      this.unfinished += this.postgres.requests.push(bytes).filter((type) => type === "Q" || type === "S").length;
    } else if (bytes.startsWith("\0\0") && bytes.startsWith(POSTGRES_VERSION, VERSION)) {
      this.postgres = { requests: new PostgresStream(), replies: new PostgresStream() };
      this.unfinished = 1;
    }
    this.due = Number(!bytes.includes(" noreply\r\n"));
    return (MEMCACHED_WRITE.exec(bytes) ?? (/^[QP]\0/.test(bytes) ? SQL_WRITE.exec(bytes) : null))?.slice(1) ?? [];
  }

  /** @param {string} bytes */
  received(bytes) {
    this.unfinished -= this.postgres?.replies.push(bytes).filter((type) => type === "Z").length ?? 0;
    if (!this.redis) return void (this.due = 0);
    for (const { type, first } of this.redis.replies.push(bytes)) {
      const isUnasked = /^([ps]?message|invalidate)$/.test(first) && type === ">";
      if (!isUnasked) this.due = Math.max(0, this.due - 1);
    }
  }
}

module.exports = { Conversation };
