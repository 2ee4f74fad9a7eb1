/** Reads the log of a folder or a secret, for the command and the console. */
import { type Api, read, SharingError } from "./api.ts";

interface LoggedSecret {
  /** The present name, with its mount. */
  readonly name: string;
  readonly operation: string;
  readonly version: number | null;
  /** Null if they are unknown, or hidden from the client. */
  readonly keys: readonly string[] | null;
  readonly more_keys: boolean;
}

export interface LoggedChange {
  readonly id: string;
  readonly time: string;
  /** Empty if it is unknown. */
  readonly actor: string;
  readonly entity_id: string;
  /** The present name of the author's entity, or of its login. Empty if it has none in this namespace. */
  readonly entity_name: string;
  readonly approved_by: readonly { readonly entity_id: string; readonly entity_name: string }[];
  readonly reason: string;
  readonly emergency: boolean;
  readonly secrets: readonly LoggedSecret[];
  /** True if the change has secrets that are not listed. */
  readonly more_secrets: boolean;
  readonly revertible: boolean;
}

const PAGE_MAX = 500;

/** Returns the newest `limit` changes. Throws `SharingError` if the server has no log. */
export async function readLog(
  api: Api,
  { path, limit, sinceMs = 0 }: { readonly path: string; readonly limit: number; readonly sinceMs?: number },
): Promise<{ readonly changes: readonly LoggedChange[]; readonly hasMore: boolean }> {
  const changes: LoggedChange[] = [];
  for (let after = ""; ; ) {
    const query = { path, after, limit: String(Math.min(limit - changes.length, PAGE_MAX)) };
    const page = await read<{ changes: readonly LoggedChange[]; next: string }>(api, "sys/changes", query);
    if (page === undefined) throw new SharingError("This server has no log of changes. Upgrade it first.");
    const wanted = page.changes.filter(({ time }) => Date.parse(time) >= sinceMs);
    changes.push(...wanted);
    after = wanted.length < page.changes.length ? "" : page.next;
    if (after === "" || changes.length >= limit)
      return { changes: changes.slice(0, limit), hasMore: after !== "" || changes.length > limit };
  }
}

/** Adds the person or the role to a display name that does not say it. */
export function authorText({ actor, entity_name: name }: LoggedChange): string {
  return name === "" || actor === name || actor.endsWith(`-${name}`) ? actor : `${actor} (${name})`;
}

export function keysText({ keys, more_keys: hasMore }: LoggedSecret): string {
  return [...(keys ?? []), ...(hasMore ? ["…"] : [])].join(", ");
}

export function approvalText({ approved_by: approvers, emergency }: LoggedChange): string {
  return emergency ? "none (emergency)" : approvers.map(({ entity_name: name }) => name).join(", ");
}
