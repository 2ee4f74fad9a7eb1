/** Lets the folder of a copy lack its last slash. */
import { LocalError } from "../../errors.ts";
import { endpoint, holdsSecrets, type KvPath, nameOf } from "../../http/kv-path.ts";
import type { ServerApi } from "../../http/server-api.ts";

/**
 * Returns SOURCE and DESTINATION, with their last slashes if only a folder has the name of `found`. A move then throws
 * `LocalError`: repeated after the secret of that name has gone, it would take the whole folder.
 */
export async function withFolderSlashes(
  api: ServerApi,
  kind: "copy" | "move",
  found: KvPath,
  [source = "", destination = ""]: readonly string[],
): Promise<readonly [source: string, destination: string]> {
  const isName = found.name !== "" && !source.endsWith("/");
  if (!isName || found.isCounted || !(await holdsSecrets(api, found))) return [source, destination];
  const { status } = await api.send({ method: "GET", path: endpoint(found, "metadata"), preflight: true });
  if (status !== 404) return [source, destination];
  if (kind === "copy") return [`${source}/`, destination.replace(/\/?$/, "/")];
  throw new LocalError(
    `Nothing was changed: ${nameOf(found)} is a folder. To move all its secrets, end both paths with "/".`,
  );
}
