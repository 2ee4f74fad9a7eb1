/** Reads what a transfer copies from a server with Vault's API. */
import type { ApiRequest, ApiResponse } from "@strongroom/client/commands";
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
import type { PacedApi } from "./paced-api.ts";
import type { Selection } from "./selection.ts";
import { outlineOf } from "./server-outline.ts";

type Body = Readonly<Record<string, unknown>>;

export class ServerSource implements Source {
  readonly #api: PacedApi;

  constructor(api: PacedApi) {
    this.#api = api;
  }

  outline(selection: Selection): Promise<Outline> {
    return outlineOf(this.#api, selection);
  }

  async *secrets(mount: KvMount, names: readonly string[]): AsyncIterable<ReadSecret> {
    for (const name of names) yield { name, read: () => this.secret(mount, name) };
  }

  async secret(mount: KvMount, name: string): Promise<Secret | undefined> {
    if (!mount.versioned) {
      const { status, json } = await this.#get(kvPath(mount, "data", name));
      return status === 404 ? undefined : { name, data: json?.data ?? {} };
    }
    const { status, json } = await this.#get(kvPath(mount, "metadata", name));
    if (status === 404) return undefined;
    const metadata = json?.data as unknown as Omit<VersionedSecret, "name">;
    const versions: Record<string, Version> = {};
    for (const [number, { created_time, deletion_time, destroyed }] of Object.entries(metadata.versions ?? {})) {
      // The response for a deleted version has no data.
      const found = destroyed ? undefined : await this.#get(kvPath(mount, "data", name), { version: number });
      const data = found?.json?.data?.["data"] as Body | null | undefined;
      versions[number] = { created_time, deletion_time, destroyed, ...(data && { data }) };
    }
    const { created_time, updated_time, max_versions, cas_required, delete_version_after, custom_metadata } = metadata;
    return {
      name,
      created_time,
      updated_time,
      max_versions,
      cas_required,
      delete_version_after,
      custom_metadata,
      versions,
    };
  }

  #get(path: string, query: NonNullable<ApiRequest["query"]> = {}): Promise<ApiResponse> {
    return this.#api.call({ method: "GET", path, query }, [404]);
  }
}
