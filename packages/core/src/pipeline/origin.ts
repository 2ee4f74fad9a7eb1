/** Derives the origin of whatever a request creates: that of its token, and the memberships that it has needed (ADR 67). */
import { type MembershipBound, type Origin, refused } from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import { enclosingOwner, inNamespace, namespaceOf, ownedBy } from "../common/namespace.ts";
import { grantsOf } from "../identity/entity.ts";
import { identityOf } from "../identity/identities.ts";
import { EMPTY_IDENTITY, type Identity } from "../identity/identity.ts";
import type { Bearer } from "../token/authenticator.ts";
import type { TokenEntry } from "../token/token-entry.ts";
import { creatorsWith, ORIGIN_LIST_MAX } from "../token/token-origin.ts";
import { isPermittedAs } from "./permit.ts";
import type { Attempt } from "./request-state.ts";

/** A login has no creator. Throws `LogicalError` if the request depends on too many memberships. */
export function originOf(attempt: Attempt, uses?: "sudo" | "memberships"): Origin {
  if (attempt.bearer === undefined) return {};
  const { entry } = attempt.bearer;
  const bounds = boundsOf(attempt, (without) => uses !== "memberships" && isPermittedAs(attempt, without, uses));
  if (bounds.length > ORIGIN_LIST_MAX)
    throw refused(`a credential can depend on at most ${ORIGIN_LIST_MAX} memberships with an end`);
  return {
    creator: creatorsWith(entry),
    credential: entry.origin?.credential,
    credentialOwner: entry.origin?.credentialOwner,
    gates: entry.origin?.gates,
    bounds: bounds.length === 0 ? undefined : bounds,
  };
}

/**
 * Returns the bounds of the token, and the memberships without which `suffices` is false: those of its entity, and those that
 * lift a creator's gate. They are taken away in the order of their ends, so of two that would each do, the later one counts.
 */
export function boundsOf(attempt: Attempt, suffices: (bearer: Bearer) => boolean): readonly MembershipBound[] {
  const { services, state, tx, nowMs, bearer } = attempt;
  if (bearer === undefined) return [];
  const { identities } = services;
  const { entry } = bearer;
  const own = entry.origin?.bounds ?? earlierBounds(attempt, entry);
  const bounds = [...services.bounds.current(tx, own)];
  if (state.grounds === undefined) return bounds;
  const home = present(enclosingOwner(namespaceOf(tx), entry), "a token works in its namespace and below");
  const creators = (entry.origin?.gates ?? []).map((creator) => ({
    ...creator,
    identity: inNamespace(tx, home, () => identities.of(tx, creator.entityId, "disabled")) ?? EMPTY_IDENTITY,
  }));
  const all = [bearer, ...creators].map(({ identity }) => identity);
  let assumed = new Map(all.map((identity) => [identity.entity?.id, identity]));
  for (const { entity, groupId, endMs } of timedMemberships([...assumed.values()])) {
    const grants = grantsOf(entity, groupId, nowMs);
    const [grant] = grants;
    if (grant === undefined || bounds.some((each) => each.groupId === groupId && grants.includes(each.grant))) continue;
    const groupIds = (assumed.get(entity.id)?.entity?.groupIds ?? []).filter((id) => id !== groupId);
    const { direct, inherited } = inNamespace(tx, home, () => identities.groups.ofEntity(tx, { ...entity, groupIds }));
    const without = new Map(assumed).set(entity.id, identityOf({ ...entity, groupIds }, [...direct, ...inherited]));
    const reduced = <T extends { readonly identity: Identity }>(holder: T): T => ({
      ...holder,
      identity: without.get(holder.identity.entity?.id) ?? holder.identity,
    });
    if (suffices({ ...reduced(bearer), entry: { ...entry, origin: { gates: creators.map(reduced) } } }))
      assumed = without;
    else bounds.push({ ...ownedBy(home), groupId, entityId: entity.id, grant, endMs });
  }
  return bounds;
}

/** Before cluster version 10, a membership gave a token only an explicit maximum and a record. */
function earlierBounds({ services, tx }: Attempt, token: TokenEntry): readonly MembershipBound[] {
  const entityId = token.origin?.creator?.entityId;
  if (!entityId || token.explicitMaxTtlSeconds === 0) return [];
  return services.bounds.recorded(tx, { ...token, entityId }, token.leaseHandle);
}

/** Leaves out those of deleted groups. */
function timedMemberships(identities: readonly Identity[]) {
  return identities
    .flatMap(({ entity, templates }) =>
      templates.groups.flatMap(({ id: groupId }) => {
        const endMs = entity?.groupEndsMs?.[groupId];
        return entity === undefined || endMs === undefined ? [] : { entity, groupId, endMs };
      }),
    )
    .sort((a, b) => a.endMs - b.endMs);
}
