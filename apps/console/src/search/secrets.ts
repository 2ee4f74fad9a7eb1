/** Finds the folders and secrets that a token can open. */
import type { Mount } from "../api/node.ts";
import type { Rules } from "../api/rules.ts";
import type { Finder } from "./survey.ts";

const USES = ["read", "create", "update", "patch"];

/** Returns the places that the rules name in a key-value engine, as the `kv` commands take them. */
export function namedPlaces(mount: Mount, { pathsBelow }: Rules): string[] {
  const used = pathsBelow(prefixOf(mount, "data"), ...USES);
  // A rule that only lists is usually there to lead to the others.
  return (used.length > 0 ? used : pathsBelow(prefixOf(mount, "metadata"), "list")).map((name) => mount.path + name);
}

export interface FoundPlace {
  readonly path: string;
  /** True for a secret whose current version is deleted or destroyed. */
  readonly isDeleted: boolean;
}

/** Scans where the token may, lists folder by folder elsewhere, and adds the names in its rules. */
export const findSecrets: Finder<FoundPlace> = async ({ stores }, { may, namesBelow }, listings) => {
  const deleted = new Set<string>();
  const visit = async (mount: Mount, folder: string): Promise<string[]> => {
    const [listed, data] = [prefixOf(mount, "metadata") + folder, prefixOf(mount, "data") + folder];
    const isUsable = (name: string): boolean => may(data + name, ...USES);
    const named = (names: readonly string[]): string[] => names.map((name) => mount.path + folder + name);
    const list = async (operation: "list" | "scan"): Promise<readonly string[]> => {
      const found = await listings.secrets(listed, hasVersions(mount), operation);
      for (const path of named(found.deleted)) deleted.add(path);
      return found.names;
    };
    if (!mount.type.endsWith("cubbyhole") && may(listed, "scan")) {
      const secrets = (await list("scan")).filter(isUsable);
      return named([...foldersOf(secrets), ...secrets]);
    }
    const keys = may(listed, "list") ? await list("list") : [];
    const names = [...new Set([...keys, ...namesBelow(listed), ...namesBelow(data)])];
    const below = await Promise.all(
      names
        .filter((name) => name.endsWith("/"))
        .map(async (name) => {
          const inside = await visit(mount, folder + name);
          return inside.length === 0 ? [] : [...named([name]), ...inside];
        }),
    );
    return [...named(names.filter((name) => !name.endsWith("/") && isUsable(name))), ...below.flat()];
  };
  const paths = (await Promise.all(stores.map((mount) => visit(mount, "")))).flat();
  return paths.map((path) => ({ path, isDeleted: deleted.has(path) }));
};

function hasVersions({ options }: Mount): boolean {
  return options?.version === "2";
}

export function prefixOf(mount: Mount, aspect: "data" | "metadata"): string {
  return hasVersions(mount) ? `${mount.path}${aspect}/` : mount.path;
}

function foldersOf(names: readonly string[]): Set<string> {
  const folders = new Set<string>();
  for (const name of names) {
    for (let end = name.indexOf("/"); end >= 0; end = name.indexOf("/", end + 1)) folders.add(name.slice(0, end + 1));
  }
  return folders;
}
