/** A time with its unit, such as `"500ms"`, `"30s"` or `"2m"`. */
export type Time = `${number}${string}`;

/** A property that is checked unless `without` names it. */
export type Property = "ends" | "holds" | "keys" | "serial" | "output";

declare const isCall: unique symbol;

/** A function with its arguments; see {@link call}. */
export interface Call {
  readonly [isCall]: true;
}

/** A function, synchronous or async, or a {@link call}. */
export type Client = (() => unknown) | Call;

/** The servers that clients can reach. A check needs at least one. */
export interface Servers {
  /** Simulates Redis at `REDIS_URL` and localhost:6379, or this many servers at `REDIS_URLS`. */
  redis?: boolean | number;
  /** Simulates MongoDB at `MONGODB_URI` and localhost:27017. */
  mongodb?: boolean;
  /** Runs a real, throw-away PostgreSQL at `DATABASE_URL` and localhost:5432. */
  postgres?: boolean;
  /** The folder with PostgreSQL's `initdb` and `postgres`, if they are not found. */
  postgresBin?: string;
  /** Simulates ZooKeeper at `ZOOKEEPER` and localhost:2181. */
  zookeeper?: boolean;
  /** Shows ZooKeeper's transaction ids to a client that reads `czxid` or `mzxid`. */
  zxids?: boolean;
  /** Simulates memcached at `MEMCACHED` and localhost:11211, or this many servers. */
  memcached?: boolean | number;
}

/** The most faults of each kind in one run. There are none by default. */
export interface Faults {
  /** Pauses of a client, as in a long garbage collection. */
  pauses?: number;
  /** Broken connections, with their requests in flight. */
  connectionLosses?: number;
  /** Failovers to a replica, which may lack the latest writes. */
  failovers?: number;
  /** ZooKeeper sessions that expire while their client is running. */
  expiries?: number;
  /** Broken ZooKeeper connections. */
  disconnects?: number;
  /** Client crashes. */
  crashes?: number;
  /** Restarts of crashed clients, each with a new session. */
  restarts?: number;
  /** Calls that are interrupted while they wait. */
  interrupts?: number;
  /** Empty container nodes that ZooKeeper deletes. */
  sweeps?: number;
  /** ZooKeeper leader elections, or restarts of a single server. */
  elections?: number;
  /** Only 0 is accepted: a check has a single ZooKeeper server, and no follower that could resynchronise. */
  resyncs?: number;
  /** Keys that expire at any moment before their TTL ends. */
  keyExpiries?: number;
  /** Keys that memcached or a hash table evicts. */
  evictions?: number;
  /** Store calls that time out: the request is lost or delayed, or the reply is lost. */
  timeouts?: number;
  /** Store requests that are delivered twice. */
  duplicates?: number;
  /** Failures of a memcached or hash table node, or of a Redis or MongoDB primary. */
  nodeLosses?: number;
  /** Failed nodes that rejoin with their old data. */
  nodeReturns?: number;
  /** Restarts of a memcached or hash table node, which lose its data. */
  nodeRestarts?: number;
  /** Only 0 is accepted: a check has no queue whose messages could be redelivered. */
  redeliveries?: number;
  /** Injects faults only while a client has this mark, such as `"holds"` for a critical section. */
  hitWhile?: string;
}

/** The bounds on time and depth. */
export interface Bounds {
  /** The longest pause of a client, or delay of its requests. Default: `"2m"`. */
  longestPause?: Time;
  /** The longest step of work. Default: its client's lease. */
  longestWork?: Time;
  /** Clients start within this time. Default: while another is running. */
  startWindow?: Time;
  /** One client's wall clock may be ahead or behind by this much. */
  clockSkew?: Time;
  /** Follows each run for this long. Default: until it ends or is idle. */
  horizon?: Time;
  /** Each client must end within this time of its start. */
  endsWithin?: Time;
  /** Background workers are idle after this long without a change. Default: "10s". */
  idleTime?: Time;
  /** Late starts in one run, and steps of work that take time. Default: 1, more if cheap. */
  longWaits?: number;
  /** Reorderings of threads in one run. Default: 1. */
  reorderings?: number;
  /** Requests in one run that overtake an earlier one of their client. Default: 1, more if cheap. */
  overtakes?: number;
  /** Switches in one run away from a client that could proceed, and late starts. Default: any number. */
  preemptions?: number;
  /** Steps for which each client is followed. Default: 16, more if cheap. */
  clientDepth?: number;
}

/** How the binary searches. {@link guard} uses only `memory` and `time`. */
export interface Search {
  /** Default: one per core. */
  threads?: number;
  /** A search that needs more is inconclusive. Default: `"4GiB"`. */
  memory?: string;
  /** A search that takes longer is inconclusive. Default: no limit. */
  time?: Time;
  /** Continues after the first violation, to find one for each property. */
  everyProperty?: boolean;
  /** Turns off symmetry reduction, renumbering and partial-order reduction. */
  noReductions?: boolean;
  /** Turns off only symmetry reduction. */
  noSymmetry?: boolean;
  /** Turns off only the renumbering of sequence numbers and zxids. */
  noRenumber?: boolean;
  /** Turns off only partial-order reduction. */
  noDeliverFirst?: boolean;
}

