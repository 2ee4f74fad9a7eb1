/** An editor's share of release 0.5.0 has its own gate, which names the group of a former share and no approver's row. */
import type { JsonMembers } from "@strongroom/core/request";
import { formerShareOf, notedShares } from "./former-share.ts";
import { currentHolder, type Scope } from "./share-holders.ts";
import { holderBody } from "./share-list.ts";

const MEMBERS_MAX = 100;

/** Returns the former shares of approvers in, above and below a folder, each with the members of its group. */
export async function formerApprovers(scope: Scope, path: string): Promise<readonly JsonMembers[]> {
  const { services, tx } = scope;
  const { groups } = services.identities;
  const found: JsonMembers[] = [];
  for (const { name } of await notedShares(scope)) {
    await tx.pacer.step();
    const { role, folder = "" } = formerShareOf(services.policies.get(tx, name)) ?? {};
    if (role !== "approver" || !(folder.startsWith(path) || path.startsWith(folder))) continue;
    const group = groups.byName(tx, name);
    const people = group ? await groups.someMemberIds(tx, group.id, MEMBERS_MAX) : [];
    const holders = [
      ...people.map((id) => currentHolder(scope, { kind: "entity", id, name: id })),
      ...(group?.memberGroupIds ?? []).map((id) => currentHolder(scope, { kind: "group", id, name: id })),
    ];
    found.push({ folder, policy: name, holders: holders.map(holderBody) });
  }
  return found;
}
