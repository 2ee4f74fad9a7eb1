/** A mount in the trash. It is only detached: its rows stay under its UUID, and its jobs sleep. */
import type { CoreServices, TrashKind } from "@strongroom/core/endpoint";
import { addLeaseTask } from "@strongroom/core/lease";
import { isAuthMount, type MountEntry, type MountTableState } from "@strongroom/core/mounts";
import { nameTaken, refused } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import { Gains } from "../access/gains.ts";
import type { Review, ReviewServices } from "../access/review.ts";
import {
  checkOutsideChildren,
  checkReserved,
  findConflict,
  type MountCategory,
  mountPathOf,
  movedTo,
} from "../common/mount-change.ts";
import { requireSharesRestricted } from "../shares/moved-mount.ts";
import { currentHolder } from "../shares/share-holders.ts";

type Services = Pick<CoreServices, "dependencies" | "mounts" | "namespaces">;

export interface TrashedMount {
  readonly uuid: string;
}

const WITH_AUTH_METHOD = "Its settings, roles and users go with it. Its tokens and their leases are revoked for good.";
const WITH_ENGINE =
  "All its secrets, keys, settings and shares go with it. Its leases are revoked for good, with credentials such as database users.";
const ENDED_TOKENS = "Its tokens and their leases do not return: its clients must log in again.";
const ENDED_LEASES =
  "Its leases do not return, and neither do the credentials that went with them, such as database users.";

export function trashedMountKind(services: ReviewServices, category: MountCategory): TrashKind<TrashedMount> {
  const { mounts, namespaces } = services;
  return {
    noun: category === "auth" ? "auth method" : "secrets engine",
    along: category === "auth" ? WITH_AUTH_METHOD : WITH_ENGINE,
    isMovable: true,
    async restore(context, { uuid }, to) {
      const { transaction: tx } = context;
      const trashed = mounts.table(tx, "write").state.trashed.find((entry) => entry.uuid === uuid);
      if (trashed === undefined) throw refused("the mount has been erased", "cannot_return");
      const at = to === undefined ? trashed.path : mountPathOf(category, to);
      checkReserved(category, at, "mount");
      checkOutsideChildren(namespaces, tx, at);
      const revokes = mounts.all(tx, "read").trashed(uuid)?.backend.revoke !== undefined;
      const entry = at === trashed.path ? trashed : movedTo(trashed, at);
      const found = new Gains(services, context);
      await found.search((review) => addGains(review, found, entry));
      if (entry !== trashed) await requireSharesRestricted({ services, tx }, entry);
      attachMounts(services, tx, [entry]);
      if (isAuthMount(entry)) services.identities.entities.predecessors.arrive(tx, entry);
      const { gains, warnings: gaps } = found.report();
      const warnings = isAuthMount(trashed) ? [ENDED_TOKENS] : revokes ? [ENDED_LEASES] : [];
      return { path: pathInSys(at), gains, warnings: [...warnings, ...gaps] };
    },
    async purge(store, { uuid }) {
      await store.write((tx) => mounts.change(tx, (state) => withMountPurged(state, uuid)));
      return true;
    },
  };
}

/** Returns the path below `sys/` at which a mount is enabled and disabled. */
export function pathInSys(mountPath: string): string {
  return (isAuthMount({ path: mountPath }) ? "" : "mounts/") + mountPath.slice(0, -1);
}

/** Enables mounts of the trash again, in the transaction's namespace. Throws `LogicalError` if a path or an accessor is taken. */
export function attachMounts(
  { dependencies, mounts }: Services,
  tx: Transaction,
  entries: readonly MountEntry[],
): void {
  const { state } = mounts.table(tx, "write");
  const uuids = new Set(entries.map(({ uuid }) => uuid));
  const others = (list: readonly MountEntry[]) => list.filter(({ uuid }) => !uuids.has(uuid));
  const accessors = new Set(state.mounts.map(({ accessor }) => accessor));
  for (const { path, accessor } of entries) {
    const conflict = findConflict(state.mounts, path);
    if (conflict !== undefined) {
      const advice = `disable that mount, or restore this one at another path with "to"`;
      throw refused(
        `the path is in use by ${conflict.path}, and a restore never overwrites: ${advice}`,
        "cannot_return",
      );
    }
    // An import can give a mount the accessor that it had at the source.
    if (accessors.has(accessor)) throw nameTaken(`the accessor ${accessor}`);
  }
  // The sweeper may not have ended all leases yet. The task leaves later ones alone.
  for (const { uuid: mountUuid } of state.closing.filter(({ uuid }) => uuids.has(uuid))) {
    const task = { type: "revoke-prefix", mountUuid, prefix: "", force: false, dropsDormant: true } as const;
    addLeaseTask(tx, dependencies.barrier, task, dependencies.entropy);
  }
  mounts.change(tx, (current) => ({
    ...current,
    mounts: [...current.mounts, ...entries.map((entry) => ({ ...entry, restoredAt: tx.appliedIndex }))],
    closing: others(current.closing),
    trashed: others(current.trashed),
  }));
}

/** Adds the policies of an auth method's roles, and the shares of an engine's folders. `entry` has the new path. */
async function addGains(review: Review, gains: Gains, entry: MountEntry): Promise<void> {
  const { services, tx, pacer } = review;
  const mount = services.mounts.all(tx, "read").trashed(entry.uuid);
  if (mount === undefined) return;
  for await (const page of services.mounts.loginRoles(tx, mount)) {
    await pacer.step(page.length);
    for (const { path: below, policies } of page) {
      const path = entry.path + below;
      for (const name of policies)
        gains.add({ who: `logins of ${path}`, what: `policy ${name}` }, { path, operation: "read" });
    }
  }
  if (!mount.backend.watchable) return;
  for (const { holder, role, folder } of await services.shares.at(tx, { mount, folder: "" })) {
    await pacer.step();
    const [{ kind, name, state }, path] = [currentHolder(review, holder), entry.path + folder];
    const shownBy = { path: `sys/shares/${path}`, operation: "list" } as const;
    if (state === "enabled") gains.add({ who: `${kind} ${name}`, what: `${role} of ${path}` }, shownBy);
  }
}

/** Hands a mount of the trash to the sweeper, which deletes its rows. */
function withMountPurged(state: MountTableState, uuid: string): MountTableState {
  const purged = state.trashed.filter((entry) => entry.uuid === uuid);
  const isClosing = state.closing.some((entry) => entry.uuid === uuid);
  return {
    ...state,
    closing: isClosing ? state.closing : [...state.closing, ...purged],
    trashed: state.trashed.filter((entry) => entry.uuid !== uuid),
  };
}
