/** Names the people whose approval would bring a request further. */
import { inNamespaceAsync } from "@strongroom/core/common";
import type { JsonMembers } from "@strongroom/core/request";
import type { Factor } from "@strongroom/policy";
import { type FoundRequest, type HeldRequests, isMember } from "./held-requests.ts";

/** Bounds the text and the rows that are read, for each factor. */
const MAX_LOOKED_AT = 20;
const TOO_FEW = "more approvers than there are: ask an administrator to add one, and make the request again";

/** Adds `waits_for` to the body of a request that needs approvals. */
export async function withAwaited(found: FoundRequest, body: JsonMembers): Promise<JsonMembers> {
  const { requests } = found;
  if (found.request.end !== undefined) return body;
  const isOutdated = body["outdated"] === true || Object(body["change"]).outdated === true;
  const request = isOutdated ? { ...found.request, approvals: [] } : found.request;
  const approvers = request.approvals.flatMap(({ entityId, creatorIds = [] }) => [entityId, ...creatorIds]);
  const counted = [...requests.requestersOf(request), ...requests.peopleOf(approvers)];
  const texts: string[] = [];
  for (const factor of requests.missing(request)) {
    const { ids, isAll } = await inNamespaceAsync(requests.tx, requests.home, () => candidatesOf(requests, factor));
    const names = requests.peopleOf(ids).flatMap((id) => {
      const identity = counted.includes(id) ? undefined : requests.identityOf(id);
      return identity?.entity && isMember(identity, factor) ? [JSON.stringify(requests.nameOf(identity.entity))] : [];
    });
    if (isAll && names.length < factor.approvals) return { ...body, waits_for: TOO_FEW };
    texts.push([...names.sort(), ...(isAll ? [] : ["any member of the group"])].join(" or "));
  }
  return texts.length === 0 ? body : { ...body, waits_for: texts.join(", and for ") };
}

async function candidatesOf(
  { services, tx }: HeldRequests,
  { groupNames, groupIds, entityIds = [] }: Factor,
): Promise<{ readonly ids: readonly string[]; readonly isAll: boolean }> {
  const { groups } = services.identities;
  const waiting = new Set([...groupIds, ...groupNames.flatMap((name) => groups.byName(tx, name)?.id ?? [])]);
  const members: string[] = [];
  let isAll = true;
  for (const id of waiting) {
    const group = groups.get(tx, id);
    if (group === undefined) continue;
    members.push(...(await groups.someMemberIds(tx, id, MAX_LOOKED_AT + 1)));
    for (const child of group.memberGroupIds) waiting.add(child);
    const isCut = Math.max(members.length, waiting.size) > MAX_LOOKED_AT;
    // An external group learns of a member only at a login.
    if (isCut || group.alias) isAll = false;
    if (isCut) break;
  }
  return { ids: [...entityIds, ...members.slice(0, MAX_LOOKED_AT)], isAll };
}
