/** `kv copy` at Vault and OpenBao, which cannot copy a secret themselves. */
import { type PacedApi, ServerSource, ServerTarget } from "@strongroom/transfer";
import { LocalError, RemoteError } from "../../errors.ts";
import type { KvPath } from "../../http/kv-path.ts";
import type { ApiBody, ServerApi } from "../../http/server-api.ts";

interface Copy {
  readonly from: KvPath;
  readonly to: KvPath;
  /** The secrets below the folder `from`, or one empty name if `from` is a secret. */
  readonly names: readonly string[];
  readonly skipExisting: boolean;
}

/** True if a request to `copy/` has failed with `error` because the server is not Strongroom. */
export async function lacksCopies(api: ServerApi, error: unknown): Promise<boolean> {
  if (!(error instanceof RemoteError) || ![403, 404, 405].includes(error.status)) return false;
  const { status, json } = await api.send({ method: "GET", path: "sys/seal-status", preflight: true });
  return status === 200 && json?.["strongroom_version"] === undefined;
}

/** Reads and writes each version. Returns the response that `copy/` would have, or undefined if there is no secret. */
export async function copyThroughClient(
  api: PacedApi,
  { from, to, names, skipExisting }: Copy,
): Promise<ApiBody | undefined> {
  const [source, target] = [new ServerSource(api), new ServerTarget(api, { restores: false })];
  const original = { path: from.mount, versioned: true };
  const copy = { path: to.mount, versioned: true };
  const newName = (name: string): string =>
    (name === "" || to.name === "" ? to.name : to.name.replace(/\/?$/, "/")) + name;
  const free: string[] = [];
  for (const name of names) {
    if ((await source.withoutVersions(copy, newName(name))) === undefined) free.push(name);
    else if (!skipExisting) throw new LocalError(`${to.mount}${newName(name)} exists already. Nothing was copied.`);
  }
  const data = { secrets: 0, versions: 0, skipped: names.length - free.length };
  for (const name of free) {
    const secret = await source.secret(original, from.name + name);
    if (secret === undefined || "data" in secret) continue;
    await target.putSecret(copy, { ...secret, name: newName(name) }, false);
    data.secrets++;
    data.versions += Object.values(secret.versions).filter((version) => version.data !== undefined).length;
  }
  const warning =
    "This server cannot copy secrets itself, so each version was read and written. The copies have new times, and " +
    "deleted versions arrive as destroyed.";
  return data.secrets + data.skipped === 0 ? undefined : { data, warnings: [warning] };
}
