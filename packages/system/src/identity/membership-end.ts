/**
 * Removes a group membership at its end, and revokes the leases that have needed it (ADR 66). Requests, tokens, watches and
 * standing access need no job: each of their checks compares the end with the log time.
 */
import { inNamespace } from "@strongroom/core/common";
import type { CoreServices } from "@strongroom/core/endpoint";
import { MEMBER_ENDS, MEMBER_LEASE_ROW, MEMBER_LEASES } from "@strongroom/core/identity";
import type { CoreJobKind } from "@strongroom/core/jobs";
import { fromUtf8, utf8 } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";

type Services = Pick<CoreServices, "bounds" | "identities" | "leases" | "namespaces">;

interface Member {
  readonly groupId: string;
  readonly entityId: string;
}

const LEASES_PER_COMMAND = 64;

/** The name of a job is `GROUP/ENTITY`. */
export function membershipJobs(getServices: () => Services): CoreJobKind {
  return {
    rows: MEMBER_ENDS,
    endsAccess: true,
    plan(storage, name) {
      const row = storage.get(MEMBER_ENDS + name);
      return row && { dueMs: Number(fromUtf8(row)), lane: "groups" };
    },
    isLocal: true,
    async run({ store, signal }, name) {
      const services = getServices();
      const { rows, entities, groups } = services.identities;
      const [groupId = "", entityId = ""] = name.split("/");
      /** Removes an ended membership. No lease is bound to it after that, since a grant guards the entity's row. */
      const settle = (tx: Transaction): { readonly endMs: number | undefined; readonly state: string } => {
        const entity = entities.get(tx, entityId);
        const endMs = entity?.groupEndsMs?.[groupId];
        const isOver = entity !== undefined && endMs !== undefined && store.nowMs() >= endMs;
        if (isOver) {
          groups.setMember(tx, entity, groupId, "none");
          groups.touch(tx, [groupId]);
        }
        const state = JSON.stringify([endMs, entity?.groupGrants?.[groupId]]);
        return isOver ? settle(tx) : { endMs, state };
      };
      const before = await store.write(settle);
      for (let after: Uint8Array | undefined; !signal.aborted; ) {
        const options = { after, limit: LEASES_PER_COMMAND };
        const page = await store.read((tx) => rows.view(tx).walk(`${MEMBER_LEASES}${name}/`, options));
        await store.write(async (tx) => {
          for (const { path } of page) {
            follow(services, tx, { groupId, entityId }, path);
            await tx.pacer.step();
          }
          // If the membership has changed during the walk, the job stays due.
          if (page.length > 0 || settle(tx).state !== before.state) return;
          if (before.endMs === undefined) rows.view(tx).delete(MEMBER_ENDS + name);
          else rows.view(tx).put(MEMBER_ENDS + name, utf8(String(before.endMs)));
        });
        after = page.at(-1)?.storageKey;
        if (after === undefined) return;
      }
    },
  };
}

/** Revokes a lease whose membership has ended, forgets one whose membership lasts, and takes one along in a merge. */
function follow(services: Services, tx: Transaction, member: Member, path: string): void {
  const { bounds, identities, leases, namespaces } = services;
  const view = identities.rows.view(tx);
  const row = MEMBER_LEASE_ROW.read(view, path);
  if (row === undefined) return;
  const membership = bounds.membership(tx, { ...member, grant: row.grant });
  const isRunning = membership !== undefined && Number.isFinite(membership.endMs);
  if (isRunning && membership.entityId === member.entityId) return;
  view.delete(path);
  if (isRunning)
    MEMBER_LEASE_ROW.write(
      view,
      `${MEMBER_LEASES}${member.groupId}/${membership.entityId}${path.slice(path.lastIndexOf("/"))}`,
      row,
    );
  const place = membership === undefined ? namespaces.tree(tx, "read").ownerOf(row) : undefined;
  if (place === undefined) return;
  inNamespace(tx, place, () => {
    const found = leases.manager.find(tx, row.leaseId, "write");
    if (found === undefined) return;
    const { ref, entry } = found;
    if (entry.state === "live") leases.manager.queue(tx, found, { force: false });
    // A credential that is still being created is confirmed afterwards. Its lease then expires at once.
    else leases.rows.replace(tx, ref, { before: entry, after: { ...entry, expireTimeMs: entry.issueTimeMs } });
  });
}
