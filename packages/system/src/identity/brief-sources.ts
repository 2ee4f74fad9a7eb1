/** How entities and groups are named and described in their lists. */
import type { CoreServices, SystemContext } from "@strongroom/core/endpoint";
import type { Alias, Entity, Group } from "@strongroom/core/identity";
import { authMountsOf, loginNamesOf, personOf } from "../access/login-names.ts";
import type { BriefSource } from "./brief-list.ts";
import { briefAlias } from "./identity-body.ts";

type Services = Pick<CoreServices, "identities" | "mounts">;

const GENERATED_GROUP_NAME = /^group_[0-9a-f]{8}(?:\.[0-9A-Za-z]{1,16})?$/;

export function entitySource(services: Services, { transaction: tx, namespace }: SystemContext): BriefSource<Entity> {
  const { entities } = services.identities;
  const mounts = authMountsOf({ services, tx }, namespace);
  // Such an alias is the credential of one role, and no other role can have it.
  const hasLostRole = ({ mountAccessor, name, metadata }: Alias): boolean => {
    const mount = mounts.get(mountAccessor);
    const shown = mount?.backend.aliasShownAs;
    const role = shown && metadata[shown.key];
    if (mount === undefined || shown === undefined || role === undefined) return false;
    return mount.backend.loginRole?.(services.mounts.storage(tx, mount), shown.folder + role)?.alias?.name !== name;
  };
  return {
    plural: "entities",
    get: (id) => entities.get(tx, id),
    pages: () => entities.pages(tx),
    namesOf: (entity) => [entity.name, ...loginNamesOf(mounts, entity)],
    shownNameOf: (entity) => personOf(mounts, entity),
    describe: (entity) => ({
      ...(entity.disabled && { disabled: true }),
      logins: loginNamesOf(mounts, entity),
      name: entity.name,
    }),
    async details(id) {
      const aliases = entities.get(tx, id)?.aliases ?? [];
      return aliases.length > 0 && aliases.every(hasLostRole) ? { role_ended: true } : {};
    },
  };
}

export function groupSource(
  { identities, mounts }: Services,
  { transaction: tx }: SystemContext,
): Required<BriefSource<Group>> {
  const { groups } = identities;
  const table = mounts.table(tx, "read");
  return {
    plural: "groups",
    get: (id) => groups.get(tx, id),
    pages: () => groups.pages(tx),
    namesOf: ({ name, alias }) => (alias === undefined ? [name] : [name, alias.name]),
    shownNameOf: ({ name, alias }) => (GENERATED_GROUP_NAME.test(name) ? (alias?.name ?? name) : name),
    describe: ({ name, alias }) => ({ ...(alias !== undefined && { alias: briefAlias(table, alias) }), name }),
    details: async (id) => ({
      num_member_entities: (await groups.memberIds(tx, id)).length,
      num_parent_groups: groups.get(tx, id)?.parentIds.length ?? 0,
    }),
  };
}
