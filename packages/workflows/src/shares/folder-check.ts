/** Tells a folder from a secret's name and from a typing error, since the server shares and protects any name. */

import { type Api, list, orDenied, SharingError } from "../api.ts";
import { type Folder, listPath } from "./folder.ts";
import { givesAccess, listShares, named, type Share } from "./share.ts";
import { shellWord } from "./shell-word.ts";

/**
 * Returns the warnings for a folder that is empty, or has a secret's name. Throws `SharingError` if the name is only a secret's,
 * unless one of `kept` is stored under it: such a share must stay visible and removable.
 */
export async function folderNotes(api: Api, folder: Folder, kept: readonly Share[] = []): Promise<readonly string[]> {
  const { path } = folder;
  const name = path.slice(0, -1);
  const { isEmpty, isSecret } = await contentsOf(api, folder);
  if (!isSecret) {
    if (isEmpty === undefined)
      return [`This token cannot list ${path}, so check that it is a folder and not a secret.`];
    return isEmpty ? [`The folder ${path} has no secrets yet.`] : [];
  }
  if (isEmpty === false || kept.some((each) => each.folder === path))
    return [`The secret ${name} is not in the folder ${path}, so its shares and approvers do not apply to it.`];
  const own = folder.hasVersions ? `: strongroom kv move ${shellWord(name)} ${shellWord(path)}` : ".";
  throw new SharingError(
    `The path ${name} is a secret, and only a folder can be shared or protected. Give its folder, ${parentOf(folder).path}, instead. ` +
      `To single it out, first move it into a folder of its own${own}`,
  );
}

/** `isEmpty` is undefined if the token cannot list the folder. `isSecret` is true if the token finds a secret of that name. */
export async function contentsOf(
  api: Api,
  folder: Folder,
): Promise<{ readonly isEmpty: boolean | undefined; readonly isSecret: boolean }> {
  return { isEmpty: await emptiness(api, folder), isSecret: await hasSecretsName(api, folder) };
}

/** Returns a sentence for each folder at or above `folder` that has no secrets, but shares or approvers. A denied list gives none. */
export async function sharesOfEmptyFolders(api: Api, folder: Folder): Promise<readonly string[]> {
  const { shares = [] } = (await listShares(api, folder.path).catch(orUnknown)) ?? {};
  const around = shares.filter((each) => folder.path.startsWith(each.folder));
  const notes: string[] = [];
  for (const [path, all] of Map.groupBy(around, (each) => each.folder)) {
    if ((await emptiness(api, { ...folder, path })) !== true) continue;
    const holders = all.map(({ to, role }) => `${named(to)} as ${role}`).join(", ");
    const commands = [
      ...(all.some(givesAccess) ? [`strongroom kv unshare ${shellWord(path)} NAME`] : []),
      ...(all.every(givesAccess) ? [] : [`strongroom kv unprotect ${shellWord(path)}`]),
    ];
    notes.push(
      `${path} is empty, but keeps its shares for later secrets: ${holders}. To end them: ${commands.join(" and ")}`,
    );
  }
  return notes;
}

/** Undefined if the token cannot list the folder. */
async function emptiness(api: Api, folder: Folder): Promise<boolean | undefined> {
  const names = await list(api, listPath(folder), { limit: "1" }).catch(() => undefined);
  return names && names.size === 0;
}

/** A read would count this client as a reader of the secret, so it lists the folder above. */
async function hasSecretsName(api: Api, folder: Folder): Promise<boolean> {
  if (folder.path === folder.mount) return false;
  const parent = parentOf(folder);
  const names = await list(api, listPath(parent)).catch(() => undefined);
  return names?.has(folder.path.slice(parent.path.length, -1)) === true;
}

function parentOf(folder: Folder): Folder {
  return { ...folder, path: folder.path.slice(0, folder.path.lastIndexOf("/", folder.path.length - 2) + 1) };
}

/** For `catch`: the cluster keeps no shares, or the token may not list them. */
function orUnknown(error: unknown): undefined {
  return error instanceof SharingError ? undefined : orDenied(error);
}
