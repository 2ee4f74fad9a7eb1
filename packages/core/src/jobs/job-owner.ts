/** The scheduler's view of the mounts that have jobs. The identity store of each namespace is one of them. */
import type { BarrierView, Scope } from "@strongroom/barrier";
import type { JobKind, NamedJob } from "@strongroom/logical";
import { fromHex, toHex } from "@strongroom/runtime";
import type { Transaction, TransactionPacer } from "@strongroom/storage";
import type { LeaderStore } from "../background/leader-store.ts";
import type { Namespace, Owned } from "../common/namespace.ts";
import type { RowCursor } from "./job-rows.ts";

const ROWS_PER_PAGE = 256;

interface JobRun {
  /** Bound to the namespace of the job. */
  readonly store: LeaderStore;
  /** That of the store's transactions. */
  readonly pacer: TransactionPacer;
  /** Aborted at the job's deadline. */
  readonly signal: AbortSignal;
}

export type CoreJobKind = JobKind<JobRun> & {
  /** A job of the identity store that only takes access away. It runs also while its namespace is locked. */
  readonly endsAccess?: true;
};

export interface JobOwner {
  readonly namespace: Namespace;
  /** The mount's path in its namespace. */
  readonly path: string;
  readonly scope: Scope;
  readonly kinds: readonly CoreJobKind[];
  view(tx: Transaction): BarrierView;
  /** True if the mount is part of the rehearsal of a move. */
  isRehearsed?(tx: Transaction): boolean;
}

export type MountRef = Owned & { readonly uuid: string };

export interface JobOwners {
  /**
   * `waits`: this node cannot do the mount's jobs, because its namespace is sealed or locked, or this release lacks its engine.
   * `trashed`: the jobs sleep until the mount is restored. `pathOfJob` asks about the one job of that row, which may be exempt from a lock.
   */
  find(tx: Transaction, mount: MountRef, pathOfJob?: () => string): JobOwner | "gone" | "waits" | "trashed";
}

/** A page of the jobs that the owner's rows may have, and the position after it, if there is more. */
export async function jobsOf(
  view: BarrierView,
  kinds: readonly CoreJobKind[],
  cursor: RowCursor = { kind: 0 },
): Promise<{ readonly jobs: readonly NamedJob<CoreJobKind>[]; readonly next: RowCursor | undefined }> {
  const jobs: NamedJob<CoreJobKind>[] = [];
  for (const [at, kind] of kinds.entries()) {
    if (at < cursor.kind) continue;
    if (!kind.rows.endsWith("/")) {
      jobs.push({ kind, name: "" });
      continue;
    }
    const after = at === cursor.kind && cursor.after !== undefined ? fromHex(cursor.after) : undefined;
    const page = await view.walk(kind.rows, { after, limit: ROWS_PER_PAGE });
    jobs.push(...page.map(({ path }) => ({ kind, name: path.slice(kind.rows.length) })));
    const last = page.at(-1);
    if (last !== undefined && jobs.length >= ROWS_PER_PAGE)
      return { jobs, next: { kind: at, after: toHex(last.storageKey) } };
  }
  return { jobs, next: undefined };
}
