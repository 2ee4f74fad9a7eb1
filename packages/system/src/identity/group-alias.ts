/** `identity/group-alias`: the names of external groups in auth methods. */

import { randomUuid } from "@strongroom/core/common";
import {
  type CoreServices,
  defineSystemPath,
  type SystemContext,
  type SystemPath,
  type SystemTouchContext,
} from "@strongroom/core/endpoint";
import type { Group, GroupAlias } from "@strongroom/core/identity";
import {
  type FieldSchemas,
  type Fields,
  type LogicalResponse,
  NEW_NAME,
  type OperationEffect,
  refused,
} from "@strongroom/logical";
import { IMPORTED_ID, importedId } from "@strongroom/logical/bridge";
import { chosenId } from "../common/chosen-id.ts";
import { bindingCheck } from "./binding-check.ts";
import { newGroup } from "./group.ts";
import { briefAlias, groupAliasBody } from "./identity-body.ts";
import { changesOf } from "./identity-effects.ts";
import { ALIAS_MOUNT, ALIAS_NAME, LIST_FIELDS, listPage, PUBLIC_ID } from "./identity-fields.ts";
import { aliasNameAt } from "./mount-alias.ts";
import { trashedGroupAliasKind, trashGroupAlias } from "./trashed-aliases.ts";

type Services = Pick<CoreServices, "dependencies" | "identities" | "mounts" | "policies">;

const SETTINGS = {
  name: { ...ALIAS_NAME, description: "The group's name in the auth method." },
  mount_accessor: { ...ALIAS_MOUNT, description: "The accessor of the auth method." },
  canonical_id: {
    type: "string",
    refersTo: "group",
    description: "The external group (default: a new one).",
    default: "",
  },
  imported_id: IMPORTED_ID,
  id: { ...PUBLIC_ID, description: "The ID of an alias that exists." },
} as const satisfies FieldSchemas;

type Settings = Fields<typeof SETTINGS>;

export function groupAliasPaths(services: Services): readonly SystemPath[] {
  const { groups } = services.identities;
  return [
    defineSystemPath({
      pattern: "group-alias",
      effect: effectOf(services),
      access: "policy",
      fields: SETTINGS,
      operations: {
        update: {
          summary: "Create or change the alias of a group.",
          handler: (context, fields) => write(services, context, fields),
        },
      },
      synopsis: "Create or change the alias of an external group.",
      description: "The entities of users who are in this group of the auth method become members when they log in.",
    }),
    defineSystemPath({
      pattern: "group-alias/id",
      access: "policy",
      fields: LIST_FIELDS,
      operations: {
        list: {
          summary: "List the ids of all aliases of groups.",
          handler: async ({ transaction }, fields) => {
            const table = services.mounts.table(transaction, "read");
            return listPage(transaction.pacer, await groups.aliasIds(transaction), fields, (id) => {
              const group = groups.byAliasId(transaction, id);
              if (group?.alias === undefined) return undefined;
              const { id: _key, ...brief } = briefAlias(table, group.alias);
              return { canonical_id: group.id, custom_metadata: null, local: false, metadata: null, ...brief };
            });
          },
        },
      },
      synopsis: "The ids of all aliases of groups.",
      description: "The list has the ID, name and group of each alias.",
    }),
    defineSystemPath({
      pattern: "group-alias/id/:id",
      object: { noun: "group alias", list: "group-alias/id" },
      trash: trashedGroupAliasKind(services),
      effect: effectOf(services),
      access: "policy",
      fields: SETTINGS,
      operations: {
        read: {
          summary: "Show the alias of a group.",
          handler: ({ transaction }, fields) => {
            const group = groups.byAliasId(transaction, fields.get("id") ?? "");
            if (group?.alias === undefined) return { kind: "not-found" };
            const table = services.mounts.table(transaction, "read");
            return { kind: "data", data: groupAliasBody(table, group.alias, group.id) };
          },
        },
        update: {
          summary: "Change the alias of a group.",
          handler: (context, fields) => write(services, context, fields),
        },
        delete: {
          summary: "Delete the alias of a group.",
          handler: (context, fields) => {
            const { transaction } = context;
            const group = groups.byAliasId(transaction, fields.get("id") ?? "");
            if (group?.alias === undefined) return { kind: "empty" };
            groups.save(transaction, group, withoutAlias(group));
            trashGroupAlias(context, { ownerId: group.id, alias: group.alias });
            return { kind: "empty" };
          },
        },
      },
      synopsis: "Read, change and delete the alias of a group by its id.",
      description: "A group without an alias loses each member at their next login that reports groups.",
    }),
  ];
}