/** What is written, and where. */
export interface Output {
  /** The scenario's name in traces and reports. Default: the test's. */
  name?: string;
  /** Where each check gets a folder for its traces. Default: `OVERTAKE_OUT`, or `"findings"`. */
  out?: string;
  /** Also writes the scenario to this file, in the format of overtake.toml. */
  save?: string;
  /** Also writes a JUnit report to this file. */
  junit?: string;
  /** Makes the text JSON. */
  json?: boolean;
  /** Shows every step, and the statistics of the search. */
  verbose?: boolean;
}

/** The flags of `overtake run` in camelCase, and the functions of a check. */
export interface Options extends Servers, Faults, Bounds, Search, Output {
  /** How many clients make the call. Default: 2, or the length of a list. */
  clients?: number;
  /** Makes all calls concurrently in one process, and compares that with the same calls one after another. */
  oneProcess?: boolean;
  /** Runs once, alone, and creates the initial data. */
  setup?: Client;
  /** Runs on each final state, and fails if it throws or returns a falsy value other than `undefined`. */
  invariant?: Client;
  /**
   * Workers that are there before the clients start, and stop when those have ended and the workers are idle. Each runs
   * in a process of its own, and need not return.
   */
  background?: Client | Client[];
  /** Variables for the clients, the setup and the invariant. They are saved in the check's folder. */
  env?: Record<string, string>;
  /** Allows clients to throw. */
  mayFail?: boolean;
  /** Whether a pass with a warning is a violation. Default: true. */
  denyWarnings?: boolean;
  /** Whether a pass with a notice is a violation. By default, a notice is only a warning of the process. */
  denyNotices?: boolean;
  /** Accepts a check in which no client changes any data. */
  readOnly?: boolean;
  /** Leaves matching keys, paths, collections or fields out of the comparison with serial orders. */
  ignore?: string | readonly string[];
  /** Turns off default properties. */
  without?: Property | readonly Property[];
}

/** A warning or a notice of a pass. */
export interface Warning {
  kind: string;
  property: string;
  message: string;
  help: string;
  /** The path of its trace. */
  file: string | null;
}

/** One scenario in the JSON of `overtake check --json`. */
export interface Report {
  name: string;
  verdict: string;
  assumptions: unknown[];
  findings: { property: string; because: string; steps: string[]; file: string | null }[];
  warnings: Warning[];
  notices: Warning[];
  /** What a pass has run: the distinct results of the serial orders, and the tables or keys that were written. */
  tested: { results: string[]; written: string[] };
  [field: string]: unknown;
}

/** A check that has found no violation. */
export interface Pass {
  /** The verdict, with what ran and every bound and assumption. */
  text: string;
  /** The paths of the traces of notices, and of warnings if `denyWarnings` is false. */
  traces: string[];
  /** Absent for {@link guard}. */
  report?: Report;
}

/** Any outcome but a pass. It is none of the subclasses if the binary rejects an option or cannot use a file. */
export class OvertakeError extends Error {
  /** The paths of the traces that were saved. */
  readonly traces: string[];
  /** Absent for {@link guard}, and if no search has run. */
  readonly report?: Report;
}

/** A run violates a property. The message is the counterexample. */
export class Violation extends OvertakeError {}

/** The search has ended with neither a violation nor a pass, as at a limit on time or memory. */
export class Inconclusive extends OvertakeError {}

/** Overtake cannot control this code, or cannot run here. The message names the cause. */
export class NotCheckable extends OvertakeError {}

/**
 * Runs each client in a process of its own, in every order of their requests.
 *
 * What the clients return, and the final data, must be those of running one client after another. Each process loads
 * the test file again and runs it up to this call, so the functions may use whatever is in scope.
 *
 * ```js
 * await check(withdraw, { args: [80], setup: openAccount, mongodb: true });
 * ```
 *
 * Rejects with {@link Violation}, {@link Inconclusive} or {@link NotCheckable}, and with `TypeError` for bad options.
 */
export function check(clients: Client | readonly Client[], options: Options & { args?: undefined }): Promise<Pass>;
export function check<A extends unknown[]>(
  clients: ((...args: A) => unknown) | readonly ((...args: A) => unknown)[],
  options: Options & { args: Readonly<NoInfer<A>> },
): Promise<Pass>;

/**
 * Replays a stored trace against the clients, and rejects with {@link Violation} while it shows its bug. Once it does
 * not, only a search within the trace's bounds passes.
 */
export function guard(
  trace: string | URL,
  clients: Client | readonly Client[],
  options: Options & { args?: undefined },
): Promise<Pass>;
export function guard<A extends unknown[]>(
  trace: string | URL,
  clients: ((...args: A) => unknown) | readonly ((...args: A) => unknown)[],
  options: Options & { args: Readonly<NoInfer<A>> },
): Promise<Pass>;

/** Gives a client, a setup or an invariant arguments of its own. */
export function call<A extends unknown[]>(fn: (...args: A) => unknown, ...args: A): Call;

/** Ends a client that has rightly done nothing, so that a serial order may leave it out. It does so by throwing. */
export function skip(): never;

/**
 * Declares an effect, for a stub to call in place of sending a mail or charging a card. More of an effect than in any
 * serial order is a violation. Effects are compared by value, like results. Outside a client, this does nothing.
 */
export function effect(value: unknown): void;

/**
 * Runs the callback as a critical section: two clients in one at the same time are a violation. Outside a client, it
 * only runs the callback.
 */
export function criticalSection<T>(callback: () => T): Promise<Awaited<T>>;

export {};
