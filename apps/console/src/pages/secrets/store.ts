/** Reads and writes secrets in both versions of the key-value engine. */
import { isObject, type JsonObject } from "../../api/json.ts";
import type { Mount } from "../../api/node.ts";
import { encodePath } from "../../api/paths.ts";
import { type Envelope, hasCode, hasStatus, orMissing, read, request } from "../../api/request.ts";
import { type Rules, useRules } from "../../api/rules.ts";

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

/** The metadata in the response to a read. */
export interface VersionRead extends Version {
  readonly version: number;
}

/** The settings that an engine and each of its secrets have. 0 and `0s` mean that a setting is not made. */
export interface Settings {
  readonly max_versions: number;
  readonly delete_version_after: string;
  readonly cas_required: boolean;
}

export interface Metadata extends Settings {
  readonly created_time: string;
  readonly updated_time: string;
  readonly current_version: number;
  readonly custom_metadata: Readonly<Record<string, string>> | null;
  readonly versions: Readonly<Record<string, Version>>;
}

/** What a token can learn of a secret. The version is 0 if there is none, and undefined if it is unknown or not kept. */
export type Snapshot =
  | { readonly state: "present"; readonly data: JsonObject; readonly version?: number; readonly times?: VersionRead }
  | { readonly state: "missing" | "deleted" | "destroyed"; readonly version?: number }
  | {
      readonly state: "unreadable";
      readonly version?: number;
      readonly keys?: readonly string[];
      readonly times?: VersionRead;
      readonly refusal?: Error;
    };

type Outline = Pick<Extract<Snapshot, { state: "unreadable" }>, "version" | "keys" | "times">;

/** The result of a delete. `newer` is set if nothing was deleted, because another client was first. */
interface Outcome {
  readonly newer?: Snapshot;
  readonly warnings?: readonly string[];
}

interface VersionedBody {
  readonly data: JsonObject | null;
  readonly subkeys?: JsonObject | null;
  readonly metadata: VersionRead;
}

/** The attributes of an input for the name of a secret. */
export const NAME_RULE = {
  pattern: String.raw`(?!(.*\/)?\.\.?(\/|$))[^\/]+(\/[^\/]+)*`,
  title: 'No part between slashes may be empty, "." or "..".',
} as const;

export function entryAt(mount: Mount, name: string): Entry {
  return { mount, name, path: mount.path + name, hasVersions: mount.options?.version === "2" };
}

/** Returns the folder that holds an entry. That of an engine is the engine itself. */
export function folderOf({ mount, name }: Entry): Entry {
  const steps = name.split("/").filter(Boolean).slice(0, -1);
  return entryAt(mount, steps.map((step) => `${step}/`).join(""));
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

/** Returns a function that tells whether the token has one of some capabilities on an aspect of the entry. */
export function useMayOn(entry: Entry): (aspect: string, ...capabilities: readonly string[]) => boolean {
  const { may } = useRules();
  return (aspect, ...capabilities) => may(apiPath(entry, aspect), ...capabilities);
}

export function dataIn(snapshot: Snapshot): JsonObject {
  return snapshot.state === "present" ? snapshot.data : {};
}

/** Converts the `data` of a read. A client may have stored null as a whole secret. */
export function snapshotOf(entry: Entry, body: JsonObject): Snapshot {
  if (!entry.hasVersions) return { state: "present", data: body };
  const { data, metadata } = body as unknown as VersionedBody;
  return { state: "present", data: data ?? {}, version: metadata.version, times: metadata };
}

/** Converts the `data` of a read of `subkeys/`. */
export function outlineOf(body: JsonObject): Outline {
  const { subkeys, metadata } = body as unknown as VersionedBody;
  return { version: metadata.version, keys: Object.keys(subkeys ?? {}), times: metadata };
}

/** Reads a version, or the newest one. Throws `ApiError` for anything but a 403 or a 404. */
export async function readSecret(entry: Entry, rules: Rules, version?: number): Promise<Snapshot> {
  const path = apiPath(entry, "data");
  if (!rules.may(path, "read")) return { state: "unreadable", ...(await readOutline(entry, rules, version)) };
  try {
    return snapshotOf(entry, await read<JsonObject>(path, { exact: true, query: { version } }));
  } catch (error) {
    if (hasStatus(error, 403)) {
      return { state: "unreadable", refusal: error, ...(await readOutline(entry, rules, version)) };
    }
    if (!hasStatus(error, 404)) throw error;
    const body = isObject(error.body) ? (error.body["data"] as VersionedBody | null | undefined) : undefined;
    if (!body?.metadata) return { state: "missing", ...(entry.hasVersions && { version: 0 }) };
    return { state: body.metadata.destroyed ? "destroyed" : "deleted", version: body.metadata.version };
  }
}

/** Returns the values of a version. Throws an error for the user if it has none that the token may read. */
export async function readValues(entry: Entry, rules: Rules, version: number): Promise<JsonObject> {
  const snapshot = await readSecret(entry, rules, version);
  if (snapshot.state === "unreadable" && snapshot.refusal) throw snapshot.refusal;
  if (snapshot.state !== "present") throw new Error(`Version ${version} is ${snapshot.state}.`);
  return snapshot.data;
}

/** Deletes the secret if it is still as in `base`. The node compares only the number of a version, so the rest is compared here. */
export async function deleteIfUnchanged(entry: Entry, rules: Rules, base: Snapshot): Promise<Outcome> {
  const newer = await readSecret(entry, rules);
  if (!isSame(newer, base)) return { newer };
  try {
    const call = { operation: "delete", path: apiPath(entry, "data"), query: { version: base.version } } as const;
    return { warnings: (await request<Envelope<unknown> | null>(call))?.warnings ?? [] };
  } catch (error) {
    if (isConflict(error)) return { newer: await readSecret(entry, rules) };
    throw error;
  }
}

/** Returns the body of a write that succeeds only on top of `base`, if the engine can check that. */
export function bodyFor({ hasVersions }: Entry, { version }: Snapshot, data: JsonObject): JsonObject {
  return hasVersions ? { data, ...(version !== undefined && { options: { cas: version } }) } : data;
}

export function isSame(first: Snapshot, second: Snapshot): boolean {
  const contentOf = (each: Snapshot): string => JSON.stringify([each.state, each.version, dataIn(each)]);
  return contentOf(first) === contentOf(second);
}

export function isConflict(error: unknown): boolean {
  return hasCode(error, "check_and_set_mismatch");
}

/** Reads what other endpoints tell of a secret whose values the token may not read. */
async function readOutline(entry: Entry, { may }: Rules, version: number | undefined): Promise<Outline> {
  if (!entry.hasVersions) return {};
  const [subkeys, metadata] = [apiPath(entry, "subkeys"), apiPath(entry, "metadata")];
  try {
    const query = { version, depth: 1 };
    const shape = may(subkeys, "read") && (await orMissing(read<JsonObject>(subkeys, { query })));
    if (shape) return outlineOf(shape);
    if (version !== undefined || !may(metadata, "read")) return {};
    return { version: (await orMissing(read<Metadata>(metadata)))?.current_version ?? 0 };
  } catch (error) {
    if (hasStatus(error, 403)) return {};
    throw error;
  }
}
