/** `identity/group`: groups by id and by name. */

import { randomUuid } from "@strongroom/core/common";
import { type CoreServices, defineSystemPath, type SystemContext, type SystemPath } from "@strongroom/core/endpoint";
import type { Group, GroupStore } from "@strongroom/core/identity";
import {
  type FieldSchemas,
  type Fields,
  invalid,
  type LogicalResponse,
  metadataOf,
  noEffect,
  refused,
} from "@strongroom/logical";
import { toHex } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";
import { briefList, GROUP_LIST_FIELDS, isBrief } from "./brief-list.ts";
import { groupSource } from "./brief-sources.ts";
import { differsFrom, requireCas } from "./check-and-set.ts";
import { requireUnenforcedGroup } from "./enforced.ts";
import { ACCESS_FIELDS, accessOf } from "./group-access.ts";
import { groupBody } from "./identity-body.ts";
import { namedByFields, namesIn } from "./identity-effects.ts";
import { listPage, namesPath, PUBLIC_ID, policiesOf } from "./identity-fields.ts";
import { deleteGroup, trashedGroupKind } from "./trashed-identities.ts";

type Services = Pick<CoreServices, "budgets" | "dependencies" | "identities" | "mounts" | "shares">;

const SETTINGS = {
  type: {
    type: "string",
    choices: ["internal", "external"],
    description: "The type of the group: internal (default) or external. It cannot be changed.",
    default: "",
  },
  metadata: { type: "kv-pairs", description: "Facts about the group, which templates in policies can use." },
  policies: { type: "comma-string-slice", namesPolicies: true, description: "Policies of all members." },
  member_group_ids: { type: "comma-string-slice", refersTo: "group", description: "The groups that are members." },
  member_entity_ids: {
    type: "comma-string-slice",
    refersTo: "entity",
    description: "The entities that are members of an internal group.",
  },
  ...ACCESS_FIELDS,
  cas: {
    isOvertaken: differsFrom("modify_index"),
    type: "int",
    description: "Write only if the group still has this modify_index; 0 only creates it.",
  },
  scim_client_id: noEffect("string", "There is no SCIM."),
} as const satisfies FieldSchemas;

const NAME = { type: "string", meaning: "lower-case", description: "The group's name (default: random)." } as const;

type Settings = Fields<typeof SETTINGS>;

export function groupPaths(services: Services): readonly SystemPath[] {
  const { groups } = services.identities;
  return [
    defineSystemPath({
      pattern: "group",
      effect: { class: "access", sameAs: "group/id/:id", names: namedByFields(groups) },
      access: "policy",
      fields: {
        ...SETTINGS,
        name: NAME,
        id: { ...PUBLIC_ID, description: "The group to change, if it exists." },
      },
      operations: {
        update: {
          summary: "Create or change a group.",
          handler: (context, fields) => {
            const { transaction } = context;
            const [id = "", name = ""] = [fields.get("id"), fields.get("name")];
            const known = id === "" ? groups.byName(transaction, name) : requireGroup(groups, transaction, id);
            return write(services, context, { known, name, settings: fields });
          },
        },
      },
      synopsis: "Create or change a group.",
      description: "A request with the name of an existing group changes it.",
    }),
    defineSystemPath({
      pattern: "group/id",
      access: "policy",
      fields: GROUP_LIST_FIELDS,
      operations: {
        list: {
          summary: "List the ids of all groups.",
          handler: async (context, fields) => {
            const source = groupSource(services, context);
            if (isBrief(fields)) return await briefList(services, context, fields, source);
            return listPage(context.transaction.pacer, await groups.ids(context.transaction), fields, async (id) => {
              const group = source.get(id);
              return group && { ...source.describe(group), ...(await source.details(id)) };
            });
          },
        },
      },
      synopsis: "The ids of all groups.",
      description: "The list has the ID, name and number of members of each group.",
    }),
    defineSystemPath({
      pattern: "group/id/:id",
      trash: trashedGroupKind(services),
      object: { noun: "group", list: "group/id" },
      effect: { class: "access", names: namedByFields(groups) },
      access: "policy",
      fields: { ...SETTINGS, name: NAME, id: { type: "string", description: "The group's id." } },
      operations: {
        read: {
          summary: "Show a group.",
          handler: (context, fields) =>
            read(services, context, groups.get(context.transaction, fields.get("id") ?? "")),
        },
        update: {
          summary: "Change a group.",
          handler: (context, fields) => {
            const known = requireGroup(groups, context.transaction, fields.get("id") ?? "");
            return write(services, context, { known, name: fields.get("name") ?? "", settings: fields });
          },
        },
        delete: {
          summary: "Delete a group.",
          handler: (context, fields) =>
            remove(services, context, groups.get(context.transaction, fields.get("id") ?? "")),
        },
      },
      synopsis: "Read, change and delete a group by its id.",
      description: "Its members lose its policies with the response.",
    }),
    namesPath({ pattern: "group/name", what: "groups" }, groups),
    defineSystemPath({
      pattern: "group/name/*name",
      trash: trashedGroupKind(services),
      effect: {
        class: "access",
        sameAs: "group/id/:id",
        names: ({ transaction }, fields) => namesIn(groups, transaction, { name: fields.get("name") }),
      },
      form: {
        common: ["type", "policies", "member_entity_ids", "member_group_ids", "metadata"],
        conditions: [
          {
            when: "type",
            is: ["", "internal"],
            fields: ["member_entity_ids", "approver_group_ids", "required_approvals", "max_access_ttl"],
          },
        ],
      },
      caseless: true,
      keepsSpelling: true,
      access: "policy",
      fields: {
        ...SETTINGS,
        name: { type: "string", description: "The group's name, in any case." },
        id: { ...noEffect("string", "The path names the group."), secret: false },
      },
      operations: {
        read: {
          summary: "Show a group.",
          handler: (context, fields) =>
            read(services, context, groups.byName(context.transaction, fields.get("name") ?? "")),
        },
        update: {
          summary: "Create or change a group.",
          handler: (context, fields) => {
            const name = fields.get("name") ?? "";
            const known = groups.byName(context.transaction, name);
            return write(services, context, { known, name: known?.name ?? name, settings: fields });
          },
        },
        delete: {
          summary: "Delete a group.",
          handler: (context, fields) =>
            remove(services, context, groups.byName(context.transaction, fields.get("name") ?? "")),
        },
      },
      synopsis: "Read, write and delete a group by its name.",
      description: "Its members lose its policies with the response.",
    }),
  ];
}

