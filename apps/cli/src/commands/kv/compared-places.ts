/** Finds and reads the two secrets, or the two folders, that `kv promote` and `kv diff` compare. */
import { BATCH_READS, SecretReader, scan } from "@strongroom/client/commands";
import type { ChangedSecret, Held } from "@strongroom/workflows/promote";
import { LocalError, RemoteError } from "../../errors.ts";
import { endpoint, type KvPath, kvPath, nameOf } from "../../http/kv-path.ts";
import type { ServerApi } from "../../http/server-api.ts";
import { contentsAt } from "../common/shared-folder.ts";

export interface ComparedPlaces {
  /** The name of a folder is empty, or ends in a slash. */
  readonly from: KvPath;
  readonly to: KvPath;
  readonly areFolders: boolean;
}

export type ReadSecret = Held & { readonly metadata?: ChangedSecret["seen"] };

interface Body {
  readonly data?: Readonly<Record<string, unknown>> | null;
  readonly subkeys?: Readonly<Record<string, unknown>> | null;
  readonly metadata?: NonNullable<ChangedSecret["seen"]>;
}

type ReadResult = Awaited<ReturnType<SecretReader["read"]>>[number];

/** `unknown`: nothing is there, or the token cannot tell. */
type Kind = "folder" | "secret" | "unknown";

/**
 * A folder may lack its last slash. A name that is both stands for the secret, unless the other side is a folder. Throws
 * `LocalError` for a secret and a folder: the keys would land beside the intended place, where no approver protects them.
 */
export async function findPlaces(
  api: ServerApi,
  given: { readonly from: string; readonly to: string; readonly mount: string | undefined },
  needs?: "versions",
): Promise<ComparedPlaces> {
  const from = await kvPath(api, given.from, given.mount);
  const to = await kvPath(api, given.to, given.mount, needs);
  const sides = await Promise.all([sideOf(api, from, given.from), sideOf(api, to, given.to)]);
  const [folder, secret] = (["folder", "secret"] as const).map((kind) => sides.find((side) => side.kind === kind));
  if (folder !== undefined && secret !== undefined)
    throw new LocalError(`${secret.name} is a secret, and ${folder.name} a folder. Give two secrets, or two folders.`);
  if (folder !== undefined) return { from: asFolder(from), to: asFolder(to), areFolders: true };
  for (const { name, isBoth } of sides) {
    if (isBoth) api.warn(`${name} is a secret and a folder. This is about the secret; for the folder, write ${name}/`);
  }
  return { from, to, areFolders: false };
}

/** Returns the names of all secrets below a folder. */
export async function namesBelow(api: ServerApi, folder: KvPath): Promise<readonly string[]> {
  return (await scan(api, endpoint(folder, "metadata"))).body.data?.["keys"] as readonly string[];
}

/**
 * Reads the secrets that have the names below `place`. With `orKeys`, one that the token may not read is returned as an outline.
 * Throws `RemoteError` if that is refused too.
 */
export async function readBelow(
  api: ServerApi,
  place: KvPath,
  names: readonly string[],
  { orKeys = false }: { readonly orKeys?: boolean } = {},
): Promise<ReadonlyMap<string, ReadSecret>> {
  const values = await readAll(new SecretReader(api), endpoint(place, "data"), names);
  const hidden = orKeys && place.versioned ? names.filter((name) => values.get(name) === "denied") : [];
  const outlines = await readAll(new SecretReader(api, { depth: 1 }), endpoint(place, "subkeys"), hidden);
  const secretNamed = (name: string): ReadSecret => {
    const isOutline = outlines.has(name);
    const result = (isOutline ? outlines : values).get(name);
    if (result === "denied")
      throw new RemoteError(`Your token may not read ${nameOf(place)}${name}, so it cannot be compared.`, 403);
    if (result === undefined) return { state: "missing" };
    if (!place.versioned) return { state: "present", data: result };
    const { subkeys, data = subkeys, metadata } = result as Body;
    // The response for a deleted version has its metadata, and null in place of its values.
    return data == null ? { state: "deleted" } : { state: isOutline ? "outline" : "present", data, metadata };
  };
  return new Map(names.map((name) => [name, secretNamed(name)]));
}

/** Returns the keys and values of a secret. One that is missing or deleted has none. */
export function dataOf(secret: ReadSecret | undefined): Readonly<Record<string, unknown>> {
  return secret !== undefined && "data" in secret ? secret.data : {};
}

async function readAll(
  reader: SecretReader,
  start: string,
  names: readonly string[],
): Promise<ReadonlyMap<string, ReadResult>> {
  const found = new Map<string, ReadResult>();
  for (let first = 0; first < names.length; first += BATCH_READS) {
    const batch = names.slice(first, first + BATCH_READS);
    const results = await reader.read(batch.map((name) => ({ path: start + name, version: 0 })));
    for (const [index, name] of batch.entries()) found.set(name, results[index]);
  }
  return found;
}

/** `typed` has the last slash, which `-mount` drops. */
async function sideOf(
  api: ServerApi,
  place: KvPath,
  typed: string,
): Promise<{ readonly name: string; readonly kind: Kind; readonly isBoth?: boolean }> {
  const name = nameOf(place).replace(/\/$/, "");
  const hasSlash = typed.endsWith("/") || place.name === "";
  if (place.isCounted) return { name, kind: hasSlash ? "folder" : "unknown" };
  const { isEmpty, isSecret } = await contentsAt(api, place);
  if (hasSlash && isSecret && isEmpty !== false)
    throw new LocalError(`${name} is a secret. Name its folder, or give two secrets without a last "/".`);
  if (hasSlash) return { name, kind: "folder" };
  if (isEmpty !== false) return { name, kind: isSecret ? "secret" : "unknown" };
  // The token may be unable to list the folder above, and a secret of this name must not be taken for the folder.
  const isBoth = isSecret || (await isReadable(api, place));
  return { name, kind: isBoth ? "unknown" : "folder", isBoth };
}

async function isReadable(api: ServerApi, place: KvPath): Promise<boolean> {
  const { status } = await api.call({ method: "GET", path: endpoint(place, "data"), preflight: true }, [403, 404]);
  return status === 200;
}

function asFolder(place: KvPath): KvPath {
  return { ...place, name: place.name.replace(/(?<=[^/])$/, "/") };
}
