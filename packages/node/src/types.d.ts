// The types that the modules of this package share. They are not part of its API.
import type { SourceMapPayload } from "node:module";
import type { Call } from "./call.js";
import type { Options as PublicOptions, Pass, Report } from "./index.js";

export type Options = PublicOptions & { args?: readonly unknown[] };

/** Clients that make the same call. */
export interface Group {
  call: Call;
  count: number;
}

/** The arguments of one `check` or `guard`. */
export interface Plan {
  groups: Group[];
  workers: Call[];
  setup?: Call;
  invariant?: Call;
  options: Options;
  trace?: string | URL;
}

/** What `check` does: a search in the test process, and one of the plan's calls in a client. */
export interface Backend {
  run(plan: Plan): Promise<Pass>;
}

/** A suite or a test on the way to a check. */
export interface Step {
  name: string;
  /** Under node:test among the siblings of that name, and under vitest among all. */
  index: number;
  siblings?: number;
}

/** Where a check is called. */
export interface Place {
  runner: "node:test" | "vitest";
  file: string;
  path: Step[];
  /** Tells the test from all others in its file. */
  id: unknown;
  argv: string[];
  nodeFlags: string[];
}

/** The modules of a test after Vite's transformations. Any other id is a URL that Node imports. */
export interface Modules {
  /** The setup files, and then the test file. */
  entries: string[];
  byId: Record<string, { code: string; map?: SourceMapPayload; imports: Record<string, string> }>;
  hasGlobals: boolean;
}

export interface Test {
  /** The same object for all checks of one run of the test. */
  key: object;
  place: Place;
  modules?: () => Promise<Modules>;
  /** Calls back when the test has ended. An error from the callback fails it. */
  atEnd(callback: (hasTimedOut: boolean) => void): void;
}

/** A test runner, as the test process sees it. */
export interface Runner {
  currentTest(): Test;
}

/** What takes the test runner's place in a client. */
export interface StandIn {
  /** Loads the test file and runs the job's test. Calls `miss` if that is absent or ends. */
  load(job: Job, crash: (error: unknown) => void, miss: () => void): void;
  /** Whether the caller belongs to the job's test. */
  isInTarget(): boolean;
  /** Called when the check has been reached. */
  arrive(): void;
}

export interface Fingerprint {
  functions: string;
  /** The hash is `null` for a value that may differ. */
  values: { what: string; hash: string | null; text?: string }[];
}

export type Outcome = { pass: Pass } | { error: { name: string; message: string; traces?: string[]; report?: Report } };

/** An ending of a call that may need a second search: it has skipped or failed, or it has returned `undefined`. */
export type Note = "gave-up" | "no-result";

/** The file that tells a client how to reach its check. */
export interface Job extends Pick<Place, "runner" | "path" | "argv"> {
  /** How the test's earlier checks have ended, or `null` if they were still running. */
  earlier: (Outcome | null)[];
  fingerprint: Fingerprint;
  modules?: Modules;
  /** Whether success without a value is a result, and serial orders in one process may leave calls out. */
  mayGiveUp: boolean;
}