function requireGroup(groups: GroupStore, tx: Transaction, id: string): Group {
  const group = groups.get(tx, id);
  if (group === undefined) throw refused("invalid group ID");
  return group;
}

async function read(services: Services, context: SystemContext, group: Group | undefined): Promise<LogicalResponse> {
  if (group === undefined) return { kind: "not-found" };
  return { kind: "data", data: await groupBody(services, context, group) };
}

async function write(
  services: Services,
  { transaction, entropy, nowMs }: SystemContext,
  wish: { readonly known: Group | undefined; readonly name: string; readonly settings: Settings },
): Promise<LogicalResponse> {
  const { groups } = services.identities;
  const { known, name, settings } = wish;
  requireCas(settings.get("cas"), { kind: "group", field: "modify_index", value: known?.modifyIndex });
  const before = known ?? newGroup(transaction, groups, { name, entropy, nowMs });
  const type = typeOf(settings.get("type"), known);
  const entityIds = settings.get("member_entity_ids");
  if (type === "external" && entityIds !== undefined && entityIds.length > 0) {
    throw invalid("member entities can't be set manually for external groups");
  }
  const memberGroupIds = settings.get("member_group_ids");
  const [metadata, policies] = [settings.get("metadata"), settings.get("policies")];
  const group: Group = {
    ...before,
    name: name === "" ? before.name : name,
    type,
    metadata: metadata === undefined ? before.metadata : metadataOf(metadata),
    policies: policies === undefined ? before.policies : policiesOf(policies),
    memberGroupIds: memberGroupIds === undefined ? before.memberGroupIds : [...new Set(memberGroupIds)],
    access: accessOf(services, transaction, { ...before, type }, settings),
    modifyIndex: before.modifyIndex + 1,
    lastUpdateTimeMs: Math.floor(nowMs),
  };
  checkMemberGroups(transaction, groups, group);
  groups.save(transaction, known, group);
  if (entityIds !== undefined && type === "internal") await groups.setMembers(transaction, group.id, entityIds);
  return known === undefined ? { kind: "data", data: { id: group.id, name: group.name } } : { kind: "empty" };
}

function remove(services: Services, context: SystemContext, group: Group | undefined): LogicalResponse {
  if (group === undefined) return { kind: "empty" };
  requireUnenforcedGroup(services.identities, context.transaction, group);
  deleteGroup(services, context, group);
  return { kind: "empty" };
}

export function newGroup(
  tx: Transaction,
  groups: GroupStore,
  { name, entropy, nowMs }: Pick<SystemContext, "entropy" | "nowMs"> & { readonly name: string },
): Group {
  let free = name;
  while (free === "") {
    const random = `group_${toHex(entropy.bytes(4))}`;
    if (groups.byName(tx, random) === undefined) free = random;
  }
  const time = Math.floor(nowMs);
  return {
    id: randomUuid(entropy),
    name: free,
    type: "internal",
    metadata: {},
    policies: [],
    memberGroupIds: [],
    parentIds: [],
    modifyIndex: 0,
    creationTimeMs: time,
    lastUpdateTimeMs: time,
  };
}

export function typeOf(given: string, known: Group | undefined): Group["type"] {
  if (given !== "" && given !== "internal" && given !== "external") {
    throw invalid(`invalid group type ${JSON.stringify(given)}`);
  }
  if (known !== undefined && given !== "" && given !== known.type) {
    throw refused("group type cannot be changed");
  }
  return given === "" ? (known?.type ?? "internal") : given;
}

/** Throws `LogicalError` for a member group that does not exist, and for a group that would contain itself. */
export function checkMemberGroups(tx: Transaction, groups: GroupStore, group: Group): void {
  const above = new Set([group.id, ...groups.ofEntity(tx, { groupIds: [group.id] }).inherited.map(({ id }) => id)]);
  for (const id of group.memberGroupIds) {
    if (above.has(id)) {
      throw refused(`cyclic relationship detected for member group ID ${JSON.stringify(id)}`);
    }
    if (groups.get(tx, id) === undefined) {
      throw refused(`invalid member group ID ${JSON.stringify(id)}`);
    }
  }
}