/** An alias is a part of its group. A write may name it by its ID, or by its name in an auth method. */
function effectOf(services: Services): OperationEffect<typeof SETTINGS, SystemTouchContext> {
  const { groups } = services.identities;
  const ownerOf = (context: SystemTouchContext, given: Settings): Group | undefined => {
    const [id, name, accessor] = [given.get("id"), given.get("name"), given.get("mount_accessor")];
    if (id) return groups.byAliasId(context.transaction, id);
    return name && accessor
      ? groups.byAliasName(context.transaction, aliasNameAt(services, context, accessor, name))
      : undefined;
  };
  return {
    class: "access",
    sameAs: "group-alias/id/:id",
    asksPolicies: true,
    names: (context, fields) => [{ id: fields.get("id") || (ownerOf(context, fields)?.alias?.id ?? NEW_NAME) }],
    touches(context, fields, operation) {
      const ownerId = ownerOf(context, fields)?.id;
      return operation === "read" ? [] : changesOf("group", [ownerId, fields.get("canonical_id") || (ownerId ?? "")]);
    },
  };
}

async function write(services: Services, context: SystemContext, settings: Settings): Promise<LogicalResponse> {
  const id = settings.get("id") ?? "";
  const { transaction, entropy, nowMs } = context;
  const { groups } = services.identities;
  const owner = id === "" ? undefined : groups.byAliasId(transaction, id);
  if (id !== "" && owner === undefined) throw refused("invalid group alias ID");
  const accessor = settings.get("mount_accessor") || (owner?.alias?.mountAccessor ?? "");
  const given = settings.get("name") || (owner?.alias?.name ?? "");
  if (given === "") throw refused("missing alias name");
  if (accessor === "") throw refused("missing mount_accessor");
  const reported = aliasNameAt(services, context, accessor, given);
  const { name } = reported;
  const known = owner ?? groups.byAliasName(transaction, reported);
  const canonicalId = settings.get("canonical_id");
  const target = canonicalId === "" ? known : groups.get(transaction, canonicalId);
  if (canonicalId !== "" && target === undefined) throw refused("invalid group ID given in 'canonical_id'");
  const before: Group = target ?? { ...newGroup(transaction, groups, { name: "", entropy, nowMs }), type: "external" };
  if (before.type !== "external") throw refused("alias can't be set on an internal group");
  const time = Math.floor(nowMs);
  const old = known?.alias;
  const keptId = importedId(
    chosenId(context, settings.get("imported_id")),
    (each) => groups.byAliasId(transaction, each) !== undefined,
  );
  const alias: GroupAlias = {
    id: old?.id ?? keptId ?? randomUuid(entropy),
    name,
    mountAccessor: accessor,
    creationTimeMs: old?.creationTimeMs ?? time,
    lastUpdateTimeMs: time,
  };
  const moves = known !== undefined && known.id !== before.id;
  if (moves) groups.save(transaction, known, withoutAlias(known));
  const after: Group = { ...before, alias, modifyIndex: before.modifyIndex + 1, lastUpdateTimeMs: time };
  groups.save(transaction, target, after, bindingCheck(services, context, "group"));
  const warnings = moves && id === "" ? [`The group ${JSON.stringify(known.name)} has lost this alias.`] : undefined;
  return { kind: "data", data: { canonical_id: after.id, id: alias.id }, ...(warnings && { warnings }) };
}

function withoutAlias({ alias: _alias, ...group }: Group): Group {
  return group;
}
