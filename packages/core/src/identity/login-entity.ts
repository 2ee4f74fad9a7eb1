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

interface Stores {
  readonly entities: EntityStore;
  readonly groups: GroupStore;
}

interface Login {
  readonly mount: Pick<MountInfo, "accessor">;
  readonly aliasCase: AliasCase | undefined;
  readonly entropy: Entropy;
  readonly nowMs: number;
}

type Reported = Pick<TokenGrant, "aliasName" | "aliasMetadata" | "aliasCustomMetadata" | "groupAliases">;

export interface LoginEntity {
  readonly entity: Entity;
  /** Name the users and groups that an alias resembles without matching them. */
  readonly warnings: readonly string[];
}

/** Undefined for a login without an alias. Throws `LogicalError` for a name that is too long, or was a leaver's. */
export function entityOfLogin(
  tx: Transaction,
  { entities, groups }: Stores,
  grant: Reported,
  login: Login,
): LoginEntity | undefined {
  const { aliasName, aliasMetadata, aliasCustomMetadata, groupAliases } = grant;
  if (aliasName === "") return undefined;
  const { mount, aliasCase, entropy, nowMs } = login;
  const alias = { mountAccessor: mount.accessor, name: aliasName, aliasCase };
  const { ownerIds, hasLookalike } = entities.aliasNames.match(tx, alias);
  const known = entities.get(tx, ownerIds[0] ?? "");
  if (known === undefined) refuseLeaver(entities, tx, alias);
  const metadata = Object.fromEntries(aliasMetadata ?? []);
  const before =
    known ??
    newEntity(tx, entities, {
      aliasName,
      mountAccessor: mount.accessor,
      customMetadata: aliasCustomMetadata,
      entropy,
      nowMs,
    });
  const reported = groupAliases && reportedGroups(tx, groups, groupAliases, login);
  const entity: Entity = {
    ...before,
    aliases: withMetadata(before.aliases, mount.accessor, metadata, nowMs),
    groupIds: reported === undefined ? before.groupIds : synced(tx, groups, before, mount.accessor, reported.ids),
  };
  if (known === undefined || entity.aliases !== before.aliases || entity.groupIds !== before.groupIds) {
    entities.save(tx, known, entity);
  }
  const warnings = (reported?.missed ?? []).map((name) => lookalikeWarning("group", name));
  if (hasLookalike || ownerIds.length > 1) warnings.unshift(lookalikeWarning("entity", aliasName));
  return { entity, warnings };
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
    readonly customMetadata?: Alias["customMetadata"] | undefined;
    readonly entropy: Entropy;
    readonly nowMs: number;
  },
): Entity {
  const { aliasName, mountAccessor, customMetadata = {}, entropy, nowMs } = parts;
  const creationTimeMs = Math.floor(nowMs);
  const times = { creationTimeMs, lastUpdateTimeMs: creationTimeMs };
  const alias: Alias = {
    id: randomUuid(entropy),
    name: aliasName,
    mountAccessor,
    metadata: {},
    customMetadata,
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
  mountAccessor: string,
  metadata: Readonly<Record<string, string>>,
  nowMs: number,
): readonly Alias[] {
  const at = aliases.findIndex((alias) => alias.mountAccessor === mountAccessor);
  const alias = aliases[at];
  if (alias === undefined || sameMembers(alias.metadata, metadata)) return aliases;
  return aliases.with(at, { ...alias, metadata, lastUpdateTimeMs: Math.floor(nowMs) });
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
    const group = reported.has(id) ? undefined : groups.get(tx, id);
    // No auth method reports an external group that has lost its alias.
    return group?.type !== "external" || (group.alias !== undefined && group.alias.mountAccessor !== accessor);
  });
  const added = [...reported].filter((id) => !groupIds.includes(id));
  return added.length === 0 && kept.length === groupIds.length ? groupIds : [...kept, ...added];
}
