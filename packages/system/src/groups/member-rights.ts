/** A client may change a membership by name if it could make the same change through the group's own routes. */

import type { SystemContext } from "@strongroom/core/endpoint";
import type { Group } from "@strongroom/core/identity";
import { denied, type Touch } from "@strongroom/logical";
import type { AclQuery, ShareHolder } from "@strongroom/policy";
import { identityRight } from "../identity/binding-check.ts";
import type { Scope } from "../shares/share-holders.ts";

export interface MemberWish<Member = ShareHolder> {
  readonly add: readonly Member[];
  readonly remove: readonly Member[];
  /** 0 if the added members stay. */
  readonly ttlSeconds: number;
}

type Services = Scope["services"];

/** For an update, rules about parameters are left to `requireMemberRights`. Throws `LogicalError` permission_denied. */
export function requireGroupRight(
  services: Services,
  context: SystemContext,
  group: Pick<Group, "id" | "name">,
  operation: "read" | "update",
): void {
  const parameters = operation === "read" ? new Map() : undefined;
  if (identityRight(services, context, { kind: "group", ...group }, { operation, parameters }) === "denied")
    throw denied(`this token needs ${operation} on the group, at identity/group/name/NAME or identity/group/id/ID`);
}

/** Throws `LogicalError` permission_denied. */
export function requireMemberRights(services: Services, context: SystemContext, group: Group, wish: MemberWish): void {
  const scope = { services, tx: context.transaction };
  const rightWith = (parameters: AclQuery["parameters"]) =>
    identityRight(services, context, { kind: "group", ...group }, { operation: "update", parameters });
  const timed = timedTouches(scope, group, wish);
  for (const { path, operation } of timed) {
    if (context.others?.permission(path, operation) !== "always")
      throw denied(`a membership with an end also needs ${operation} on ${path}`);
  }
  if (rightWith(undefined) === "allowed") return;
  if (timed.length > 0 || rightWith(parametersOf(wish)) !== "allowed")
    throw denied("the rules about the parameters of this group do not allow these members");
}

/** Returns the requests to `identity/membership` that would do the same as a part of the wish. */
export function timedTouches({ services, tx }: Scope, group: Group, wish: MemberWish): readonly Touch[] {
  const isTimed = ({ id }: ShareHolder): boolean =>
    services.identities.entities.get(tx, id)?.groupEndsMs?.[group.id] !== undefined;
  const touches = (operation: Touch["operation"], members: readonly ShareHolder[]): Touch[] =>
    members.map(({ id }) => ({ operation, path: `identity/membership/${group.id}/${id}` }));
  return [
    ...touches("update", wish.ttlSeconds === 0 ? [] : wish.add),
    ...touches("delete", wish.remove.filter(isTimed)),
  ];
}

/** Rules about parameters judge the wish like a write of the group that names only the new members. */
function parametersOf({ add, remove }: MemberWish): AclQuery["parameters"] {
  const parameters = new Map<string, string[]>();
  for (const member of [...add, ...remove]) {
    const ids = parameters.getOrInsert(member.kind === "group" ? "member_group_ids" : "member_entity_ids", []);
    if (add.includes(member)) ids.push(member.id);
  }
  return parameters;
}
