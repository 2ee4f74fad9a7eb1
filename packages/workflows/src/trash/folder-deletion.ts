/**
 * Deletes a folder of a KV engine with the shares that open it, and finds what undoes that. Its approvers stay: they give no
 * access, and a secret may return by itself, which must not leave it unprotected.
 */
import { type Api, list, orDenied, remove } from "../api.ts";
import { prospectsOf } from "../plan-check.ts";
import { type Folder, listPath } from "../shares/folder.ts";
import { described, givesAccess, listShares, pathOf, removal, type StoredShare } from "../shares/share.ts";
import { shellWord } from "../shares/shell-word.ts";
import { listTrash, retentionSeconds, type TrashEntry } from "./entries.ts";
import { refusalOrThrow } from "./restore.ts";
import { inWaves } from "./waves.ts";

export interface FolderPlan {
  readonly folder: Folder;
  /** The path of the folder's namespace as the user has typed it, or empty. Texts put it before each path. */
  readonly below: string;
  /** The names as the `kv` commands take them, such as `secret/shop/db`. */
  readonly secrets: readonly string[];
  /** The viewers and editors of the folder and its subfolders. Undefined if the token may not list them. */
  readonly shares: readonly StoredShare[] | undefined;
  /** How long the trash will keep the secrets: 0 if the deletion is final, and undefined if the token cannot tell. */
  readonly retentionSeconds: number | undefined;
  /** Names the protections that stay, and what the plan could not see. */
  readonly notes: readonly string[];
}

export interface FolderDeletion {
  readonly deleted: readonly string[];
  /** The trash does not keep shares. */
  readonly ended: readonly StoredShare[];
  /** `what` is the name of a secret, or describes a share. */
  readonly failures: readonly { readonly what: string; readonly error: Error }[];
  /** The new entries of the trash that this token can restore, the newest first. `restoreEach` undoes the deletion with them. */
  readonly entries: readonly TrashEntry[];
}

const BATCH_DELETIONS = 100;

/** Changes nothing. Throws the server's refusal if the token may not list one of the folders. */
export async function planFolderDeletion(api: Api, folder: Folder, below = ""): Promise<FolderPlan> {
  const secrets = await secretsIn(api, folder);
  const within = (await listShares(api, folder.path).catch(orDenied))?.shares.filter((each) =>
    each.folder.startsWith(folder.path),
  );
  const protectedFolders = new Set(within?.filter((each) => !givesAccess(each)).map((each) => below + each.folder));
  const notes = [...protectedFolders].map(
    (path) =>
      `${path} stays protected, also for secrets that are restored. To end that: strongroom kv unprotect ${shellWord(path)}`,
  );
  if (within === undefined)
    notes.push(
      `This token cannot list the shares of ${below}${folder.path}. If it has any, they stay and open later secrets.`,
    );
  const retention = await retentionSeconds(api, listPath(folder));
  return { folder, below, secrets, shares: within?.filter(givesAccess), retentionSeconds: retention, notes };
}

/** Names each deletion that the server would refuse, with the reason. A server of release 0.7.0 tells only of missing rights. */
export async function obstaclesOfDeletion(api: Api, plan: FolderPlan): Promise<readonly string[]> {
  const { folder, below, secrets, shares = [] } = plan;
  // As in the run, the secrets of a refused batch go one by one.
  const singles: string[] = [];
  for (const names of batchesOf(secrets))
    if ((await sendBatch(api, folder, names, { plan: true }))?.refusal !== "") singles.push(...names);
  const deletions = [
    ...singles.map((name) => ({ what: below + name, path: listPath({ ...folder, path: name }) })),
    ...shares.map((share) => ({ what: `the share with ${describedIn(plan, share)}`, path: pathOf(share) })),
  ];
  const calls = deletions.map(({ path }) => ({ operation: "delete", path }) as const);
  const prospects = await prospectsOf(api, calls, { rehearses: true });
  return deletions.flatMap(({ what }, index) => {
    const prospect = prospects[index];
    return prospect?.kind === "refused" ? `${what}: ${prospect.reason}` : [];
  });
}

/** Works like `described`, with the typed namespace before the share's folder. */
export function describedIn({ below }: FolderPlan, share: StoredShare): string {
  return described({ ...share, folder: below + share.folder });
}

/** The shares end last, and only if all secrets are gone. So a deletion that has stopped halfway can be repeated. */
export async function deleteFolder(api: Api, plan: FolderPlan): Promise<FolderDeletion> {
  const { folder, below, secrets, shares = [] } = plan;
  const earlier = new Set((await folderEntries(api, folder).catch(orDenied))?.map(({ id }) => id));
  const failures: FolderDeletion["failures"][number][] = [];
  const succeeds = (what: string, work: Promise<unknown>): Promise<boolean> =>
    work.then(
      () => true,
      (error: unknown) => {
        failures.push({ what, error: refusalOrThrow(error) });
        return false;
      },
    );
  const deleted: string[] = [];
  for (const names of batchesOf(secrets)) {
    if ((await sendBatch(api, folder, names)) !== undefined) {
      deleted.push(...names);
      continue;
    }
    // Single requests delete what they may, and show each refusal.
    for (const name of names)
      if (await succeeds(below + name, remove(api, listPath({ ...folder, path: name })))) deleted.push(name);
  }
  const ended: StoredShare[] = [];
  for (const share of failures.length === 0 ? shares : [])
    if (await succeeds(`the share with ${describedIn(plan, share)}`, removal(api, share).run())) ended.push(share);
  const entries = (await folderEntries(api, folder).catch(orDenied))?.filter(({ id }) => !earlier.has(id)) ?? [];
  return { deleted, ended, failures, entries };
}

/** Returns the entries of a folder's secrets, the newest first. `since` is as in `TrashFilter`. */
export async function folderEntries(api: Api, folder: Folder, since?: string): Promise<readonly TrashEntry[]> {
  const entries = (await listTrash(api, { prefix: listPath(folder), since })) ?? [];
  // The others belong to an earlier mount at this path.
  return entries.filter((entry) => entry.restore_first === "");
}

function* batchesOf(secrets: readonly string[]): Generator<readonly string[]> {
  for (let at = 0; at < secrets.length; at += BATCH_DELETIONS) yield secrets.slice(at, at + BATCH_DELETIONS);
}

/** Returns undefined if the server has refused the batch, or has no such endpoint. */
async function sendBatch(
  api: Api,
  folder: Folder,
  names: readonly string[],
  options?: { readonly plan: true },
): Promise<{ readonly refusal?: string } | undefined> {
  const body = { paths: names.map((path) => listPath({ ...folder, path })), ...options };
  try {
    return (await api.send({ operation: "update", path: "sys/batch-delete", body, isPaced: true }))?.data ?? undefined;
  } catch (error) {
    refusalOrThrow(error);
    return undefined;
  }
}

/** Lists the folders of each level several at a time. The secrets of a subfolder take its place in the order. */
async function secretsIn(api: Api, folder: Folder): Promise<readonly string[]> {
  const isFolder = (path: string): boolean => path.endsWith("/");
  const contentsOf = async (path: string): Promise<readonly [string, readonly string[]]> => [
    path,
    [...(await list(api, listPath({ ...folder, path }))).keys()].map((key) => path + key),
  ];
  let paths = [folder.path];
  while (paths.some(isFolder)) {
    const contents = new Map<string, readonly string[]>();
    const listings = inWaves(paths.filter(isFolder), contentsOf, () => true);
    for await (const [path, inside] of listings) contents.set(path, inside);
    paths = paths.flatMap((path) => contents.get(path) ?? path);
  }
  return paths;
}
