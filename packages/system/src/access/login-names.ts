/** The names under which entities log in, such as `userpass-mia`. They are the display names of their tokens. */
import type { Namespace } from "@strongroom/core/common";
import { type Entity, GENERATED_NAME } from "@strongroom/core/identity";
import type { Mount } from "@strongroom/core/mounts";
import type { Review } from "./review.ts";

export { GENERATED_NAME };

/** The auth methods of a namespace, by their accessors. */
export type AuthMounts = ReadonlyMap<string, Mount>;

export function authMountsOf(
  { services, tx }: { readonly services: Pick<Review["services"], "mounts">; readonly tx: Review["tx"] },
  home: Namespace,
): AuthMounts {
  const table = services.mounts.all(tx, "read").of(home.id);
  const mounts = [...table.uuids].flatMap((uuid) => table.byUuid.get(uuid) ?? []);
  return new Map(
    mounts.filter(({ entry }) => entry.path.startsWith("auth/")).map((mount) => [mount.entry.accessor, mount]),
  );
}

/** Returns the start of the display names of a mount's logins, without the hyphen after it. */
export function displayPrefixOf({ entry }: Mount, path: string = entry.path): string {
  return path.slice("auth/".length, -1).replaceAll("/", "-");
}

/** Returns the former paths of a method that no other one has or had. Tokens and records keep the path of their login. */
export function ownFormerPaths(mounts: AuthMounts, { entry: { uuid, formerPaths } }: Mount): readonly string[] {
  const isShared = (path: string): boolean =>
    [...mounts.values()].some(({ entry }) => entry.uuid !== uuid && [entry.path, ...entry.formerPaths].includes(path));
  return formerPaths.filter((path) => !isShared(path));
}

/** A login whose alias is a credential is named by the path of its role. */
export function loginNamesOf(mounts: AuthMounts, { aliases }: Entity): string[] {
  return aliases.flatMap(({ mountAccessor, name, metadata }) => {
    const mount = mounts.get(mountAccessor);
    if (mount === undefined) return [];
    const role = mount.backend.aliasShownAs;
    if (role === undefined) return [`${displayPrefixOf(mount)}-${name}`];
    return metadata[role.key] === undefined ? [] : [mount.entry.path + role.folder + metadata[role.key]];
  });
}

/** Returns the name that an operator gave the entity, or else the name of its first login. */
export function personOf(mounts: AuthMounts, entity: Entity): string {
  return GENERATED_NAME.test(entity.name) ? (loginNamesOf(mounts, entity)[0] ?? entity.name) : entity.name;
}
