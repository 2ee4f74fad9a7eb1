import { MetricsRegistry } from "@strongroom/runtime";
import type { Backend } from "../backend.ts";
import { UNBOUND_MANDATE } from "../delegation.ts";
import type { EngineTransactions } from "../effect.ts";
import { type JobContext, jobAt } from "../job.ts";
import type { MemoryLogicalStorage } from "./memory-logical-storage.ts";

/** Runs each job that is due once, without the leader's pauses after a run. Throws the first failure at the end. */
export async function runDueJobs(
  { jobs = [] }: Pick<Backend, "jobs">,
  storage: MemoryLogicalStorage,
  work: EngineTransactions & Pick<JobContext, "someLease">,
): Promise<void> {
  const withoutPolicies: JobContext["readAs"] = async (delegation, body) => {
    if (delegation !== undefined) throw new Error("a job with a delegation needs a whole core");
    return body(storage, UNBOUND_MANDATE, (uuid) =>
      uuid === work.mount.uuid ? { mount: work.mount, storage } : undefined,
    );
  };
  const context: JobContext = {
    ...work,
    memory: { draw: () => {}, give: () => {} },
    metrics: new MetricsRegistry(),
    audited: (_step, perform) => perform(),
    readAs: withoutPolicies,
    writeAs: withoutPolicies,
  };
  const failures: unknown[] = [];
  const singles = jobs.map(({ rows }) => rows).filter((rows) => !rows.endsWith("/"));
  for (const path of new Set([...singles, ...storage.rows.keys()])) {
    const job = jobAt(jobs, path);
    const nowMs = context.nowMs();
    if (job === undefined || (job.kind.plan(storage, job.name, nowMs)?.dueMs ?? Infinity) > nowMs) continue;
    const { kind, name } = job;
    try {
      await ("run" in kind ? kind.run(context, name) : context.write((rows) => kind.apply(rows, name)));
    } catch (error) {
      failures.push(error);
    }
  }
  if (failures.length > 0) throw failures[0];
}
