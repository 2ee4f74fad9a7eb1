/**
 * The entity of a login: found by the alias that the auth method reports, or created. Its row is written only if the
 * method reports something new, so that a client can log in often.
 */
import { type AliasCase, LogicalError, type MountInfo, type TokenGrant } from "@strongroom/logical";
import { type Entropy, toHex } from "@strongroom/runtime";
import type { Transaction } from "@strongroom/storage";
import { randomUuid } from "../common/base62.ts";
import type { ReportedName } from "./alias-names.ts";
import type { Alias, Entity } from "./entity.ts";
import type { EntityStore } from "./entity-store.ts";
import type { GroupStore } from "./group-store.ts";

const LEAVER = "permission denied: this name was offboarded. To admit it, write its entity alias with readmit=true";

const TWIN =
  "permission denied: this name differs only in case from that of another entity alias. For the same person, set aliases_ignore_case=true in the config of a jwt or oidc mount. For another one, write its alias at identity/entity-alias";

/** An entity that was imported from OpenBao has the ID of its namespace there as a suffix. */
export const GENERATED_NAME: RegExp = /^entity_[0-9a-f]{8}(?:\.[0-9A-Za-z]{1,16})?$/;
/** A name from another system must not read as a path, a pattern or a kind of holder. */
const PLAIN_NAME = /^[\p{L}\p{N}][\p{L}\p{M}\p{N} .@'+_-]{0,127}$/u;

interface Stores {
  readonly entities: EntityStore;
  readonly groups: GroupStore;
  readonly requireSpellings: (tx: Transaction) => void;
}

interface Login {
  readonly mount: Pick<MountInfo, "accessor">;
  readonly aliasCase: AliasCase | undefined;
  readonly entropy: Entropy;
  readonly nowMs: number;
}

type Reported = Pick<
  TokenGrant,
  "aliasName" | "aliasMetadata" | "aliasCustomMetadata" | "entityName" | "groupAliases" | "rolePath"
>;

export interface LoginEntity {
  readonly entity: Entity;
  /** Name the users and groups that an alias resembles without matching them. */
  readonly warnings: readonly string[];
}

/** Undefined for a login without an alias. Throws `LogicalError` for a name that is too long, was a leaver's, or is new
 * and differs from a known one only in case. */
export function entityOfLogin(
  tx: Transaction,
  { entities, groups, requireSpellings }: Stores,
  grant: Reported,
  login: Login,
): LoginEntity | undefined {
  const { aliasName, aliasMetadata, groupAliases } = grant;
  if (aliasName === "") return undefined;
  const { mount, aliasCase, entropy, nowMs } = login;
  const alias = { mountAccessor: mount.accessor, name: aliasName, aliasCase };
  const { ownerIds, hasLookalike } = entities.aliasNames.match(tx, alias);
  const known = entities.get(tx, ownerIds[0] ?? "");
  if (known === undefined) {
    refuseLeaver(entities, tx, alias);
    // A new entity would have none of the other's restrictions.
    if (hasLookalike || entities.leaverNames.match(tx, alias).hasLookalike)
      throw new LogicalError("permission_denied", TWIN);
  }
  // A second entity for the same person would last, while a group that is missed returns with the next login.
  if (known === undefined && aliasCase === "ignored") requireSpellings(tx);
  const metadata = Object.fromEntries(aliasMetadata ?? []);
  const before =
    known ??
    newEntity(tx, entities, {
      aliasName,
      mountAccessor: mount.accessor,
      entropy,
      nowMs,
    });
  const reported = groupAliases && reportedGroups(tx, groups, groupAliases, login);
  const naming = nameOf(tx, entities, before, grant.entityName);
  const entity: Entity = {
    ...before,
    name: naming.name,
    aliases: withMetadata(before.aliases, { mountAccessor: mount.accessor, metadata, grant, nowMs }),
    groupIds: reported === undefined ? before.groupIds : synced(tx, groups, before, mount.accessor, reported.ids),
  };
  const isChanged = (["name", "aliases", "groupIds"] as const).some((member) => entity[member] !== before[member]);
  if (known === undefined || isChanged) entities.save(tx, known, entity);
  const warnings = (reported?.missed ?? []).map((name) => lookalikeWarning("group", name));
  if (hasLookalike || ownerIds.length > 1) warnings.unshift(lookalikeWarning("entity", aliasName));
  if (naming.fault !== undefined) warnings.push(`The entity keeps the name ${entity.name}, because ${naming.fault}.`);
  return { entity, warnings };
}

/** A reported name replaces only a generated one, so a later change at the provider renames no entity. */
function nameOf(
  tx: Transaction,
  entities: EntityStore,
  { name }: Entity,
  reported: string | undefined,
): { readonly name: string; readonly fault?: string } {
  if (reported === undefined || !GENERATED_NAME.test(name)) return { name };
  if (reported === "") return { name, fault: "the login lacks the claim with its name" };
  if (!PLAIN_NAME.test(reported) || GENERATED_NAME.test(reported))
    return {
      name,
      fault: "the login's name is too long, or has other characters than letters, digits, spaces and .@'+_-",
    };
  if (entities.byName(tx, reported) !== undefined) return { name, fault: "another entity has the login's name" };
  return { name: reported };
}

/** Throws `LogicalError` for a name that an offboarded entity has had. */
export function refuseLeaver(entities: EntityStore, tx: Transaction, name: ReportedName): void {
  if (entities.isLockedOut(tx, name)) throw new LogicalError("permission_denied", LEAVER);
}

/** Applies the groups that an auth method reports when a token is renewed. */
export function syncGroups(
  tx: Transaction,
  { entities, groups }: Stores,
  entity: Entity,
  {
    groupAliases,
    ...login
  }: Pick<Login, "mount" | "aliasCase"> & { readonly groupAliases: readonly string[] | undefined },
): void {
  if (groupAliases === undefined) return;
  const groupIds = synced(
    tx,
    groups,
    entity,
    login.mount.accessor,
    reportedGroups(tx, groups, groupAliases, login).ids,
  );
  if (groupIds !== entity.groupIds) entities.save(tx, entity, { ...entity, groupIds });
}

/** A new entity with one alias, which is not stored yet. */
export function newEntity(
  tx: Transaction,
  entities: EntityStore,
  parts: {
    readonly aliasName: string;
    readonly mountAccessor: string;
    readonly entropy: Entropy;
    readonly nowMs: number;
  },
): Entity {
  const { aliasName, mountAccessor, entropy, nowMs } = parts;
  const creationTimeMs = Math.floor(nowMs);
  const times = { creationTimeMs, lastUpdateTimeMs: creationTimeMs };
  const alias: Alias = {
    id: randomUuid(entropy),
    name: aliasName,
    mountAccessor,
    metadata: {},
    customMetadata: {},
    mergedFromIds: [],
    ...times,
  };
  return {
    ...PLAIN_ENTITY,
    id: randomUuid(entropy),
    name: freeName(tx, entities, entropy),
    aliases: [alias],
    ...times,
  };
}

export const PLAIN_ENTITY: Omit<Entity, "id" | "name" | "creationTimeMs" | "lastUpdateTimeMs"> = {
  metadata: {},
  policies: [],
  disabled: false,
  aliases: [],
  groupIds: [],
  mergedIds: [],
};

/** Draws an unused entity name. With many entities, eight random digits are sometimes taken. */
export function freeName(tx: Transaction, entities: EntityStore, entropy: Entropy): string {
  for (;;) {
    const name = `entity_${toHex(entropy.bytes(4))}`;
    if (entities.byName(tx, name) === undefined) return name;
  }
}

/** The same array if nothing changes. */
function withMetadata(
  aliases: readonly Alias[],
  login: Pick<Alias, "mountAccessor" | "metadata"> & { readonly grant: Reported; readonly nowMs: number },
): readonly Alias[] {
  const { mountAccessor, metadata, grant, nowMs } = login;
  const at = aliases.findIndex((alias) => alias.mountAccessor === mountAccessor);
  const alias = aliases[at];
  if (alias === undefined) return aliases;
  const customized = withRoleMetadata(alias, grant);
  if (customized === alias && sameMembers(alias.metadata, metadata)) return aliases;
  return aliases.with(at, { ...customized, metadata, lastUpdateTimeMs: Math.floor(nowMs) });
}

/**
 * Sets the keys of a role's `alias_metadata`, and removes those that this role has set earlier and lacks now. Several roles can share an
 * alias, so the keys of the others stay. The same alias if nothing changes.
 */
export function withRoleMetadata(alias: Alias, role: Pick<TokenGrant, "aliasCustomMetadata" | "rolePath">): Alias {
  if (role.aliasCustomMetadata === undefined && alias.setBy === undefined) return alias;
  const { aliasCustomMetadata: given = {}, rolePath = "" } = role;
  const others = Object.entries(alias.setBy ?? {}).filter(([, path]) => path !== rolePath);
  const setBy = Object.fromEntries([...others, ...Object.keys(given).map((key) => [key, rolePath] as const)]);
  const kept = Object.entries(alias.customMetadata).filter(([key]) => alias.setBy?.[key] !== rolePath);
  const customMetadata = { ...Object.fromEntries(kept), ...given };
  const isSame =
    sameMembers(alias.customMetadata, customMetadata) &&
    Object.keys(setBy).length === Object.keys(alias.setBy ?? {}).length &&
    Object.keys(setBy).every((key) => Object.hasOwn(alias.setBy ?? {}, key));
  return isSame ? alias : { ...alias, customMetadata, setBy: Object.keys(setBy).length === 0 ? undefined : setBy };
}

function sameMembers(a: Readonly<Record<string, string>>, b: Readonly<Record<string, string>>): boolean {
  const keys = Object.keys(a);
  return keys.length === Object.keys(b).length && keys.every((key) => Object.hasOwn(b, key) && a[key] === b[key]);
}

/** The groups that `names` stand for, and the names that miss an alias only by their case. */
function reportedGroups(
  tx: Transaction,
  groups: GroupStore,
  names: readonly string[],
  { mount, aliasCase }: Pick<Login, "mount" | "aliasCase">,
): { readonly ids: ReadonlySet<string>; readonly missed: readonly string[] } {
  const matches = names.map((name) => ({
    name,
    ...groups.aliasNames.match(tx, { mountAccessor: mount.accessor, name, aliasCase }),
  }));
  const matched = new Set(matches.filter(({ ownerIds }) => ownerIds.length > 0).map(({ name }) => name.toLowerCase()));
  return {
    ids: new Set(matches.flatMap(({ ownerIds }) => ownerIds)),
    missed: matches
      .filter(({ name, hasLookalike }) => hasLookalike && !matched.has(name.toLowerCase()))
      .map(({ name }) => name),
  };
}

function lookalikeWarning(owner: "entity" | "group", name: string): string {
  return `The alias of another ${owner} differs from ${JSON.stringify(name)} only in case. The policies and restrictions of that ${owner} do not apply to this login.`;
}

/**
 * The entity's groups after the auth method at `accessor` has reported its own. Internal groups and those of other
 * mounts stay. The same array if nothing changes.
 */
function synced(
  tx: Transaction,
  groups: GroupStore,
  { groupIds }: Entity,
  accessor: string,
  reported: ReadonlySet<string>,
): readonly string[] {
  const kept = groupIds.filter((id) => {
    if (reported.has(id)) return true;
    const group = groups.get(tx, id);
    // The login cannot confirm a group in the trash, so a restore must not give it back to this entity.
    if (group === undefined) return groups.trashed(tx, id)?.mountAccessor !== accessor;
    // No auth method reports an external group that has lost its alias.
    return group.type !== "external" || (group.alias !== undefined && group.alias.mountAccessor !== accessor);
  });
  const added = [...reported].filter((id) => !groupIds.includes(id));
  return added.length === 0 && kept.length === groupIds.length ? groupIds : [...kept, ...added];
}
