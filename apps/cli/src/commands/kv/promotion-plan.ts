/** Reads two secrets or two folders, and finds the keys that a promotion could add or change. */
import { BATCH_READS, SecretReader, scan } from "@strongroom/client/commands";
import { type ChangedSecret, type KeyChange, offeredChanges } from "@strongroom/workflows/promote";
import { LocalError, RemoteError } from "../../errors.ts";
import { endpoint, holdsSecrets, type KvPath, kvPath, nameOf } from "../../http/kv-path.ts";
import type { ServerApi } from "../../http/server-api.ts";
import { contentsAt } from "../common/shared-folder.ts";

/** A secret of the destination, with the keys in which the source differs from it. */
interface PlannedSecret extends ChangedSecret {
  /** The name below the folders. Empty if two secrets are compared. */
  readonly relativeName: string;
  /** The full name at the destination. */
  readonly name: string;
  /** All keys of the source, also the equal ones. */
  readonly sourceKeys: readonly string[];
}

export interface PlannedKey extends KeyChange {
  readonly secret: PlannedSecret;
}

export interface Plan {
  readonly from: string;
  readonly to: string;
  /** True if the destination is a folder without secrets, as after a typing error. */
  readonly isNewFolder: boolean;
  readonly secrets: readonly PlannedSecret[];
  readonly keys: readonly PlannedKey[];
}

interface Read {
  readonly data: Readonly<Record<string, unknown>>;
  readonly metadata?: ChangedSecret["seen"];
}

/** Throws `LocalError` for unusable paths, and `RemoteError` if a secret cannot be read. */
export async function readPlan(
  api: ServerApi,
  given: { readonly from: string; readonly to: string; readonly mount: string | undefined },
): Promise<Plan> {
  const from = await placeOf(api, given.from, given.mount);
  const to = await placeOf(api, given.to, given.mount, "versions");
  checkPlaces(nameOf(from), nameOf(to));
  const isFolder = nameOf(from).endsWith("/");
  const listed = isFolder ? (await scan(api, endpoint(from, "metadata"))).body.data?.["keys"] : [""];
  const names = listed as readonly string[];
  const [sources, targets] = await Promise.all([readBelow(api, from, names), readBelow(api, to, names)]);
  if (!sources.some(Boolean)) await refuseOtherKind(api, from);
  const isNewFolder = !targets.some(Boolean) && (await refuseOtherKind(api, to)).isEmptyFolder;
  const secrets = names.flatMap((relativeName, i): PlannedSecret[] => {
    const [source, target] = [sources[i], targets[i]];
    if (source === undefined) return [];
    const place = { ...to, name: to.name + relativeName };
    const changes = offeredChanges(source.data, target?.data ?? {});
    const sourceKeys = Object.keys(source.data);
    return [
      { relativeName, name: nameOf(place), path: endpoint(place, "data"), seen: target?.metadata, changes, sourceKeys },
    ];
  });
  if (secrets.length === 0) throw new RemoteError(`No secret found at ${nameOf(from)}`, 404);
  const keys = secrets.flatMap((secret) => secret.changes.map((change) => ({ ...change, secret })));
  return { from: nameOf(from), to: nameOf(to), isNewFolder, secrets, keys };
}

/** Returns the keys that the values of `-key` name. Throws `LocalError` for one that the source lacks. */
export function keysNamed({ from, secrets, keys }: Plan, names: readonly string[]): readonly PlannedKey[] {
  const spellings = ({ relativeName }: PlannedSecret, key: string): string[] => [key, `${relativeName}#${key}`];
  const known = new Set(secrets.flatMap((secret) => secret.sourceKeys.flatMap((key) => spellings(secret, key))));
  const unknown = names.find((name) => !known.has(name));
  if (unknown !== undefined)
    throw new LocalError(`${from} has no key ${JSON.stringify(unknown)}. Nothing was changed.`);
  return keys.filter(({ secret, key }) => spellings(secret, key).some((name) => names.includes(name)));
}

/** The name of a folder keeps its last slash, which `-mount` would drop. */
async function placeOf(api: ServerApi, path: string, mount: string | undefined, needs?: "versions"): Promise<KvPath> {
  const found = await kvPath(api, path, mount, needs);
  return path.endsWith("/") && found.name !== "" ? { ...found, name: found.name.replace(/\/?$/, "/") } : found;
}

function checkPlaces(from: string, to: string): void {
  if (from.endsWith("/") !== to.endsWith("/")) {
    throw new LocalError('Give two secrets, or two folders that both end in "/".');
  }
  if (from.endsWith("/") ? to.startsWith(from) : to === from) {
    throw new LocalError(from === to ? "FROM and TO are the same." : "TO is inside the folder FROM.");
  }
}

/**
 * Throws `LocalError` if a folder is given as a secret, or a secret as a folder. The keys would land beside the intended
 * place, where no program reads them and no approver may protect them.
 */
async function refuseOtherKind(api: ServerApi, place: KvPath): Promise<{ readonly isEmptyFolder: boolean }> {
  const name = nameOf(place);
  if (!name.endsWith("/")) {
    if (!(await holdsSecrets(api, place))) return { isEmptyFolder: false };
    throw new LocalError(`${name} is a folder. Name a secret in it, or end both paths with "/".`);
  }
  const { isEmpty, isSecret } = await contentsAt(api, place);
  if (isSecret && isEmpty !== false)
    throw new LocalError(`${name.slice(0, -1)} is a secret. Name its folder, or give two secrets without a last "/".`);
  return { isEmptyFolder: isEmpty === true };
}

/** Returns undefined for a secret that is missing or deleted. */
async function readBelow(api: ServerApi, place: KvPath, names: readonly string[]): Promise<(Read | undefined)[]> {
  const reader = new SecretReader(api);
  const found: (Read | undefined)[] = [];
  for (let start = 0; start < names.length; start += BATCH_READS) {
    const secrets = names.slice(start, start + BATCH_READS).map((name) => ({ ...place, name: place.name + name }));
    const results = await reader.read(secrets.map((secret) => ({ path: endpoint(secret, "data"), version: 0 })));
    for (const [i, result] of results.entries()) {
      if (result === "denied") {
        throw new RemoteError(`Your token may not read ${nameOf(secrets[i] ?? place)}, so it cannot be compared.`, 403);
      }
      const read = place.versioned ? result : { data: result };
      found.push(read?.["data"] == null ? undefined : (read as unknown as Read));
    }
  }
  return found;
}
