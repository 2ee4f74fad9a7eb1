/** Restores and purges entries of the trash. */
import { type Api, hasStatus, type Reply, SharingError } from "../api.ts";
import type { PlannedCall } from "../plan-check.ts";
import type { TrashEntry } from "./entries.ts";
import { inWaves } from "./waves.ts";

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

export interface Purged extends TrashEntry {
  /** The number of other entries of the path. */
  readonly remaining: number;
}

interface WaveOptions {
  /** Sends each write only after the one before, as requests for approval should be. */
  readonly oneByOne?: boolean | undefined;
}

export interface RestoreOptions {
  /** Another path for a mount. */
  readonly to?: string | undefined;
  /** Changes nothing, and fails as the restore would. */
  readonly plans?: boolean | undefined;
  /** With it, a restore waits for a namespace whose leases are still being revoked. */
  readonly pause?: (ms: number) => Promise<unknown>;
}

/** One of `restored` and `error` is set. */
export interface RestoreResult<Entry> {
  readonly entry: Entry;
  readonly restored?: Restored;
  readonly error?: Error;
}

const PAUSE_MS = 250;
const PAUSES_MAX = 120;

/** Throws the server's refusal, such as one with the subcode `not_in_trash`. */
export async function restore(api: Api, entry: EntryName, options: RestoreOptions = {}): Promise<Restored> {
  const { to, plans, pause } = options;
  const { path, body } = restoreCall(entry, to);
  const request = plans ? ({ operation: "read", query: body } as const) : ({ operation: "update", body } as const);
  for (let pauses = 0; ; pauses++) {
    try {
      const reply = await api.send({ ...request, path });
      return { ...dataOf<Restored>(reply), warnings: reply?.warnings ?? [] };
    } catch (error) {
      if (pause === undefined || pauses === PAUSES_MAX || subcodeOf(error) !== "still_deleting") throw error;
      await pause(PAUSE_MS);
    }
  }
}

/** Returns the request that restores an entry. `restore` plans all but its gates and protections, which `checkPlan` adds. */
export function restoreCall(
  { path, id }: EntryName,
  to?: string,
): PlannedCall & { readonly body: Record<string, string> } {
  return { operation: "update", path: `sys/trash/restore/${path}`, body: { ...(id && { id }), ...(to && { to }) } };
}

/** True if a refused restore may work after that of another entry. */
export function mayWorkLater(entry: Pick<TrashEntry, "kind">, error: Error): boolean {
  return !isIndependent(entry) && hasStatus(error, 400) && subcodeOf(error) !== "cannot_return";
}

/** Restores entries, and yields the results in their order. One that the server refuses does not stop the others. */
export function restoreEach<Entry extends EntryName & Pick<TrashEntry, "kind">>(
  apiOf: (entry: Entry) => Api,
  entries: readonly Entry[],
  { oneByOne, ...options }: RestoreOptions & WaveOptions = {},
): AsyncGenerator<RestoreResult<Entry>> {
  const attempt = (entry: Entry): Promise<RestoreResult<Entry>> =>
    restore(apiOf(entry), entry, options).then(
      (restored) => ({ entry, restored }),
      (error: unknown) => ({ entry, error: refusalOrThrow(error) }),
    );
  return inWaves(entries, attempt, (entry) => options.plans === true || (!oneByOne && isIndependent(entry)));
}

/** True for a secret. It needs only its mount, and a reference to it may return before it. */
function isIndependent({ kind }: Pick<TrashEntry, "kind">): boolean {
  return kind === "secret";
}

/** Makes a deletion final. */
export async function purge(api: Api, { path, id }: EntryName): Promise<Purged> {
  return dataOf(await api.send({ operation: "update", path: `sys/trash/purge/${path}`, body: { ...(id && { id }) } }));
}

/** Yields the purged entries in their order. Throws the first refusal, and sends no further request then. */
export function purgeEach(
  api: Api,
  entries: readonly EntryName[],
  { oneByOne }: WaveOptions = {},
): AsyncGenerator<Purged> {
  return inWaves(
    entries,
    (entry) => purge(api, entry),
    () => !oneByOne,
  );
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
