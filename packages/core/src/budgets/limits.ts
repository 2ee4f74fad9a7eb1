/** The resources that the clients of a worker share, and their limits. */

const MIB = 1024 * 1024;

/** The limits of one worker. */
export interface BudgetLimits {
  /** Bytes of requests in progress and of responses that their clients have not taken yet. */
  readonly responses: number;
  /** The number of open streams. */
  readonly streams: number;
  /** Bytes that running jobs keep. */
  readonly jobs: number;
  /** Bytes of audit records in one second. */
  readonly audit: number;
  /** The number of passwords that are being hashed or wait for it. */
  readonly passwords: number;
  /** The number of audit searches that run or wait. */
  readonly searches: number;
}

export type Resource = keyof BudgetLimits;

const ONE_WORKER: BudgetLimits = {
  responses: 128 * MIB,
  streams: 24_000,
  jobs: 256 * MIB,
  audit: 128 * MIB,
  passwords: 128,
  searches: 32,
};

/** An open stream takes about 25 KiB, so several workers would together exceed the memory of a small node. */
export function defaultBudgetLimits(workers: number): BudgetLimits {
  return workers === 1 ? ONE_WORKER : { ...ONE_WORKER, streams: ONE_WORKER.streams / 2 };
}

/** The words for each resource in errors, and its key in the block `limits` of the server's configuration. */
export const RESOURCES: Readonly<Record<Resource, { readonly noun: string; readonly key: string }>> = {
  responses: { noun: "memory for responses", key: "response_memory" },
  streams: { noun: "open streams", key: "streams" },
  jobs: { noun: "memory for jobs", key: "job_memory" },
  audit: { noun: "audit bytes of this second", key: "audit_rate" },
  passwords: { noun: "queue for password hashes", key: "password_hashes" },
  searches: { noun: "queue for audit searches", key: "audit_searches" },
};
