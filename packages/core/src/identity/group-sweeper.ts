/** Removes deleted groups from the entities that were their members, in commands of limited size. The trash puts that off. */
import type { CoreJobKind } from "../jobs/job-owner.ts";
import { MEMBER_ENDS } from "./entity-store.ts";
import { DELETED, type GroupStore, TRASHED, type TrashedGroup } from "./group-store.ts";
import { type IdentityRows, readJson, writeJson } from "./identity-rows.ts";

const ENTITIES_PER_COMMAND = 256;

export function groupSweepJobs(groups: GroupStore): CoreJobKind {
  return {
    rows: DELETED,
    endsAccess: true,
    plan: (storage, groupId) => storage.get(DELETED + groupId) && { dueMs: 0, lane: "groups" },
    isLocal: true,
    async run({ store, signal }, groupId) {
      while (!signal.aborted) {
        // No entity becomes a member of a deleted group, so there are fewer each time.
        const members = await store.read((tx) => groups.someMemberIds(tx, groupId, ENTITIES_PER_COMMAND));
        await store.write((tx) => groups.sweep(tx, groupId, members));
        if (members.length === 0) return;
      }
    },
  };
}

/** Ends what has depended on the timed memberships of a group in the trash, such as their leases. */
export function trashedGroupJobs(rows: IdentityRows, groups: GroupStore): CoreJobKind {
  return {
    rows: TRASHED,
    endsAccess: true,
    plan: (storage, groupId) =>
      readJson<TrashedGroup>(storage, TRASHED + groupId)?.hasNewGrants === false
        ? { dueMs: 0, lane: "groups" }
        : undefined,
    isLocal: true,
    async run({ store }, groupId) {
      const ids = await store.read((tx) => rows.view(tx).list(`${MEMBER_ENDS}${groupId}/`));
      for (let at = 0; at <= ids.length; at += ENTITIES_PER_COMMAND) {
        await store.write(async (tx) => {
          const row = groups.trashed(tx, groupId);
          if (row?.hasNewGrants !== false) return;
          await groups.renewGrants(tx, groupId, ids.slice(at, at + ENTITIES_PER_COMMAND));
          const isLast = at + ENTITIES_PER_COMMAND > ids.length;
          if (isLast) writeJson(rows.view(tx), TRASHED + groupId, { ...row, hasNewGrants: true });
        });
      }
    },
  };
}
