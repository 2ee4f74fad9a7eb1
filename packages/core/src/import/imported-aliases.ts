/**
 * What logins at the old server have written to an entity: the metadata of its aliases, and its external groups. Its
 * policies depend on both, also for a moved token and for a login through another alias, which would not write them.
 */
import { refused } from "@strongroom/logical";
import type { Entity } from "../identity/entity.ts";
import type { ImportedKind, ImportScope } from "./imported-kind.ts";

interface OldAliases {
  readonly entityId: string;
  /** The metadata by the accessor of each alias's mount. */
  readonly metadata: ReadonlyMap<string, Readonly<Record<string, string>>>;
  /** All of its external groups. */
  readonly groupIds: readonly string[];
}

type AliasesPlace = Pick<OldAliases, "entityId" | "groupIds">;

export const ALIASES: ImportedKind<OldAliases, AliasesPlace> = {
  // The entity and its passwords stay, and would otherwise lose the denies and second factors of its groups.
  outlastsImport: true,
  /** A login here may have changed the groups since, and the old server's count until the cut-over. */
  presence(scope, { entityId, groupIds }) {
    const entity = scope.services.identities.entities.get(scope.tx, entityId);
    const external = entity?.groupIds.filter((id) => isExternal(scope, id));
    return external?.length === groupIds.length && groupIds.every((id) => external.includes(id)) ? "here" : "absent";
  },
  put(scope, { entityId, metadata, groupIds }) {
    const before = scope.services.identities.entities.get(scope.tx, entityId);
    if (before === undefined) throw refused("the entity is not here");
    if (!groupIds.every((id) => isExternal(scope, id))) throw refused("one of its external groups is not here");
    const external = [...new Set(groupIds)];
    save(scope, before, {
      aliases: before.aliases.map((alias) => ({
        ...alias,
        metadata: metadata.get(alias.mountAccessor) ?? alias.metadata,
      })),
      groupIds: [...before.groupIds.filter((id) => !isExternal(scope, id)), ...external],
    });
    return { entityId, groupIds: external };
  },
  remove(scope, { entityId, groupIds }) {
    const before = scope.services.identities.entities.get(scope.tx, entityId);
    if (before?.groupIds.some((id) => groupIds.includes(id))) {
      save(scope, before, { groupIds: before.groupIds.filter((id) => !groupIds.includes(id)) });
    }
  },
};

function isExternal({ services, tx }: ImportScope, groupId: string): boolean {
  return services.identities.groups.get(tx, groupId)?.type === "external";
}

function save({ services, tx }: ImportScope, before: Entity, changes: Partial<Entity>): void {
  services.identities.entities.save(tx, before, { ...before, ...changes });
}
