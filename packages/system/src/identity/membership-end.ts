/**
 * Ends the leases that depend on a group membership with an end (ADR 66). Requests, watches and standing access need no
 * job: each of their checks compares the end with the log time.
 */
import { createHash } from "node:crypto";
import { enclosingOwner, inNamespace, namespaceOf, type Owned, ownedBy } from "@strongroom/core/common";
import type { CoreServices, LeaseBound, Requester } from "@strongroom/core/endpoint";
import { type Identity, identityOf, MEMBER_ENDS } from "@strongroom/core/identity";
import type { CoreJobKind } from "@strongroom/core/jobs";
import { formatTimestamp, JsonRow } from "@strongroom/logical";
import type { AclQuery } from "@strongroom/policy";
import { fromUtf8, present } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";

type Services = Pick<CoreServices, "identities" | "leases" | "namespaces">;

const LEASES = "member-lease/";
const LEASE_ROW = new JsonRow<Owned & { readonly leaseId: string }>("a lease of a membership", { version: 1 });
const LEASES_PER_COMMAND = 64;

/** Takes the memberships away in the order of their ends, and returns the first one without which `query` is not granted. */
export function boundOf(
  { services, tx, nowMs, bearer }: Requester<Pick<CoreServices, "identities" | "policies">>,
  query: AclQuery,
): LeaseBound | undefined {
  const { identities, policies } = services;
  const entity = present(bearer.identity.entity, "only an entity has memberships");
  const place = namespaceOf(tx);
  const home = present(enclosingOwner(place, bearer.entry), "a token works in its namespace and below");
  const isGated = (identity: Identity): boolean =>
    policies.aclWith(tx, bearer.entry, identity, "read").check(query).reason.type === "approval";
  const allows = (identity: Identity): boolean =>
    policies.aclWith(tx, bearer.entry, identity, "read").check({ ...query, pastGates: true }).outcome === "allowed" &&
    (!isGated(identity) || isGated(bearer.identity));
  let { groupIds } = entity;
  for (const [groupId, endMs] of Object.entries(entity.groupEndsMs ?? {}).sort(([, a], [, b]) => a - b)) {
    if (endMs <= nowMs) continue;
    groupIds = groupIds.filter((id) => id !== groupId);
    const { direct, inherited } = inNamespace(tx, home, () => identities.groups.ofEntity(tx, { ...entity, groupIds }));
    if (allows(identityOf(entity, [...direct, ...inherited]))) continue;
    return {
      endMs,
      warning: `the lease ends at ${formatTimestamp(endMs)}, with the group membership that allows it`,
      bind(leaseId) {
        const path = `${LEASES}${groupId}/${entity.id}/${createHash("sha256").update(leaseId).digest("hex").slice(0, 32)}`;
        inNamespace(tx, home, () => LEASE_ROW.write(identities.rows.view(tx), path, { ...ownedBy(place), leaseId }));
      },
    };
  }
  return undefined;
}

/** The name of a job is `GROUP/ENTITY`. */
export function membershipJobs(getServices: () => Services): CoreJobKind {
  return {
    rows: MEMBER_ENDS,
    plan(storage, name) {
      const row = storage.get(MEMBER_ENDS + name);
      return row && { dueMs: Number(fromUtf8(row)), lane: "groups" };
    },
    async run({ store, signal }, name) {
      const services = getServices();
      const { rows, entities, groups } = services.identities;
      const [groupId = "", entityId = ""] = name.split("/");
      /** Removes an ended membership. No lease is bound to it after that, since a grant guards the entity's row. */
      const settle = (tx: Transaction): "running" | "lasting" | "ended" => {
        const entity = entities.get(tx, entityId);
        if (entity?.groupIds.includes(groupId) !== true) return "ended";
        const endMs = entity.groupEndsMs?.[groupId];
        if (endMs === undefined) return "lasting";
        if (store.nowMs() < endMs) return "running";
        groups.setMember(tx, entity, groupId, "none");
        groups.touch(tx, [groupId]);
        return "ended";
      };
      while (!signal.aborted && (await store.write(settle)) !== "running") {
        const page = await store.read((tx) => rows.view(tx).walk(`${LEASES}${name}/`, { limit: LEASES_PER_COMMAND }));
        await store.write((tx) => {
          const state = settle(tx);
          if (state === "running") return;
          for (const { path } of page) release(services, tx, path, state === "ended");
          if (page.length === 0) rows.view(tx).delete(MEMBER_ENDS + name);
        });
        if (page.length === 0) return;
      }
    },
  };
}

function release({ identities, leases, namespaces }: Services, tx: Transaction, path: string, revokes: boolean): void {
  const view = identities.rows.view(tx);
  const bound = LEASE_ROW.read(view, path);
  view.delete(path);
  const place = revokes && bound !== undefined ? namespaces.tree(tx, "read").ownerOf(bound) : undefined;
  if (bound === undefined || place === undefined) return;
  inNamespace(tx, place, () => {
    const found = leases.manager.find(tx, bound.leaseId, "write");
    if (found === undefined) return;
    const { ref, entry } = found;
    if (entry.state === "live") leases.manager.queue(tx, found, { force: false });
    // A credential that is still being created is confirmed afterwards. Its lease then expires at once.
    else leases.rows.replace(tx, ref, { before: entry, after: { ...entry, expireTimeMs: entry.issueTimeMs } });
  });
}
