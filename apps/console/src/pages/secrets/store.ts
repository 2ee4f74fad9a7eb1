/** Reads and writes secrets in both versions of the key-value engine. */
import { isObject, type JsonObject } from "../../api/json.ts";
import type { Mount } from "../../api/node.ts";
import { encodePath } from "../../api/paths.ts";
import { hasCode, hasStatus, orMissing, read, write } from "../../api/request.ts";

/** A secret or a folder. */
export interface Entry {
  readonly mount: Mount;
  /** The path below the mount. That of a folder is empty or ends in a slash. */
  readonly name: string;
  /** The path as the `kv` commands take it. */
  readonly path: string;
  readonly hasVersions: boolean;
}

export interface Version {
  readonly created_time: string;
  readonly deletion_time: string;
  readonly destroyed: boolean;
  readonly created_by?: { readonly actor: string; readonly operation: string };
}

export interface Metadata {
  readonly current_version: number;
  readonly custom_metadata: Readonly<Record<string, string>> | null;
  readonly versions: Readonly<Record<string, Version>>;
}

/** What a token can learn of a secret. The version is 0 if there is none, and undefined if it is unknown or not kept. */
export type Snapshot =
  | { readonly state: "present"; readonly data: JsonObject; readonly version?: number; readonly time?: string }
  | { readonly state: "missing" | "deleted" | "destroyed"; readonly version?: number }
  | { readonly state: "unreadable"; readonly version?: number; readonly refusal: Error };

interface VersionedBody {
  readonly data: JsonObject;
  readonly metadata: Version & { readonly version: number };
}

export function entryAt(mount: Mount, name: string): Entry {
  return { mount, name, path: mount.path + name, hasVersions: mount.options?.version === "2" };
}

export function hrefOf(path: string): string {
  return `/secrets/${encodePath(path)}`;
}

/** Returns the API path of one aspect of an entry. Without versions all aspects have the same path. */
export function apiPath({ mount, name, hasVersions }: Entry, aspect: string): string {
  return hasVersions ? `${mount.path}${aspect}/${name}` : mount.path + name;
}

/** Returns the command for an action on an entry. The `kv` commands do not take the cubbyhole. */
export function commandFor({ mount }: Entry, action: "get" | "put" | "list" | "delete"): string[] {
  if (!isCubbyhole(mount)) return ["kv", action];
  return [{ get: "read", put: "write", list: "list", delete: "delete" }[action]];
}

export function isCubbyhole({ type }: Mount): boolean {
  return type.endsWith("cubbyhole");
}

/** Reads a version, or the newest one. Throws `ApiError` for anything but a 403 or a 404. */
export async function readSecret(entry: Entry, version?: number): Promise<Snapshot> {
  try {
    const body = await read<JsonObject>(apiPath(entry, "data"), { exact: true, query: { version } });
    if (!entry.hasVersions) return { state: "present", data: body };
    const { data, metadata } = body as unknown as VersionedBody;
    return { state: "present", data, version: metadata.version, time: metadata.created_time };
  } catch (error) {
    if (hasStatus(error, 403)) return { state: "unreadable", refusal: error, ...(await newestVersion(entry)) };
    if (!hasStatus(error, 404)) throw error;
    const body = isObject(error.body) ? (error.body["data"] as VersionedBody | null | undefined) : undefined;
    if (!body?.metadata) return { state: "missing", ...(entry.hasVersions && { version: 0 }) };
    return { state: body.metadata.destroyed ? "destroyed" : "deleted", version: body.metadata.version };
  }
}

/**
 * Writes `data` if the secret is still as in `base`, and otherwise returns its present state. An engine without versions
 * has no check-and-set, so there a write between the comparison and this one is lost.
 */
export async function writeIfUnchanged(entry: Entry, base: Snapshot, data: JsonObject): Promise<Snapshot | undefined> {
  if (!entry.hasVersions) {
    const now = await readSecret(entry);
    const contentOf = (each: Snapshot): string => JSON.stringify(each.state === "present" ? each.data : each.state);
    if (contentOf(now) !== contentOf(base)) return now;
    return write(entry.path, data).then(() => undefined);
  }
  try {
    await write(apiPath(entry, "data"), {
      data,
      ...(base.version !== undefined && { options: { cas: base.version } }),
    });
    return undefined;
  } catch (error) {
    if (hasCode(error, ["check_and_set_mismatch"], /did not match/)) return readSecret(entry);
    throw error;
  }
}

async function newestVersion(entry: Entry): Promise<{ version?: number }> {
  if (!entry.hasVersions) return {};
  return orMissing(read<Metadata>(apiPath(entry, "metadata"))).then(
    (metadata) => ({ version: metadata?.current_version ?? 0 }),
    () => ({}),
  );
}
