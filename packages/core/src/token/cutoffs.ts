/**
 * "Not before" times, which end what is not stored under a token: batch tokens and delegations (ADR 43). A cutoff names a
 * subject, such as an entity or a login path, and ends everything that was issued to it before.
 *
 * No clocks are compared. The times of a namespace's cutoffs rise strictly, and whatever is issued remembers the latest
 * one that its transaction saw. A cutoff with a later time was therefore committed after the issue.
 */
import { createHash } from "node:crypto";
import type { Barrier, BarrierView } from "@strongroom/barrier";
import type { Entropy } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";
import type { LeaderStore } from "../background/leader-store.ts";
import { inNamespace, type Namespace, namespaceOf, type Owned, ownedBy, ownerId } from "../common/namespace.ts";
import { SYSTEM_LEASE_TTL_SECONDS } from "../common/ttl.ts";
import { type IdentityRows, readJson, writeJson } from "../identity/identity-rows.ts";
import type { CoreJobKind } from "../jobs/job-owner.ts";
import { addLeaseTask } from "../lease/lease-tasks.ts";
import type { Provenance } from "../lease/new-lease.ts";
import { isAuthMount } from "../mounts/mount-entry.ts";
import type { MountTable } from "../mounts/mount-table.ts";
import type { Mounts } from "../mounts/mounts.ts";
import type { NamespaceStore } from "../namespaces/namespace-store.ts";
import { batchSubjects, offboardingSubjects } from "./subjects.ts";
import type { TokenEntry } from "./token-entry.ts";

const HEAD = "cutoffs";
const DIRECTORY = "cutoff/";
const RETRY_MS = 86_400_000;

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

export interface CutoffsParts {
  readonly rows: IdentityRows;
  readonly mounts: Mounts;
  readonly namespaces: NamespaceStore;
  readonly barrier: Barrier;
  readonly entropy: Entropy;
}

export class Cutoffs {
  readonly #parts: CutoffsParts;

  constructor(parts: CutoffsParts) {
    this.#parts = parts;
  }

  /** The time of the latest cutoff in the namespace of `entry`, or 0. Guarded. */
  latestMs(tx: Transaction, entry: Owned): number {
    const view = this.#viewOf(tx, entry);
    return view === undefined ? 0 : headOf(view).latestMs;
  }

  /**
   * Ends what was issued to the subjects in the transaction's namespace, from its commit on. The leases of the batch
   * tokens follow in the background.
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

  /** True if the transaction's namespace still has a cutoff for one of the subjects. */
  has(tx: Transaction, subjects: readonly string[]): boolean {
    return hasLater(this.#parts.rows.view(tx), { subjects, seenMs: 0 });
  }

  /** True if a cutoff has ended the batch token, which may be of any namespace. Guarded. */
  endsBatch(tx: Transaction, token: TokenEntry): boolean {
    const view = this.#viewOf(tx, token);
    if (view === undefined) return true;
    const { latestMs, forgottenMs } = headOf(view);
    const seenMs = token.record?.seenMs ?? 0;
    return seenMs < latestMs && (seenMs < forgottenMs || this.hasEnded(tx, this.provenanceOf(tx, token)));
  }

  /** True if one of the subjects has got a cutoff since the issue. Guarded. */
  hasEnded(tx: Transaction, provenance: Provenance): boolean {
    const view = this.#viewOf(tx, provenance);
    if (view === undefined) return true;
    return provenance.seenMs < headOf(view).latestMs && tx.unguarded(() => hasLater(view, provenance));
  }

  /**
   * True if the token, or one that created it, belongs to a client that was offboarded since. Such a token must not create
   * others, or a chain of orphans could outrun its revocation. Guarded.
   */
  isOffboarded(
    tx: Transaction,
    token: Pick<TokenEntry, "accessor" | "entityId" | "origin" | "creationTimeMs">,
  ): boolean {
    const subjects = offboardingSubjects(token);
    for (let at: Namespace | undefined = namespaceOf(tx); at !== undefined; at = at.parent) {
      if (this.hasEnded(tx, { ...ownedBy(at), seenMs: token.creationTimeMs, subjects })) return true;
    }
    return false;
  }

  /** Says which cutoffs end a batch token. */
  provenanceOf(tx: Transaction, token: TokenEntry): Provenance {
    const subjects = batchSubjects(this.#parts.mounts.all(tx, "read"), token);
    return { ...ownedBy({ id: ownerId(token) }), seenMs: token.record?.seenMs ?? 0, subjects };
  }

  /** Undefined if the namespace is deleted. */
  #viewOf(tx: Transaction, entry: Owned): BarrierView | undefined {
    const home = this.#parts.namespaces.tree(tx, "read").ownerOf(entry);
    return home === undefined || home.closing ? undefined : inNamespace(tx, home, () => this.#parts.rows.view(tx));
  }
}

/**
 * Deletes a cutoff once the batch tokens that it ended have expired. Delegations never expire, so `stopEnded` first
 * records their end in their own rows. It returns false if it could not examine all of them.
 */
export function cutoffJobs(rows: IdentityRows, stopEnded: (store: LeaderStore) => Promise<boolean>): CoreJobKind {
  return {
    rows: DIRECTORY,
    plan(storage, name) {
      const cutoff = readJson<Cutoff>(storage, DIRECTORY + name);
      return cutoff && { dueMs: cutoff.keepUntilMs };
    },
    isLocal: true,
    async run({ store }, name) {
      const read = (tx: Transaction) => {
        const view = rows.view(tx);
        return { view, head: headOf(view), notBeforeMs: readJson<Cutoff>(view, DIRECTORY + name)?.notBeforeMs };
      };
      const { head: before, notBeforeMs = 0 } = await store.read(read);
      // The run for a cutoff that is no older than this one has stopped the delegations of both.
      if (notBeforeMs > before.forgottenMs && !(await stopEnded(store))) return store.nowMs() + RETRY_MS;
      await store.write((tx) => {
        const { view, head, ...now } = read(tx);
        if (now.notBeforeMs !== notBeforeMs) return;
        if (notBeforeMs > head.forgottenMs) writeJson(view, HEAD, { ...head, forgottenMs: notBeforeMs });
        view.delete(DIRECTORY + name);
      });
      return undefined;
    },
  };
}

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
