/** The names under which cutoffs find tokens. They contain a mount's UUID, so they outlive a move of the mount. */
import { type ClientNames, roleNameOf } from "@strongroom/audit";
import { creatorEntities } from "@strongroom/logical";
import { ownerId } from "../common/namespace.ts";
import type { Entity } from "../identity/entity.ts";
import type { LeasePrefix } from "../lease/lease-paths.ts";
import { type MountEntry, TOKEN_MOUNT } from "../mounts/mount-entry.ts";
import type { ClusterMounts } from "../mounts/mount-table.ts";
import { resolveBelow } from "../mounts/resolved-path.ts";
import type { TokenEntry } from "./token-entry.ts";

const CLIENT = "client:";

/** The tokens of merged entities keep their former ids, so each of those is a subject. */
export function entitySubjects({ id, mergedIds }: Pick<Entity, "id" | "mergedIds">): readonly string[] {
  return [id, ...mergedIds].map((each) => `entity:${each}`);
}

/** Stands for the tokens that were issued at or below a directory of an auth method. */
export function pathSubject({ mount, prefix }: LeasePrefix): string {
  return `path:${mount.uuid}/${prefix}`;
}

/** Stands for the batch tokens of one record of `BatchLogins`. */
export function recordSubject(id: string): string {
  return `record:${id}`;
}

/** Stands for the batch tokens of a role that have no record. `name` is empty for those that do not name their role. */
export function roleSubject(mountUuid: string, name: string): string {
  return `role:${mountUuid}/${name}`;
}

/** Stands for the right of an offboarded client's tokens to create others. */
export function clientSubjects(names: Pick<ClientNames, "tokens" | "entityIds" | "roles">): readonly string[] {
  return [...names.tokens, ...names.entityIds, ...names.roles].flatMap((name) => (name ? CLIENT + name : []));
}

/** Returns the accessor, the entity's ID or the role's path in a subject of `clientSubjects`. Undefined for another subject. */
export function clientOfSubject(subject: string): string | undefined {
  return subject.startsWith(CLIENT) ? subject.slice(CLIENT.length) : undefined;
}

/** The subjects by which an offboarding bars a token: its client's, its creators' and its secret ID's. */
export function offboardingSubjects(token: Pick<TokenEntry, "accessor" | "entityId" | "origin">): readonly string[] {
  const { role = "", creator, credential } = token.origin ?? {};
  const client = clientSubjects({
    tokens: [token.accessor, ...(creator?.accessors ?? [])],
    entityIds: [token.entityId, ...creatorEntities(creator)],
    roles: [role, ...(creator?.roles ?? [])],
  });
  return credential === undefined ? client : [...client, credentialSubject(credential)];
}

/** Stands for what descends from the logins with one secret ID. */
export function credentialSubject(accessor: string): string {
  return `credential:${accessor}`;
}

type Login = Pick<TokenEntry, "entityId" | "path" | "loginMountUuid" | "namespaceId" | "origin">;

/** The entity, the secret ID and the paths of a token. The path is empty if an old row has not recorded it. */
export function loginSubjects(mounts: ClusterMounts, token: Login): readonly string[] {
  const entity = token.entityId === "" ? [] : entitySubjects({ id: token.entityId, mergedIds: [] });
  const { credential } = token.origin ?? {};
  const names = credential === undefined ? entity : [...entity, credentialSubject(credential)];
  return token.path === "" ? names : [...names, ...placesOf(mounts, token).map(pathSubject)];
}

/** The subjects whose cutoffs end a batch token. */
export function batchSubjects(mounts: ClusterMounts, token: TokenEntry): readonly string[] {
  const { record, loginMountUuid, displayName, meta } = token;
  const own =
    record === undefined ? roleSubject(loginMountUuid, roleNameOf(displayName, meta)) : recordSubject(record.id);
  return [own, ...loginSubjects(mounts, token)];
}

/** Returns the path of a login within its auth method, which may have moved since. */
export function pathInMethod({ path: current, formerPaths }: MountEntry, path: string): string | undefined {
  const start = [current, ...formerPaths].sort((a, b) => b.length - a.length).find((each) => path.startsWith(each));
  return start && path.slice(start.length);
}

/** The directories that enclose the token's path. An old token has its path in the client's spelling. */
function placesOf(mounts: ClusterMounts, token: Login): readonly LeasePrefix[] {
  const uuid = token.loginMountUuid;
  // The cutoff of a method in the trash must be seen, or a restore would revive its delegations.
  const method = token.path.startsWith(TOKEN_MOUNT.path) ? undefined : (mounts.enabled(uuid) ?? mounts.trashed(uuid));
  const mount = (method ?? mounts.of(ownerId(token)).token).entry;
  const directories = new Set([""]);
  for (const below of pathsBelow(mount, token.path)) {
    const canonical = method === undefined ? below : resolveBelow("", method.backend, below).path;
    for (const segments of [below.split("/"), canonical.split("/")]) {
      for (let count = 1; count <= segments.length; count++) directories.add(`${segments.slice(0, count).join("/")}/`);
    }
  }
  return [...directories].map((prefix) => ({ mount, prefix }));
}

/** A mount remembers only its last paths. If `path` is older than those, the mount's part may end at any slash. */
function pathsBelow({ path: current, formerPaths }: MountEntry, path: string): readonly string[] {
  const known = [current, ...formerPaths].filter((each) => path.startsWith(each));
  if (known.length > 0) return known.map((each) => path.slice(each.length));
  return path.split("/").map((_segment, at, segments) => segments.slice(at).join("/"));
}
