/** Requests the revocation of all leases under prefixes, and follows its progress in the leases' rows. */
import type { WalkedRow } from "@strongroom/barrier";
import type { CoreServices } from "@strongroom/core/endpoint";
import { addLeaseTask, type LeasePrefix, type Leases } from "@strongroom/core/lease";
import { present } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";
import type { Revocation } from "./await-revocation.ts";
import { revocationState } from "./lease-body.ts";

const LEASES_PER_LOOK = 256;

/** Reports the progress for the leases that were created up to the log index `askedAtIndex`. */
export type RevocationProgress = (tx: Transaction, askedAtIndex: number) => Promise<Revocation>;

/** The revocation begins when `transaction` commits. */
export function revokePrefixes(
  { leases, dependencies }: Pick<CoreServices, "dependencies" | "leases">,
  transaction: Transaction,
  covered: readonly LeasePrefix[],
  options: { readonly force: boolean; readonly dropsDormant?: true },
): RevocationProgress {
  const keys = covered.map(({ mount, prefix }) => {
    const task = { type: "revoke-prefix", mountUuid: mount.uuid, prefix, ...options } as const;
    return addLeaseTask(transaction, dependencies.barrier, task, dependencies.entropy);
  });
  const looks = covered.map((place) => new PrefixLook(leases, place));
  return async (tx, askedAtIndex) => {
    if (keys.some((key) => tx.peek(key) !== undefined)) return { state: "pending" };
    let failed: Revocation | undefined;
    for (const look of looks) {
      const revocation = await look.next(tx, askedAtIndex);
      if (revocation.state === "pending") return revocation;
      if (revocation.state === "failed") failed ??= revocation;
    }
    return failed ?? { state: "done" };
  };
}

/**
 * Tracks the revocation of the leases under one prefix. Each check continues at the lease that was pending in the last
 * one. All leases were marked before the first check, so those before that position are deleted, or failed and will be
 * retried.
 */
class PrefixLook {
  readonly #leases: Leases;
  readonly #place: LeasePrefix;
  #page: readonly WalkedRow[] = [];
  /** The position within the page. */
  #at = 0;
  #failed: Revocation | undefined;

  constructor(leases: Leases, place: LeasePrefix) {
    this.#leases = leases;
    this.#place = place;
  }

  /** The state of the leases created up to `askedAtIndex`. If several failed, returns the first error. */
  async next(tx: Transaction, askedAtIndex: number): Promise<Revocation> {
    const { rows } = this.#leases;
    const { mount, prefix } = this.#place;
    for (;;) {
      for (; this.#at < this.#page.length; this.#at++) {
        await tx.pacer.step();
        const { path } = present(this.#page[this.#at], "the position is within the page");
        const entry = rows.get(tx, { mountUuid: mount.uuid, path });
        // A lease that is live after its task was still being issued then, so it counts as a later one.
        if (entry === undefined || entry.madeAtIndex > askedAtIndex || entry.state === "live") continue;
        const revocation = revocationState(entry);
        if (revocation.state === "pending") return revocation;
        this.#failed ??= revocation;
      }
      const after = this.#page.at(-1)?.storageKey;
      const page = await rows.view(tx, mount.uuid).walk(prefix, { after, limit: LEASES_PER_LOOK });
      if (page.length === 0) return this.#failed ?? { state: "done" };
      this.#page = page;
      this.#at = 0;
    }
  }
}
