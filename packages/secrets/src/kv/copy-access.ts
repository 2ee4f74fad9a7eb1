/**
 * The capabilities that a copy or a move needs at its source: for each secret, those of the same steps by hand. The client
 * never sees the values, so a copy must not become a way to read them.
 */
import { denied, type OtherPaths } from "@strongroom/logical";
import { type EndpointPath, isGranted, isWithheld, requireCapability, shown } from "./capabilities.ts";

export type TransferKind = "copy" | "move";

/** A secret at one end of a transfer. */
export interface Place {
  /** Path of the mount. */
  readonly mount: string;
  readonly name: string;
  /** The name that the client sent; for a secret in a folder, the folder and `*`. */
  readonly shownAs: string;
}

export interface Route {
  readonly kind: TransferKind;
  readonly source: Place;
  readonly target: Place;
}

/** Throws `LogicalError` permission_denied unless the token may list the folder, as it would have to by hand. */
export function requireList(others: OtherPaths, folder: Place): void {
  requireCapability(others, "list", at(folder, "metadata"));
}

/** Throws `LogicalError` permission_denied if a list filter hides a secret or a subfolder, since the copy would show its name. */
export function requireShown(others: OtherPaths, { mount, name, shownAs }: Place): void {
  const folder = name.slice(0, name.lastIndexOf("/", name.length - 2) + 1);
  if (others.shows(`${mount}metadata/${folder}`, name.slice(folder.length))) return;
  throw denied(`a list filter hides a part of "${mount}metadata/${shownAs}" from this token`);
}

/** Throws `LogicalError` permission_denied unless a request for this secret alone would have been admitted. */
export function requireEndpoint(others: OtherPaths, { kind, source }: Route): void {
  requireCapability(others, "update", at(source, kind));
}

/**
 * A move needs `delete` on the source. A token that may read the source needs nothing else. Any other needs `sudo` on the
 * endpoint, because `update` on a whole mount is usually meant for writing, and it must not see more of the copy than of
 * the source. `hasVersions` is false for a secret that only `metadata/` shows. Throws `LogicalError` permission_denied.
 */
export function requireSource(others: OtherPaths, { kind, source, target }: Route, hasVersions: boolean): void {
  if (kind === "move") requireCapability(others, "delete", at(source, "metadata"));
  if (isGranted(others, "read", at(source, "data"))) {
    if (hasVersions || isGranted(others, "read", at(source, "metadata"))) return;
    if (isWithheld(others, "read", at(target, "metadata"))) return;
  }
  requireCapability(others, "sudo", at(source, kind));
  for (const section of ["data", "subkeys", "metadata"]) {
    const [original, copy] = [at(source, section), at(target, section)];
    if (isWithheld(others, "read", copy) || isGranted(others, "read", original)) continue;
    throw denied(`this token may read ${shown(copy)} but not ${shown(original)}, so it cannot copy the secret there`);
  }
}

/**
 * True if the data of deleted versions may go along: the token may undelete them at the source, or it has `sudo` and cannot
 * bring them to light at the destination. Otherwise a copy leaves the data out, and a move, which would destroy it, throws
 * `LogicalError` permission_denied.
 */
export function takesDeleted(others: OtherPaths, { kind, source, target }: Route): boolean {
  if (isGranted(others, "update", at(source, "undelete"))) return true;
  const staysHidden =
    isWithheld(others, "update", at(target, "undelete")) ||
    ["data", "subkeys"].every((section) => isWithheld(others, "read", at(target, section)));
  if (staysHidden && isGranted(others, "sudo", at(source, kind))) return true;
  if (kind === "copy") return false;
  throw denied(
    `to move deleted versions, this token needs the capability "update" on ${shown(at(source, "undelete"))}`,
  );
}

function at({ mount, name, shownAs }: Place, section: string): EndpointPath {
  return { folder: `${mount}${section}/`, name, shownAs };
}
