/** The share that a path below `sys/shares/` names. */
import { byEnd, ROLE_SEGMENT, type Share, type SharedFolder } from "@strongroom/core/shares";
import { refused } from "@strongroom/logical";
import { type CurrentHolder, findHolder, type Scope } from "./share-holders.ts";
import { folderAt } from "./share-list.ts";

export interface Named extends SharedFolder, Pick<Share, "role"> {
  /** The holder, as the path spells it. */
  readonly name: string;
}

/** The first segment with a role ends the folder, so no name of a holder leads out of the folder that a rule has granted. */
export function namedBy(scope: Scope, path: string): Named | undefined {
  const match = ROLE_SEGMENT.exec(path);
  const place = match && folderAt(scope, path.slice(0, match.index));
  return place
    ? { ...place, role: match[1] as Share["role"], name: path.slice(match.index + match[0].length) }
    : undefined;
}

/** Throws `LogicalError` for a path that names no share. */
export function requireNamed(scope: Scope, path: string): Named {
  const named = namedBy(scope, path);
  if (named !== undefined) return named;
  throw refused(
    "the path must have a folder of a KV engine, a role and a holder, as sys/shares/secret/shop/viewer:ann has",
  );
}

/** Returns the rows of a share, the one that ends last at the end. */
export function lookUp(
  scope: Scope,
  named: Named | undefined,
): { holder: CurrentHolder | undefined; stored: readonly Share[] } {
  const holder = named && findHolder(scope, named.name);
  const all = holder?.ids.flatMap((id) => scope.services.shares.of(scope.tx, { kind: holder.kind, id })) ?? [];
  const own = all.filter(
    ({ mountUuid, folder, role }) =>
      mountUuid === named?.mount.entry.uuid && folder === named.folder && role === named.role,
  );
  return { holder, stored: own.map((share) => scope.services.shares.withOrigin(scope.tx, share)).sort(byEnd) };
}

/** Returns the rows of the share that a path names. Throws `LogicalError`. */
export function sharesAt(scope: Scope, path: string): readonly Share[] {
  return lookUp(scope, requireNamed(scope, path)).stored;
}

export function noHolder({ name }: Named): string {
  return `no person, group or policy of this namespace is named ${JSON.stringify(name)}`;
}
