/** `identity/group-members`: lists, adds and removes the members of a group by their names. */

import { defineSystemPath, type SystemContext, type SystemPath } from "@strongroom/core/endpoint";
import type { Group } from "@strongroom/core/identity";
import type { JsonMembers } from "@strongroom/core/request";
import { type Fields, formatTimestamp, invalidField, NEW_NAME, refused, type Touch } from "@strongroom/logical";
import type { Transaction } from "@strongroom/storage";
import type { ReviewServices } from "../access/review.ts";
import { MAX_MEMBERSHIP_SECONDS } from "../identity/group-access.ts";
import { namesIn } from "../identity/identity-effects.ts";
import { type CurrentHolder, currentHolder, holdersNamed, type Scope } from "../shares/share-holders.ts";
import { holderBody } from "../shares/share-list.ts";
import { groupFolders } from "./group-folders.ts";
import { changeMembers, type MemberChange } from "./member-change.ts";
import { requireGroupRight, timedTouches } from "./member-rights.ts";

const NAMES_MAX = 100;

const FIELDS = {
  name: { type: "string", description: "The group's name, in any case, or its ID.", default: "" },
  add: {
    type: "string-slice",
    meaning: "lower-case",
    description: "The people and groups that join: names or IDs, optionally after person: or group:.",
  },
  remove: {
    type: "string-slice",
    meaning: "lower-case",
    description: "The people and groups that leave, named in the same way.",
  },
  ttl: { type: "duration", description: "How long the added people are members (default: no end).", default: 0 },
} as const;

type Given = Fields<typeof FIELDS>;

export function groupMembersPath(services: ReviewServices): SystemPath {
  const scopeOf = (tx: Transaction): Scope => ({ services, tx });
  return defineSystemPath({
    pattern: "group-members/*name",
    effect: {
      class: "access",
      partOf: "group/id/:id",
      asksPolicies: true,
      names({ transaction: tx }, fields) {
        const group = groupNamed(scopeOf(tx), fields.get("name"));
        return namesIn(services.identities.groups, tx, group ? { id: group.id } : { name: fields.get("name") });
      },
      touches: ({ transaction }, fields) => touchesOf(scopeOf(transaction), fields),
    },
    caseless: true,
    keepsSpelling: true,
    access: "policy",
    needsNoRule: true,
    fields: FIELDS,
    // An approval is for these people, whoever has their names later.
    source(tx, fields) {
      const names = [`group:${fields.get("name")}`, ...namesOf(fields, "add"), ...namesOf(fields, "remove")];
      return names.map((name) => existing(scopeOf(tx), name).map(({ id }) => id));
    },
    operations: {
      read: {
        summary: "List the members of a group with their names.",
        async handler(context, fields) {
          const scope = scopeOf(context.transaction);
          const group = groupNamed(scope, fields.get("name"));
          requireGroupRight(services, context, group ?? { id: NEW_NAME, name: fields.get("name") }, "read");
          if (group === undefined) return { kind: "not-found" };
          const { id, name, type } = group;
          return { kind: "data", data: { id, name, type, members: await membersOf(scope, group, context.nowMs) } };
        },
      },
      update: {
        summary: "Add and remove members, and keep all others.",
        handler: async (context, fields) => ({ kind: "data", data: await change(services, context, fields) }),
      },
    },
    synopsis: "The members of a group, by name.",
    description:
      "It needs no rule of its own, but the right to read or update the group. A membership with an end also needs that on " +
      "identity/membership. A write makes all its changes or none. After a removal, `folders` has the KV folders that the group " +
      "reaches, `unlisted_folders` counts those whose shares the client may not list, and `policies` has the policies that it gives.",
  });
}

async function change(services: ReviewServices, context: SystemContext, fields: Given): Promise<JsonMembers> {
  const scope = { services, tx: context.transaction };
  const name = fields.get("name");
  const group = groupNamed(scope, name);
  // Only a client with some right to the group learns which names exist.
  requireGroupRight(services, context, group ?? { id: NEW_NAME, name }, "update");
  if (group === undefined) {
    throw refused(`there is no group named ${JSON.stringify(name)}: create it, or restore it from the trash`);
  }
  const wish = wishOf(scope, fields);
  const { added, removed } = await changeMembers(services, context, group, wish);
  const bodies = (all: readonly CurrentHolder[], changed: readonly CurrentHolder[]): JsonMembers[] =>
    all.map((each) => ({ ...holderBody(each), changed: changed.includes(each) }));
  return {
    id: group.id,
    name: group.name,
    added: bodies(wish.add, added),
    removed: bodies(wish.remove, removed),
    expire_time: wish.ttlSeconds === 0 ? "" : formatTimestamp(Math.floor(context.nowMs) + 1000 * wish.ttlSeconds),
    ...(wish.remove.length > 0 && (await groupFolders(services, context, group))),
  };
}

