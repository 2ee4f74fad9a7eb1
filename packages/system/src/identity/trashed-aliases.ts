/** The aliases of entities and groups in the trash. A restore binds a login to an owner, with the checks of a creation. */

import type { CoreServices, SystemContext, TrashKind } from "@strongroom/core/endpoint";
import type { Alias, GroupAlias, ReportedName } from "@strongroom/core/identity";
import { nameTaken, refused } from "@strongroom/logical";
import { bindingCheck } from "./binding-check.ts";
import { authMountOf } from "./identity-body.ts";
import { aliasNameAt } from "./mount-alias.ts";
import { admitName, boundByCaller } from "./offboarded.ts";

type Services = Pick<CoreServices, "identities" | "mounts" | "policies">;

interface TrashedAlias<T> {
  readonly ownerId: string;
  readonly alias: T;
}

/** The path that creates aliases of entities, and its older names. */
export const ENTITY_ALIAS_PATHS = ["entity-alias", "alias", "persona"] as const;

export function trashEntityAlias({ transaction, putInTrash }: SystemContext, value: TrashedAlias<Alias>): void {
  const paths = ENTITY_ALIAS_PATHS.map((path) => `${path}/id/${value.alias.id}`);
  putInTrash?.(transaction, { paths, createdAt: ENTITY_ALIAS_PATHS, value });
}

export function trashedEntityAliasKind(
  services: Services & Pick<CoreServices, "trash">,
): TrashKind<TrashedAlias<Alias>> {
  const { entities } = services.identities;
  return {
    noun: "alias",
    restore(context, { ownerId, alias }) {
      const { transaction: tx } = context;
      const owner = entities.surviving(tx, ownerId);
      if (owner === undefined) throw refused(`its entity is deleted: restore identity/entity/id/${ownerId} first`);
      const name = reportedName(services, context, alias);
      if ((entities.byAliasName(tx, name) ?? entities.byAliasId(tx, alias.id)) !== undefined) throw nameTaken();
      if (owner.aliases.some(({ mountAccessor }) => mountAccessor === alias.mountAccessor))
        throw refused("the entity has another alias of this auth method: delete that one first", "cannot_return");
      if (!owner.disabled) admitName(services, tx, name, false);
      const aliases = [...owner.aliases, { ...alias, ...boundByCaller(context) }];
      entities.save(tx, owner, { ...owner, aliases }, bindingCheck(services, context, "entity"));
      return { gains: owner.disabled ? [] : [{ who: `logins of ${alias.name}`, what: `entity ${owner.name}` }] };
    },
  };
}

export function trashGroupAlias({ transaction, putInTrash }: SystemContext, value: TrashedAlias<GroupAlias>): void {
  putInTrash?.(transaction, { paths: [`group-alias/id/${value.alias.id}`], createdAt: ["group-alias"], value });
}

export function trashedGroupAliasKind(services: Services): TrashKind<TrashedAlias<GroupAlias>> {
  const { groups } = services.identities;
  return {
    noun: "group alias",
    restore(context, { ownerId, alias }) {
      const { transaction: tx } = context;
      const owner = groups.get(tx, ownerId);
      if (owner === undefined) throw refused(`its group is deleted: restore identity/group/id/${ownerId} first`);
      const name = reportedName(services, context, alias);
      if ((groups.byAliasName(tx, name) ?? groups.byAliasId(tx, alias.id)) !== undefined) throw nameTaken();
      if (owner.alias !== undefined)
        throw refused("the group has another alias: delete that one first", "cannot_return");
      groups.save(tx, owner, { ...owner, alias }, bindingCheck(services, context, "group"));
      return {
        gains: [{ who: `members of ${alias.name}`, what: `group ${owner.name}` }],
        warnings: ["A member that has logged in meanwhile returns at its next login."],
      };
    },
  };
}

function reportedName(
  services: Services,
  context: SystemContext,
  { mountAccessor, name }: GroupAlias | Alias,
): ReportedName {
  if (authMountOf(services.mounts.table(context.transaction, "write"), mountAccessor) === undefined)
    throw refused(`its auth method ${mountAccessor} is disabled: restore that first`);
  return aliasNameAt(services, context, mountAccessor, name);
}
