/** Lists the trash. The server shows a client only the entries that it could restore. */
import { type Api, orDenied, read } from "../api.ts";

export interface TrashEntry {
  readonly id: string;
  /** The path that was deleted, such as `sys/mounts/pki` or `secret/metadata/db`. */
  readonly path: string;
  /** Further paths of the object, such as the one with a group's ID. */
  readonly other_paths: readonly string[];
  /** A noun, such as `secret` or `auth method`. */
  readonly kind: string;
  readonly deleted_by: string;
  readonly entity_id: string;
  readonly deleted_time: string;
  readonly purge_time: string;
  readonly request_id: string;
  /** The path of the object's mount if that lies in the trash too, or empty. */
  readonly restore_first: string;
}

export interface TrashFilter {
  /** The start of the deleted paths. */
  readonly prefix?: string | undefined;
  /** A span before now such as `10m`, a date, or a time in RFC 3339. */
  readonly since?: string | undefined;
  /** Any name of the client that has deleted them. */
  readonly by?: string | undefined;
  /** `by` is a name in the namespace this many levels above. */
  readonly byLevelsUp?: number;
}

interface Page {
  readonly entries: readonly TrashEntry[];
  readonly next: string;
}

const PAGE_SIZE = "10000";

/** Returns all matching entries, the newest first, or undefined if the server has no trash. */
export async function listTrash(api: Api, filter: TrashFilter = {}): Promise<readonly TrashEntry[] | undefined> {
  const { prefix, since, by, byLevelsUp } = filter;
  const client = by && { by, ...(byLevelsUp && { by_levels_up: String(byLevelsUp) }) };
  const query = { ...(prefix && { prefix }), ...(since && { since }), ...client, limit: PAGE_SIZE };
  const pages: Page[] = [];
  do {
    const after = pages.at(-1)?.next;
    const page = await read<Page>(api, "sys/trash", { ...query, ...(after && { after }) });
    if (page === undefined) return undefined;
    pages.push(page);
  } while (pages.at(-1)?.next);
  return pages.flatMap(({ entries }) => entries);
}

/** Returns the entries of one path, the newest first. There are none if the server has no trash, or a policy hides it. */
export async function entriesAt(api: Api, path: string): Promise<readonly TrashEntry[]> {
  return (await read<Page>(api, `sys/trash/entries/${path}`).catch(orDenied))?.entries ?? [];
}

/** Returns how long the trash will keep a deletion at a path: 0 if that is final, and undefined if the token cannot tell. */
export async function retentionSeconds(api: Api, path: string): Promise<number | undefined> {
  const found = read<{ retention: number }>(api, `sys/trash/entries/${path}`);
  return await found.then((data) => data?.retention ?? 0, orDenied);
}
