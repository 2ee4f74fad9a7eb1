/**
 * Requested work on many leases. A row records each task, so that the request can be answered before the work ends, and
 * the next leader can continue it. Leases are processed in pages of limited size, after a failover from the beginning:
 * leases that are already marked only cost a read.
 */
import { type Barrier, tokenRowKey } from "@strongroom/barrier";
import { JsonRow } from "@strongroom/logical";
import { asError, type Entropy, type Logger } from "@strongroom/runtime";
import type { Invalidation, KeyedRow, Transaction } from "@strongroom/storage";
import type { BackgroundTask } from "../background/background-work.ts";
import type { LeaderStore } from "../background/leader-store.ts";
import { type Owned, ROOT_NAMESPACE } from "../common/namespace.ts";
import { rangePages } from "../common/pages.ts";
import type { MountEntry } from "../mounts/mount-entry.ts";
import type { NamespaceStore } from "../namespaces/namespace-store.ts";
import { adjustLeaseCount } from "../quotas/lease-counts.ts";
import type { LeaseEntry } from "./lease-entry.ts";
import { batchHolder, DUE_LEASES, isTaskKey, taskKey, taskRange } from "./lease-keys.ts";
import type { LeaseManager, LeaseManagerParts } from "./lease-manager.ts";
import { prefixesOf } from "./lease-paths.ts";
import type { FoundLease } from "./lease-store.ts";

/**
 * Ends all leases under `prefix` of a mount that were created before the task: compared by their positions in the log,
 * since the clocks of two nodes may disagree.
 */
export interface PrefixTask {
  readonly type: "revoke-prefix";
  readonly mountUuid: string;
  readonly prefix: string;
  readonly force: boolean;
  /** The mount is being disabled, so the leases that an old server still revokes are forced. */
  readonly dropsDormant?: true;
}

/** Ends the leases of the batch tokens that a cutoff has ended. */
interface BatchTask extends Owned {
  readonly type: "revoke-batch";
  readonly subjects: readonly string[];
  readonly notBeforeMs: number;
}

/** Ends leases whose token no longer exists, and deletes index rows that refer to nothing. */
interface TidyTask {
  readonly type: "tidy";
}

/** Assigns existing leases to their quotas, after the quota at `path` was created, changed or deleted. */
interface RecountTask {
  readonly type: "recount";
  readonly path: string;
}

export type LeaseTask = PrefixTask | BatchTask | TidyTask | RecountTask;

const PURPOSE = "lease-task";
const ROW = new JsonRow<LeaseTask>("a lease task", { version: 1 });
const TASKS_PER_PAGE = 16;
const LEASES_PER_PAGE = 256;

export interface LeaseTasksParts extends Pick<LeaseManagerParts, "barrier" | "rows" | "mounts" | "leaseQuotas"> {
  readonly manager: LeaseManager;
  readonly namespaces: NamespaceStore;
  readonly logger: Logger;
}

/** Requests `task`; it takes effect when `tx` commits. */
export function addLeaseTask(tx: Transaction, barrier: Barrier, task: LeaseTask, entropy: Entropy): Uint8Array {
  const key = taskKey(entropy.bytes(16));
  barrier.rows(tx, PURPOSE).put(key, ROW.encode(task));
  return key;
}

export class LeaseTasks implements BackgroundTask {
  readonly name = "lease-tasks";
  readonly everyMs = 30_000;
  readonly #parts: LeaseTasksParts;

  constructor(parts: LeaseTasksParts) {
    this.#parts = parts;
  }

  wakesOn(event: Invalidation): boolean {
    return event.type === "all" || event.keys.some(isTaskKey);
  }

  async run(store: LeaderStore): Promise<void> {
    let failure: unknown;
    for await (const page of rangePages(taskRange(), (rest) => store.rows(rest, TASKS_PER_PAGE))) {
      for (const { key, row } of page) {
        try {
          await this.#do(store, ROW.decode(this.#parts.barrier.openValue(key, PURPOSE, row)), row.revision.index);
          await store.write((tx) => tx.delete(key));
        } catch (thrown) {
          // A failed task does not stop the others.
          failure ??= asError(thrown);
        }
      }
    }
    if (failure !== undefined) throw failure;
  }

