/** Finds due secrets and failed rotations at the start of the scheduler's index, so the number of secrets does not matter. */
import { jobAt } from "@strongroom/logical";
import type { KeyedRow, Transaction } from "@strongroom/storage";
import { inNamespace } from "../common/namespace.ts";
import { DUE_JOBS, FAILING_JOBS, idInJobKey, isBackfill, type JobId, mountOfJob } from "../jobs/job-keys.ts";
import type { JobOwner, JobOwners } from "../jobs/job-owner.ts";
import type { JobRows } from "../jobs/job-rows.ts";
import { type Entry, MOST_ROWS, pathTo, type Source, type Survey, visitRows } from "./entry.ts";

/** A failing job is due again within minutes, and that of an overdue secret within a day. */
const LOOK_AHEAD_MS = 25 * 3_600_000;
const LATE_MS = 60_000;

interface Reached {
  readonly owner: JobOwner;
  /** The mount's path from the survey's namespace. */
  readonly path: string;
}

export function jobSource(rows: JobRows, owners: JobOwners): Source {
  const reach = (survey: Survey, id: JobId): Reached | undefined => {
    const owner = owners.find(survey.tx, mountOfJob(id));
    if (typeof owner === "string" || !owner.kinds.some((kind) => kind.subject !== undefined)) return undefined;
    const prefix = pathTo(survey, owner.namespace);
    return prefix !== undefined && survey.viewer.reaches(prefix + owner.path)
      ? { owner, path: prefix + owner.path }
      : undefined;
  };
  return {
    kinds: ["due_secret", "failed_rotation", "waiting_rotation", "failed_link"],
    countEveryMs: 10_000,
    async search(survey) {
      const { tx, nowMs, untilMs } = survey;
      const mounts = new Map<string, Reached | undefined>();
      const due = DUE_JOBS.until(Math.max(untilMs, nowMs + LOOK_AHEAD_MS));
      const visit = ({ key }: KeyedRow): void => {
        const id = DUE_JOBS.idOf(key);
        const { namespaceId, uuid } = mountOfJob(id);
        const name = `${namespaceId}/${uuid}`;
        if (!mounts.has(name)) mounts.set(name, reach(survey, id));
        const mount = mounts.get(name);
        const entry = mount && entryOf(survey, rows, mount, id);
        if (entry !== undefined) survey.add(entry);
      };
      let isComplete = await visitRows(tx, due, visit);
      // Jobs stay parked for some seconds after an unlock or an unseal.
      for (let key = await firstParked(tx); key !== undefined; key = await firstParked(tx, DUE_JOBS.beside(key).lt)) {
        if (reach(survey, DUE_JOBS.idOf(key))) isComplete &&= await visitRows(tx, DUE_JOBS.beside(key), visit);
      }
      if (survey.viewer.passesLocks && survey.namespace.parent === undefined) {
        await visitRows(tx, FAILING_JOBS, ({ key }) => {
          if (owners.find(tx, mountOfJob(idInJobKey(key))) === "waits")
            survey.warn("Jobs that have failed wait in a sealed or locked namespace.");
        });
      }
      if (!isComplete) survey.warn(`Only the first ${MOST_ROWS} scheduled jobs were examined; later ones are missing.`);
    },
  };
}

async function firstParked(tx: Transaction, gte = DUE_JOBS.parked.gte): Promise<Uint8Array | undefined> {
  for await (const { key } of tx.rows({ ...DUE_JOBS.parked, gte })) return key;
  return undefined;
}

function entryOf(survey: Survey, rows: JobRows, { owner, path }: Reached, id: JobId): Entry | undefined {
  const { tx, nowMs, untilMs, viewer } = survey;
  const state = rows.get(tx, id);
  if (state === undefined || isBackfill(id)) return undefined;
  const subject = inNamespace(tx, owner.namespace, () => {
    const job = jobAt(owner.kinds, rows.pathOf(tx, id));
    return job?.kind.subject?.(owner.view(tx), job.name, nowMs);
  });
  if (subject === undefined) return undefined;
  const { paths, dueMs, error, kind = "failed_rotation" } = subject;
  const hasFailed = state.failures > 0 || error !== undefined;
  const isWanted = dueMs === undefined ? hasFailed || state.dueMs < nowMs - LATE_MS : dueMs <= untilMs;
  if (!isWanted || !paths.some((each) => viewer.may("read", path + each))) return undefined;
  const name = path + paths[0];
  if (dueMs !== undefined)
    return { kind: "due_secret", name, timeMs: dueMs, detail: subject.detail ?? "needs a new version" };
  const detail = hasFailed ? (error ?? "the leader's log has the reason") : "is late and has not begun";
  return { kind, name, timeMs: Math.min(nowMs, state.plannedMs || nowMs), detail };
}
