/** Removes deleted groups from the entities that were their members, in commands of limited size. */
import type { CoreJobKind } from "../jobs/job-owner.ts";
import { DELETED, type GroupStore } from "./group-store.ts";

const ENTITIES_PER_COMMAND = 256;

export function groupSweepJobs(groups: GroupStore): CoreJobKind {
  return {
    rows: DELETED,
    endsAccess: true,
    plan: (storage, groupId) => storage.get(DELETED + groupId) && { dueMs: 0, lane: "groups" },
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
