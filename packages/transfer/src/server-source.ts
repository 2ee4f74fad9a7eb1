/** Reads secrets from a server with Vault's API. */

import { type ApiRequest, type ApiResponse, scan } from "@strongroom/client/commands";
import type { Failures } from "./failures.ts";
import { type Body, pick } from "./import/kind.ts";
import { KV_SETTINGS } from "./import/mount-kinds.ts";
import { otherSettings } from "./import/settings.ts";
import {
  type KvMount,
  kvPath,
  type ReadSecret,
  type Secret,
  type Source,
  type Version,
  type VersionedSecret,
} from "./items.ts";
import type { PacedApi } from "./paced-api.ts";

const SETTINGS = ["created_time", "updated_time", "custom_metadata", ...KV_SETTINGS];
const VERSION = ["created_time", "deletion_time", "destroyed", "created_by", "deleted_by"];
/** The members of a secret's metadata that are no settings. */
const COMPUTED = ["current_version", "oldest_version", "current_metadata_version", "last_updated_by"];

export class ServerSource implements Source {
  readonly #api: PacedApi;

  constructor(api: PacedApi) {
    this.#api = api;
  }

  /** Without `unread`, it throws `RemoteError` for a folder that cannot be listed. */
  async names(mount: KvMount, unread?: Failures): Promise<readonly string[]> {
    const path = kvPath(mount, "metadata", "");
    const { status, json } = await this.#api.send({ method: "GET", path, query: { scan: "true" } });
    const keys = json?.data?.["keys"];
    if (status === 200 && Array.isArray(keys)) return keys.map(String).sort();
    const found = await scan(
      this.#api,
      path,
      unread && { attempt: (at, list) => unread.attempt(mount.path + at, list) },
    );
    return (found.body.data?.["keys"] ?? []) as readonly string[];
  }

  async *secrets(mount: KvMount, names: readonly string[]): AsyncIterable<ReadSecret> {
    for (const name of names) yield { name, read: () => this.secret(mount, name) };
  }

  async secret(mount: KvMount, name: string): Promise<Secret | undefined> {
    const secret = await this.withoutVersions(mount, name);
    if (secret === undefined || "data" in secret) return secret;
    const versions: Record<string, Version> = {};
    for (const [number, version] of Object.entries(secret.versions)) {
      // The response for a deleted version has no data.
      const found = version.destroyed ? undefined : await this.#get(kvPath(mount, "data", name), { version: number });
      const data = found?.json?.data?.["data"] as Body | null | undefined;
      versions[number] = { ...version, ...(data && { data }) };
    }
    return { ...secret, versions };
  }

  /** Reads a secret with one request. If it has versions, they lack their data. */
  async withoutVersions(mount: KvMount, name: string): Promise<Secret | undefined> {
    const { status, json } = await this.#get(kvPath(mount, "metadata", name));
    return status === 404 ? undefined : secretWithoutVersions(mount, name, json?.data ?? {});
  }

  #get(path: string, query: NonNullable<ApiRequest["query"]> = {}): Promise<ApiResponse> {
    return this.#api.call({ method: "GET", path, query }, [404]);
  }
}

/** `data` is the answer to a read of the metadata, or of the secret in a mount without versions. */
export function secretWithoutVersions(mount: KvMount, name: string, data: Body): Secret {
  if (!mount.versioned) return { name, data };
  const metadata = data as unknown as Omit<VersionedSecret, "name">;
  const versions = Object.entries(metadata.versions ?? {}).map(([number, one]) => [
    number,
    { created_by: null, ...pick({ ...one }, VERSION) },
  ]);
  const secret = { name, ...pick(data, SETTINGS), versions: Object.fromEntries(versions) } as VersionedSecret;
  const lost = otherSettings(data, [...Object.keys(secret), ...COMPUTED]);
  return { ...secret, ...(lost.length > 0 && { lost }) };
}
