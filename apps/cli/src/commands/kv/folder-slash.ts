/** Recognizes a folder that lacks its last slash. */
import { LocalError } from "../../errors.ts";
import { endpoint, holdsSecrets, type KvPath, kvPath, nameOf } from "../../http/kv-path.ts";
import type { ServerApi } from "../../http/server-api.ts";

/**
 * Resolves SOURCE, and gives a folder and its DESTINATION their last slashes. A move throws `LocalError` for a folder without
 * its slash: repeated after the secret of that name has gone, it would take the whole folder.
 */
export async function findSource(
  api: ServerApi,
  kind: "copy" | "move",
  { positional, mount }: { readonly positional: readonly string[]; readonly mount: string | undefined },
): Promise<{ readonly found: KvPath; readonly source: string; readonly destination: string }> {
  const [source = "", destination = ""] = positional;
  const found = await kvPath(api, source, mount, "versions");
  const isName = found.name !== "" && !source.endsWith("/");
  const folder = destination.replace(/\/?$/, "/");
  if (!isName) return { found, source, destination: folder };
  if (found.isCounted || !(await isOnlyFolder(api, found))) return { found, source, destination };
  if (kind === "copy") return { found, source: `${source}/`, destination: folder };
  throw new LocalError(`Nothing was changed: ${nameOf(found)} is a folder. To move all its secrets, end it with "/".`);
}

/** Throws `LocalError` if only a folder has the name, since an empty answer would seem to be about its secrets. */
export async function refuseFolder(api: ServerApi, path: KvPath): Promise<void> {
  if (path.isCounted || !(await isOnlyFolder(api, { ...path, name: path.name.replace(/\/$/, "") }))) return;
  const name = nameOf(path);
  throw new LocalError(
    `This command takes a secret, and ${name} is a folder. See its secrets with: strongroom kv list ${name}`,
  );
}

async function isOnlyFolder(api: ServerApi, path: KvPath): Promise<boolean> {
  if (!(await holdsSecrets(api, path))) return false;
  return (await api.send({ method: "GET", path: endpoint(path, "metadata"), preflight: true })).status === 404;
}
