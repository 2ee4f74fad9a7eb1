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
}

export type Resource = keyof BudgetLimits;

export const DEFAULT_BUDGET_LIMITS: BudgetLimits = { responses: 128 * MIB, streams: 24_000, jobs: 256 * MIB };

/** The words for a resource in errors, and its key in the server's configuration. */
export const RESOURCES: Readonly<Record<Resource, { readonly noun: string; readonly setting: string }>> = {
  responses: { noun: "memory for responses", setting: "limits.response_memory" },
  streams: { noun: "open streams", setting: "limits.streams" },
  jobs: { noun: "memory for jobs", setting: "limits.job_memory" },
};
