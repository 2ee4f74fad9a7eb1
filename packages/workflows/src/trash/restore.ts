/** Restores and purges entries of the trash. */
import { type Api, type Reply, SharingError } from "../api.ts";
import type { TrashEntry } from "./entries.ts";

/** Without an ID it means the newest entry of the path. A `TrashEntry` is one. */
export interface EntryName {
  readonly path: string;
  readonly id?: string | undefined;
}

export interface Restored extends TrashEntry {
  readonly restored_path: string;
  /** The access that returns with the object. */
  readonly gains: readonly { readonly who: string; readonly what: string }[];
  /** Says what cannot return. */
  readonly warnings: readonly string[];
}

export interface RestoreOptions {
  /** Another path for a mount. */
  readonly to?: string | undefined;
  /** Changes nothing, and fails as the restore would. */
  readonly plans?: boolean | undefined;
  /** With it, a restore waits for a namespace whose leases are still being revoked. */
  readonly pause?: (ms: number) => Promise<unknown>;
}

/** One of the two is set. */
export interface RestoreResult<Entry> {
  readonly entry: Entry;
  readonly restored?: Restored;
  readonly error?: Error;
}

const PAUSE_MS = 250;
const PAUSES_MAX = 120;

/** Throws the server's refusal, such as one with the subcode `not_in_trash`. */
export async function restore(api: Api, { path, id }: EntryName, options: RestoreOptions = {}): Promise<Restored> {
  const { to, plans, pause } = options;
  const fields = { ...(id && { id }), ...(to && { to }) };
  const request = plans
    ? ({ operation: "read", query: fields } as const)
    : ({ operation: "update", body: fields } as const);
  for (let pauses = 0; ; pauses++) {
    try {
      const reply = await api.send({ ...request, path: `sys/trash/restore/${path}` });
      return { ...dataOf<Restored>(reply), warnings: reply?.warnings ?? [] };
    } catch (error) {
      if (pause === undefined || pauses === PAUSES_MAX || subcodeOf(error) !== "still_deleting") throw error;
      await pause(PAUSE_MS);
    }
  }
}

/** Restores entries in their order. One that the server refuses does not stop the others. */
export async function* restoreEach<Entry extends EntryName>(
  api: Api,
  entries: readonly Entry[],
  options: RestoreOptions = {},
): AsyncGenerator<RestoreResult<Entry>> {
  for (const entry of entries) {
    yield await restore(api, entry, options).then(
      (restored) => ({ entry, restored }),
      (error: unknown) => ({ entry, error: refusalOrThrow(error) }),
    );
  }
}

/** Makes a deletion final. `remaining` counts the other entries of the path. */
export async function purge(api: Api, { path, id }: EntryName): Promise<TrashEntry & { readonly remaining: number }> {
  return dataOf(await api.send({ operation: "update", path: `sys/trash/purge/${path}`, body: { ...(id && { id }) } }));
}

/** Returns the error if it is a response of the server. Without one, the next request would fail too. */
export function refusalOrThrow(error: unknown): Error {
  if (error instanceof Error && "status" in error && error.status !== 0) return error;
  throw error;
}

function dataOf<Data>(reply: Reply | undefined): Data {
  if (reply?.data === undefined) throw new SharingError("This server has no trash, so its deletions are final.");
  return reply.data as Data;
}

/** The console's errors have the subcode themselves, and those of the command in their `refusal`. */
function subcodeOf(error: unknown): string | undefined {
  const { subcode, refusal } = error as { subcode?: string; refusal?: { subcode?: string } };
  return subcode ?? refusal?.subcode;
}