  async #do(store: LeaderStore, task: LeaseTask, askedAtIndex: number): Promise<void> {
    if (task.type === "recount") return this.#recount(store, task);
    if (task.type === "revoke-batch") return this.#revokeBatch(store, task);
    if (task.type === "revoke-prefix") {
      const marked = await this.#queueBelow(store, task, ({ madeAtIndex }) => madeAtIndex <= askedAtIndex);
      this.#parts.logger.info("leases under a prefix are being revoked", { mount: task.mountUuid, leases: marked });
      return;
    }
    await this.#tidy(store);
  }

  /**
   * Ends all leases of a closing mount, which cannot get new ones. Skips those that were already tried, unless their
   * namespace is discarded: no operator could force them there. Leases after the log index `index` are from after a restore.
   */
  async endAll(store: LeaderStore, mount: Pick<MountEntry, "uuid" | "namespaceId">, index: number): Promise<number> {
    const owner = await store.read((tx) => this.#parts.namespaces.tree(tx, "read").ownerOf(mount));
    const all = { mountUuid: mount.uuid, prefix: "", force: false, dropsDormant: true } as const;
    return this.#queueBelow(
      store,
      all,
      (entry) =>
        entry.madeAtIndex <= index && (entry.state === "live" || entry.isDormant === true || owner?.discarded === true),
    );
  }

  /** Marks the task's leases for revocation, and returns their number. */
  #queueBelow(
    store: LeaderStore,
    task: Omit<PrefixTask, "type">,
    wanted: (entry: LeaseEntry) => boolean,
  ): Promise<number> {
    const { manager } = this.#parts;
    return this.#eachLease(store, task, (tx, lease) => {
      const { entry } = lease;
      const drops = task.dropsDormant === true && entry.kind === "secret" && manager.awaitsCutOver(tx, entry);
      return wanted(entry) && manager.queue(tx, lease, { force: task.force || drops });
    });
  }

  #revokeBatch(store: LeaderStore, task: BatchTask): Promise<void> {
    const ended = new Set(task.subjects);
    const hasEnded = ({ batch }: LeaseEntry): boolean =>
      batch !== undefined && batch.seenMs < task.notBeforeMs && batch.subjects.some((each) => ended.has(each));
    return this.#parts.manager.revokeOf(store, batchHolder(task), hasEnded);
  }

  async #recount(store: LeaderStore, task: RecountTask): Promise<void> {
    const { rows, mounts, namespaces, leaseQuotas } = this.#parts;
    const { tree, tables } = await store.read((tx) => ({
      tree: namespaces.tree(tx, "read"),
      tables: mounts.all(tx, "read"),
    }));
    const place = tree.resolve(ROOT_NAMESPACE, task.path);
    const prefix = place.path.slice(0, place.path.lastIndexOf("/") + 1);
    for (const namespace of [place.namespace, ...(prefix === "" ? tree.descendants(place.namespace) : [])]) {
      const table = tables.of(namespace.id);
      for (const covered of prefixesOf(table, prefix)) {
        // Later segments may be names, which the quota and the leases can spell differently.
        const leases = {
          mountUuid: covered.mount.uuid,
          prefix: covered.prefix.slice(0, covered.prefix.indexOf("/") + 1),
        };
        await this.#eachLease(store.in(namespace), leases, (tx, { ref, entry }) => {
          const leaseId = covered.mount.path + ref.path;
          const quotaId = leaseQuotas.find(tx, table, leaseId.slice(0, leaseId.lastIndexOf("/")), entry.loginRole)?.id;
          if (quotaId === entry.quotaId) return false;
          adjustLeaseCount(tx, entry.quotaId, -1);
          adjustLeaseCount(tx, quotaId, 1);
          rows.replace(tx, ref, { before: entry, after: { ...entry, quotaId } });
          return true;
        });
      }
    }
  }

  /** Runs `change` for each lease under a prefix, a page per command. Returns how often it was true. */
  async #eachLease(
    store: LeaderStore,
    task: Pick<PrefixTask, "mountUuid" | "prefix">,
    change: (tx: Transaction, lease: Pick<FoundLease, "ref" | "entry">) => boolean,
  ): Promise<number> {
    const { rows } = this.#parts;
    let marked = 0;
    let after: Uint8Array | undefined;
    for (;;) {
      const page = await store.read((tx) =>
        rows.view(tx, task.mountUuid).walk(task.prefix, { after, limit: LEASES_PER_PAGE }),
      );
      const last = page.at(-1);
      if (last === undefined) return marked;
      marked += await store.write((tx) => {
        let changed = 0;
        for (const { path } of page) {
          const ref = { mountUuid: task.mountUuid, path };
          const entry = rows.get(tx, ref);
          if (entry !== undefined && change(tx, { ref, entry })) changed++;
        }
        return changed;
      });
      after = last.storageKey;
    }
  }

  /** True if a mount has any lease, in any state. */
  async hasLeases(store: LeaderStore, mount: Pick<MountEntry, "uuid">): Promise<boolean> {
    const page = await store.read((tx) => this.#parts.rows.view(tx, mount.uuid).walk("", { limit: 1 }));
    return page.length > 0;
  }

  async #tidy(store: LeaderStore): Promise<void> {
    let checked = 0;
    let mended = 0;
    for await (const page of rangePages(DUE_LEASES.all, (rest) => store.rows(rest, LEASES_PER_PAGE))) {
      checked += page.length;
      mended += await store.write((tx) => this.#tidyPage(tx, page));
    }
    this.#parts.logger.info("checked all leases", { leases: checked, mended });
  }

  #tidyPage(tx: Transaction, page: readonly KeyedRow[]): number {
    const { rows, manager } = this.#parts;
    let mended = 0;
    for (const row of page) {
      const ref = rows.refOf(row);
      const entry = rows.get(tx, ref);
      if (entry === undefined || !rows.isDueAt(tx, ref, { entry, key: row.key })) {
        // It may have been renewed or revoked since the page was read.
        if (tx.get(row.key) === undefined) continue;
        tx.delete(row.key);
        mended++;
        continue;
      }
      const orphaned = entry.tokenHash !== undefined && tx.get(tokenRowKey(entry.tokenHash)) === undefined;
      if (orphaned && manager.queue(tx, { ref, entry }, { force: false })) mended++;
    }
    return mended;
  }
}
