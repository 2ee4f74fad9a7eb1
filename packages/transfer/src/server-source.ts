/** Reads what a transfer copies from a server with Vault's API. */
import type { ApiRequest, ApiResponse } from "@strongroom/client/commands";
import type { Failures } from "./failures.ts";
import {
  type KvMount,
  kvPath,
  type Outline,
  type ReadSecret,
  type Secret,
  type Source,
  type Version,
  type VersionedSecret,
} from "./items.ts";
import { otherSettings } from "./move/settings.ts";
import type { PacedApi } from "./paced-api.ts";
import type { Selection } from "./selection.ts";
import { outlineOf, secretNames } from "./server-outline.ts";

type Body = Readonly<Record<string, unknown>>;

/** The members of a secret's metadata that are no settings. */
const COMPUTED = ["current_version", "oldest_version", "current_metadata_version", "last_updated_by"];

export class ServerSource implements Source {
  readonly #api: PacedApi;

  constructor(api: PacedApi) {
    this.#api = api;
  }

  outline(selection: Selection): Promise<Outline> {
    return outlineOf(this.#api, selection);
  }

  /** Returns the names of all secrets in a mount. A folder that cannot be listed is added to `unread`. */
  names(mount: KvMount, unread: Failures): Promise<readonly string[]> {
    return secretNames(this.#api, mount, unread);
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
  const { created_time, updated_time, max_versions, cas_required, delete_version_after, custom_metadata } = metadata;
  const versions = Object.entries(metadata.versions ?? {}).map(
    ([number, { created_time, deletion_time, destroyed }]) => [number, { created_time, deletion_time, destroyed }],
  );
  const secret = {
    name,
    created_time,
    updated_time,
    max_versions,
    cas_required,
    delete_version_after,
    custom_metadata,
    versions: Object.fromEntries(versions) as VersionedSecret["versions"],
  };
  const lost = otherSettings(data, [...Object.keys(secret), ...COMPUTED]);
  return { ...secret, ...(lost.length > 0 && { lost }) };
}
