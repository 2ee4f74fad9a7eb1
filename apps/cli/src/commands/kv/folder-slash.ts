/** Lets the folder of a copy lack its last slash. */
import { LocalError } from "../../errors.ts";
import { endpoint, holdsSecrets, type KvPath, kvPath, nameOf } from "../../http/kv-path.ts";
import type { ServerApi } from "../../http/server-api.ts";

/**
 * Resolves SOURCE, and gives it and DESTINATION their last slashes if only a folder has its name. A move then throws
 * `LocalError`: repeated after the secret of that name has gone, it would take the whole folder.
 */
export async function findSource(
  api: ServerApi,
  kind: "copy" | "move",
  { positional, mount }: { readonly positional: readonly string[]; readonly mount: string | undefined },
): Promise<{ readonly found: KvPath; readonly source: string; readonly destination: string }> {
  const [source = "", destination = ""] = positional;
  const found = await kvPath(api, source, mount, "versions");
  const isName = found.name !== "" && !source.endsWith("/");
  if (!isName || found.isCounted || !(await isOnlyFolder(api, found))) return { found, source, destination };
  if (kind === "copy") return { found, source: `${source}/`, destination: destination.replace(/\/?$/, "/") };
  throw new LocalError(
    `Nothing was changed: ${nameOf(found)} is a folder. To move all its secrets, end both paths with "/".`,
  );
}

async function isOnlyFolder(api: ServerApi, path: KvPath): Promise<boolean> {
  if (!(await holdsSecrets(api, path))) return false;
  return (await api.send({ method: "GET", path: endpoint(path, "metadata"), preflight: true })).status === 404;
}
