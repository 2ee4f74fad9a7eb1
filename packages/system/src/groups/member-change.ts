/** Changes some members of a group, and leaves the others as they are. */

import type { SystemContext } from "@strongroom/core/endpoint";
import type { Entity, Group } from "@strongroom/core/identity";
import { refused } from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import { checkMemberGroups } from "../identity/group.ts";
import type { CurrentHolder, Scope } from "../shares/share-holders.ts";
import { type MemberWish, requireMemberRights } from "./member-rights.ts";

export type MemberChange = MemberWish<CurrentHolder>;

/** Returns the members whose membership is now another. Throws `LogicalError`. */
export async function changeMembers(
  services: Scope["services"],
  context: SystemContext,
  group: Group,
  wish: MemberChange,
): Promise<Readonly<Record<"added" | "removed", readonly CurrentHolder[]>>> {
  const { transaction: tx, nowMs } = context;
  const { groups, entities } = services.identities;
  const { add, remove, ttlSeconds } = wish;
  if (group.type === "external" && [...add, ...remove].some(({ kind }) => kind === "entity"))
    throw refused("an external group gets its people from logins: change them in the directory");
  requireMemberRights(services, context, group, wish);
  const entityOf = ({ id }: CurrentHolder): Entity => present(entities.get(tx, id), "the member was just found");
  /** Returns 0 for one who is no member. */
  const endOf = (member: CurrentHolder): number => {
    if (member.kind === "group") return group.memberGroupIds.includes(member.id) ? Infinity : 0;
    const { groupIds, groupEndsMs } = entityOf(member);
    return groupIds.includes(group.id) ? (groupEndsMs?.[group.id] ?? Infinity) : 0;
  };
  for (const member of ttlSeconds === 0 ? [] : add) {
    if (member.kind === "group") throw refused("only a person can be a member for a limited time");
    if (endOf(member) === Infinity)
      throw refused(`${JSON.stringify(member.label ?? member.name)} is a member without an end: remove that first`);
  }
  const added = add.filter((member) => endOf(member) !== Infinity);
  const removed = remove.filter((member) => endOf(member) > nowMs);
  if (added.length + removed.length === 0) return { added, removed };

  // As with `identity/membership`, a membership with an end does not count as a change for `cas`.
  const lasts = (ttlSeconds === 0 && added.length > 0) || removed.some((member) => endOf(member) === Infinity);
  if (lasts) {
    const memberGroupIds = [
      ...group.memberGroupIds.filter((id) => !removed.some((member) => member.id === id)),
      ...added.flatMap(({ kind, id }) => (kind === "group" ? id : [])),
    ];
    const after = { ...group, memberGroupIds, modifyIndex: group.modifyIndex + 1, lastUpdateTimeMs: Math.floor(nowMs) };
    checkMemberGroups(tx, groups, after);
    groups.save(tx, group, after);
  }
  const until = ttlSeconds === 0 ? "lasting" : Math.floor(nowMs) + 1000 * ttlSeconds;
  for (const member of [...added, ...removed].filter(({ kind }) => kind === "entity")) {
    groups.setMember(tx, entityOf(member), group.id, added.includes(member) ? until : "none");
    await tx.pacer.step();
  }
  groups.touch(tx, [group.id]);
  return { added, removed };
}
