/** Names the people whose approval would bring a request further. */

import { inNamespaceAsync } from "@strongroom/core/common";
import type { Entity } from "@strongroom/core/identity";
import type { JsonMembers } from "@strongroom/core/request";
import type { Factor } from "@strongroom/policy";
import { type FoundRequest, type HeldRequests, isMember } from "./held-requests.ts";

/** Bounds the text and the rows that are read, for each factor. */
const MAX_LOOKED_AT = 20;

interface Awaited {
  /** Has the number of approvals that it still needs. */
  readonly factor: Factor;
  readonly people: readonly Entity[];
  /** False if others may be able to approve too. */
  readonly isAll: boolean;
}

/** Adds `waits_for` to the body of a request that needs approvals. */
export async function withAwaited({ requests, request }: FoundRequest, body: JsonMembers): Promise<JsonMembers> {
  if (request.end !== undefined) return body;
  const isOutdated = body["outdated"] === true || Object(body["change"]).outdated === true;
  const awaited = await awaitedOf({ requests, request: isOutdated ? { ...request, approvals: [] } : request });
  const texts = awaited.map(({ people, isAll }) => {
    const names = people.map((entity) => JSON.stringify(requests.nameOf(entity))).sort();
    return [...names, ...(isAll ? [] : ["any member of the group"])].join(" or ");
  });
  return texts.length === 0 ? body : { ...body, waits_for: texts.join(", and for ") };
}

export async function awaitedOf({ requests, request }: FoundRequest): Promise<readonly Awaited[]> {
  const given = request.approvals.filter(({ entityId }) => requests.identityOf(entityId) !== undefined);
  const approvers = given.flatMap(({ entityId, creatorIds = [] }) => [entityId, ...creatorIds]);
  const counted = [...requests.requestersOf(request), ...requests.peopleOf(approvers)];
  const awaited: Awaited[] = [];
  for (const factor of requests.missing(request)) {
    const { ids, isAll } = await inNamespaceAsync(requests.tx, requests.home, () => candidatesOf(requests, factor));
    const people = requests.peopleOf(ids).flatMap((id) => {
      const identity = counted.includes(id) ? undefined : requests.identityOf(id);
      return identity?.entity && isMember(identity, factor) ? identity.entity : [];
    });
    awaited.push({ factor, people, isAll });
    await requests.tx.pacer.step(ids.length);
  }
  return awaited;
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
    // An external group learns of a member only at a login, and people can ask to join one with `access`.
    if (isCut || group.alias || group.access) isAll = false;
    if (isCut) break;
  }
  return { ids: [...entityIds, ...members.slice(0, MAX_LOOKED_AT)], isAll };
}
