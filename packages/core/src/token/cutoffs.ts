/**
 * "Not before" times, which end what is not stored under a token: batch tokens and delegations (ADR 43). A cutoff names a
 * subject, such as an entity or a login path, and ends everything that was issued to it before.
 *
 * No clocks are compared. The times of a namespace's cutoffs rise strictly, and whatever is issued remembers the latest
 * one that its transaction saw. A cutoff with a later time was therefore committed after the issue.
 */
import { createHash } from "node:crypto";
import type { Barrier, BarrierView } from "@strongroom/barrier";
import { type Entropy, present } from "@strongroom/runtime";
import { clusterVersionOf, type Transaction } from "@strongroom/storage";
import { inNamespace, namespaceOf, ownedBy, ownerId } from "../common/namespace.ts";
import { SYSTEM_LEASE_TTL_SECONDS } from "../common/ttl.ts";
import { type IdentityRows, readJson, writeJson } from "../identity/identity-rows.ts";
import type { CoreJobKind } from "../jobs/job-owner.ts";
import type { Provenance } from "../lease/lease-store.ts";
import { addLeaseTask } from "../lease/lease-tasks.ts";
import { isAuthMount } from "../mounts/mount-entry.ts";
import type { MountTable } from "../mounts/mount-table.ts";
import type { Mounts } from "../mounts/mounts.ts";
import type { NamespaceStore } from "../namespaces/namespace-store.ts";
import { subjectsOf } from "./subjects.ts";
import type { TokenEntry } from "./token-entry.ts";

/** The cluster version from which on all members check cutoffs. */
const CUTOFFS = 9;
const HEAD = "cutoffs";
const DIRECTORY = "cutoff/";

/** Changes with every cutoff of the namespace, so a write guards this row alone. */
interface Head {
  readonly latestMs: number;
  /** The time of the latest cutoff whose row was deleted. Batch tokens that have not seen it are refused. */
  readonly forgottenMs: number;
}

interface Cutoff {
  readonly notBeforeMs: number;
  readonly keepUntilMs: number;
}

const NO_CUTOFFS: Head = { latestMs: 0, forgottenMs: 0 };

interface CutoffsParts {
  readonly rows: IdentityRows;
  readonly mounts: Mounts;
  readonly namespaces: NamespaceStore;
  readonly barrier: Barrier;
  readonly entropy: Entropy;
}

/** False while a member of an earlier release may accept any batch token. */
export function hasCutoffs(tx: Transaction): boolean {
  return clusterVersionOf(tx) >= CUTOFFS;
}

export class Cutoffs {
  readonly #parts: CutoffsParts;

  constructor(parts: CutoffsParts) {
    this.#parts = parts;
  }

  /** The time of the latest cutoff of the transaction's namespace, or 0. Guarded. */
  latestMs(tx: Transaction): number {
    return headOf(this.#parts.rows.view(tx)).latestMs;
  }

  /**
   * Ends what was issued to the subjects in the transaction's namespace, from its commit on. The leases of the batch
   * tokens follow in the background. Requires `hasCutoffs`.
   */
  set(tx: Transaction, subjects: readonly string[], nowMs: number): void {
    const { rows, mounts, barrier, entropy } = this.#parts;
    const view = rows.view(tx);
    const head = headOf(view);
    const notBeforeMs = Math.max(Math.floor(nowMs), head.latestMs + 1);
    const cutoff: Cutoff = { notBeforeMs, keepUntilMs: notBeforeMs + longestTokenTtlMs(mounts.table(tx, "read")) };
    for (const subject of subjects) writeJson(view, pathOf(subject), cutoff);
    writeJson(view, HEAD, { ...head, latestMs: notBeforeMs });
    addLeaseTask(tx, barrier, { type: "revoke-batch", ...ownedBy(namespaceOf(tx)), subjects, notBeforeMs }, entropy);
  }

  /** True if a cutoff has ended the batch token, which may be of any namespace. Guarded. */
  endsBatch(tx: Transaction, token: TokenEntry): boolean {
    const home = this.#parts.namespaces.tree(tx, "read").ownerOf(token);
    if (home === undefined || home.closing) return true;
    const view = inNamespace(tx, home, () => this.#parts.rows.view(tx));
    const { latestMs, forgottenMs } = headOf(view);
    const seenMs = token.record?.seenMs ?? 0;
    if (seenMs >= latestMs) return false;
    return seenMs < forgottenMs || tx.unguarded(() => hasLater(view, this.provenanceOf(tx, token)));
  }

  /** Says which cutoffs end a batch token. */
  provenanceOf(tx: Transaction, token: TokenEntry): Provenance {
    const subjects = subjectsOf(this.#parts.mounts.all(tx, "read"), token);
    return { ...ownedBy({ id: ownerId(token) }), seenMs: token.record?.seenMs ?? 0, subjects };
  }
}

/** Deletes a cutoff once the batch tokens that it ended have expired. */
export const CUTOFF_JOBS: CoreJobKind = {
  rows: DIRECTORY,
  plan(storage, name) {
    const cutoff = readJson<Cutoff>(storage, DIRECTORY + name);
    return cutoff && { dueMs: cutoff.keepUntilMs };
  },
  apply(storage, name) {
    const { notBeforeMs } = present(readJson<Cutoff>(storage, DIRECTORY + name), "a planned job has its row");
    const head = headOf(storage);
    writeJson(storage, HEAD, { ...head, forgottenMs: Math.max(head.forgottenMs, notBeforeMs) });
    storage.delete(DIRECTORY + name);
  },
};

/** The longest lifetime that the auth methods allow now, and at least the default maximum. */
export function longestTokenTtlMs(table: MountTable): number {
  const methods = table.state.mounts.filter(isAuthMount).map(({ uuid }) => table.byUuid.get(uuid));
  const seconds = [table.token, ...methods].map((mount) => mount?.info.config.maxLeaseTtlSeconds ?? 0);
  return 1000 * seconds.reduce((a, b) => Math.max(a, b), SYSTEM_LEASE_TTL_SECONDS);
}

function headOf(view: Pick<BarrierView, "decoded">): Head {
  return readJson<Head>(view, HEAD) ?? NO_CUTOFFS;
}

function hasLater(view: BarrierView, { subjects, seenMs }: Provenance): boolean {
  return subjects.some((subject) => (readJson<Cutoff>(view, pathOf(subject))?.notBeforeMs ?? 0) > seenMs);
}

/** A subject may contain slashes, and be longer than a row's name. */
function pathOf(subject: string): string {
  return DIRECTORY + createHash("sha256").update(subject).digest("base64url");
}