/** Throws `LogicalError`. */
function wishOf(scope: Scope, fields: Given): MemberChange {
  const count = (fields.get("add")?.length ?? 0) + (fields.get("remove")?.length ?? 0);
  if (count === 0 || count > NAMES_MAX) throw invalidField(`add and remove together take 1 to ${NAMES_MAX} names`);
  const ttlSeconds = fields.get("ttl");
  if (ttlSeconds > MAX_MEMBERSHIP_SECONDS) throw invalidField("ttl must be at most 366 days");
  const holdersOf = (field: "add" | "remove"): CurrentHolder[] => {
    const all = namesOf(fields, field).map((name) => requireMember(scope, name));
    return [...new Map(all.map((each) => [each.id, each])).values()];
  };
  const [add, remove] = [holdersOf("add"), holdersOf("remove")];
  const both = add.find(({ id }) => remove.some((each) => each.id === id));
  if (both !== undefined) throw invalidField(`${JSON.stringify(both.name)} is in both add and remove`);
  return { add, remove, ttlSeconds };
}

function requireMember(scope: Scope, name: string): CurrentHolder {
  const [found, ...others] = existing(scope, name);
  if (found === undefined) {
    throw refused(
      `no person or group of this namespace is named ${JSON.stringify(name)}: a person must first log in, or be invited`,
    );
  }
  if (others.length === 0) return found;
  const keys = [found, ...others].map(({ key }) => key);
  throw refused(`${JSON.stringify(name)} has several meanings: give one of ${keys.join(", ")}`);
}

function touchesOf(scope: Scope, fields: Given): readonly Touch[] {
  const group = groupNamed(scope, fields.get("name"));
  const holdersOf = (field: "add" | "remove") => namesOf(fields, field).flatMap((name) => existing(scope, name));
  const wish = { add: holdersOf("add"), remove: holdersOf("remove"), ttlSeconds: fields.get("ttl") };
  return group === undefined ? [] : timedTouches(scope, group, wish);
}

/** The handler refuses a longer list. */
function namesOf(fields: Given, field: "add" | "remove"): readonly string[] {
  return (fields.get(field) ?? []).slice(0, NAMES_MAX);
}

function existing(scope: Scope, name: string): readonly CurrentHolder[] {
  return holdersNamed(scope, name).filter(({ kind, state }) => kind !== "policy" && state !== "deleted");
}

/** Also finds an external group by its alias. */
function groupNamed(scope: Scope, name: string): Group | undefined {
  const [found, other] = existing(scope, `group:${name}`);
  return found && other === undefined ? scope.services.identities.groups.get(scope.tx, found.id) : undefined;
}

async function membersOf(scope: Scope, group: Group, nowMs: number): Promise<readonly JsonMembers[]> {
  const { services, tx } = scope;
  const { groups } = services.identities;
  const ends = await groups.memberEnds(tx, group.id);
  const all = [
    ...(await groups.memberIds(tx, group.id)).map((id) => ({ kind: "entity", id, name: id }) as const),
    ...group.memberGroupIds.map((id) => ({ kind: "group", id, name: id }) as const),
  ];
  const members: { readonly order: string; readonly body: JsonMembers }[] = [];
  for (const each of all) {
    await tx.pacer.step();
    const [member, endMs] = [currentHolder(scope, each), ends.get(each.id)];
    if (member.state === "deleted" || (endMs !== undefined && endMs <= nowMs)) continue;
    const body = { ...holderBody(member), expire_time: endMs === undefined ? "" : formatTimestamp(endMs) };
    members.push({ order: member.label ?? member.name, body });
  }
  return members.sort((a, b) => (a.order < b.order ? -1 : 1)).map(({ body }) => body);
}
