/** Reads a secret of either version of the KV engine. */

import type { NamedValues } from "@strongroom/variables";
import { RemoteError } from "../errors.ts";
import { endpoint, holdsSecrets, type KvPath, kvPath, nameOf } from "./kv-path.ts";
import type { ServerApi } from "./server-api.ts";

export interface KvSecret {
  /** Path of the API, such as `secret/data/app`. */
  readonly path: string;
  readonly data: Readonly<Record<string, unknown>>;
  /** Undefined if the mount has no versions. */
  readonly version: number | undefined;
}

/** `version` applies to mounts with versions; by default the newest. Throws `RemoteError` if there is no data. */
export async function readSecret(
  api: ServerApi,
  secret: string,
  { mount, version }: { readonly mount?: string | undefined; readonly version?: number | undefined } = {},
): Promise<KvSecret> {
  const found = await kvPath(api, secret, mount, version === undefined ? undefined : "versions");
  const path = endpoint(found, "data");
  const query = version === undefined ? {} : { version: String(version) };
  const { json, status } = await api.call({ method: "GET", path, query, preflight: true }, [404]);
  const data = (found.versioned ? json?.data?.["data"] : json?.data) as KvSecret["data"] | null | undefined;
  if (status === 404 || data == null) {
    const isFolder = !found.isCounted && (await holdsSecrets(api, found));
    throw new RemoteError(
      `No data found at ${nameOf(found)}${version === undefined ? "" : `, version ${version}`}${isFolder ? ". It is a folder." : ""}`,
      404,
    );
  }
  const { version: number } = (json?.data?.["metadata"] ?? {}) as { readonly version?: number };
  return { path, data, version: found.versioned ? number : undefined };
}

/** Reads the secrets of a folder, without deleted ones and subfolders. Throws `RemoteError` if there are none. */
export async function readSecrets(api: ServerApi, folder: KvPath): Promise<readonly NamedValues[]> {
  const listing = await api.call({ method: "LIST", path: endpoint(folder, "metadata"), preflight: true }, [404]);
  const names = (listing.json?.data?.["keys"] ?? []) as readonly string[];
  const secrets: NamedValues[] = [];
  for (const name of names.filter((each) => !each.endsWith("/"))) {
    const secret = { ...folder, name: folder.name + name };
    const { json } = await api.call({ method: "GET", path: endpoint(secret, "data"), preflight: true }, [404]);
    const data = (folder.versioned ? json?.data?.["data"] : json?.data) as KvSecret["data"] | null | undefined;
    if (data != null) secrets.push({ path: nameOf(secret), data });
  }
  if (secrets.length > 0) return secrets;
  throw new RemoteError(`No data found in ${nameOf(folder)}. Subfolders are not read.`, 404);
}
