/** An entity: a person or machine, whichever auth methods it logs in with. */
import type { TokenCreators } from "@strongroom/logical";

export interface Entity {
  readonly id: string;
  readonly name: string;
  readonly metadata: Readonly<Record<string, string>>;
  /** The names of the policies, in canonical form. */
  readonly policies: readonly string[];
  /** True if its tokens are refused. */
  readonly disabled: boolean;
  /** The aliases, at most one for each mount of an auth method. */
  readonly aliases: readonly Alias[];
  /** The groups that it is a direct member of. Some may have been deleted since. */
  readonly groupIds: readonly string[];
  /** The ends of the memberships that have one, by the id of the group. */
  readonly groupEndsMs?: Readonly<Record<string, number>> | undefined;
  /** Identifies the memberships that have or had an end, by the id of the group; see `grantsOf`. */
  readonly groupGrants?: Readonly<Record<string, readonly string[]>> | undefined;
  /** Entities that were merged into this one, and whose tokens are now its own. */
  readonly mergedIds: readonly string[];
  /** Set once it has returned from the trash: the applied index that the restore has read. Earlier tokens stay ended. */
  readonly restoredAt?: number | undefined;
  /** The time of creation, in log time, like all times here. */
  readonly creationTimeMs: number;
  readonly lastUpdateTimeMs: number;
}

/** The name of an entity in one auth method. */
export interface Alias {
  readonly id: string;
  /** The name as the auth method's logins report it. */
  readonly name: string;
  /** The name with the capitals that its logins do not report. */
  readonly spelling?: string | undefined;
  readonly mountAccessor: string;
  /** The metadata from the last login. */
  readonly metadata: Readonly<Record<string, string>>;
  /** The metadata from operators, written here or as `alias_metadata` of a role. */
  readonly customMetadata: Readonly<Record<string, string>>;
  /** The keys of `customMetadata` that a login has set, with the path of its role. */
  readonly setBy?: Readonly<Record<string, string>> | undefined;
  /** The user at an identity provider, as an operator has named both. Logins do not use them. */
  readonly externalId?: string;
  readonly issuer?: string;
  /** The tokens whose request has given it its name or its entity. Missing for a login's, and before cluster version 12. */
  readonly boundBy?: TokenCreators;
  /** The entities that had it before they were merged. */
  readonly mergedFromIds: readonly string[];
  readonly creationTimeMs: number;
  readonly lastUpdateTimeMs: number;
}

/** Returns the name of an alias as reads and templates show it. */
export function spellingOf({ name, spelling }: Pick<Alias, "name" | "spelling">): string {
  return spelling ?? name;
}

/**
 * Returns the grants that a direct membership continues: one, or several after a merge. They outlast an extension, but not
 * an end. None for a membership that has never had an end. One from before cluster version 10 has the entity's id.
 */
export function grantsOf(entity: Entity, groupId: string, nowMs: number): readonly string[] {
  const endMs = entity.groupEndsMs?.[groupId];
  if (!entity.groupIds.includes(groupId) || (endMs !== undefined && endMs <= nowMs)) return [];
  return entity.groupGrants?.[groupId] ?? (endMs === undefined ? [] : [entity.id]);
}

/** Returns the ID of an entity, and those of the entities that were merged into it. */
export function idsOf(entity: Entity | undefined): readonly string[] {
  return entity === undefined ? [] : [entity.id, ...entity.mergedIds];
}
