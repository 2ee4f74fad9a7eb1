/** The rows of links to cloud vaults; see docs/formats/kv.md. */
import { createHash } from "node:crypto";
import {
  type Delegation,
  type LogicalStorage,
  NamedRows,
  type RequestContext,
  type RowReader,
  SingleRow,
} from "@strongroom/logical";
import type { VaultAccess } from "./vaults/vault-access.ts";

export interface Link {
  /** Random. It names the folders of the link's other rows. */
  readonly id: string;
  /** Grows with each change of the settings. */
  readonly revision: number;
  readonly direction: "mirror" | "push";
  /** Empty, or with a slash at the end. */
  readonly folder: string;
  readonly prefix: string;
  readonly values: "auto" | "json" | "text";
  readonly overwrites: boolean;
  readonly deletes: boolean;
  readonly intervalSeconds: number;
  readonly delegation: Delegation;
  readonly access: VaultAccess;
}

export type Outcome = "written" | "deleted" | "unchanged" | "denied" | "failed";

interface Problem {
  readonly name: string;
  readonly reason: string;
}

export interface Report {
  readonly counts: Readonly<Record<Outcome, number>>;
  /** The first of the failed secrets. */
  readonly problems: readonly Problem[];
  /** The number of failed secrets whose targets have changed since the moment of a restore. */
  readonly conflicts?: number;
}

/** A full sync that has begun. */
export interface Progress extends Report {
  /** The value of `requested` at its start. */
  readonly request: number;
  /** A client has asked for it, so it compares every value. */
  readonly isThorough: boolean;
  /** The last key that is done. */
  readonly after?: string | undefined;
}

export interface LinkState {
  readonly dueMs: number;
  /** The queue has received a secret since the job last began. */
  readonly isWoken: boolean;
  readonly nextFullMs: number;
  /** The number of the last request for a sync, and that of the last one which has ended or failed. */
  readonly requested: number;
  readonly answered: number;
  readonly progress?: Progress | undefined;
  readonly report?: Report;
  readonly syncedMs?: number;
  readonly succeededMs?: number;
  /** The reason why the last run stopped. */
  readonly error?: string | undefined;
  /** The link's creation, or the last request to replace changed values. A restore before this time does not concern the link. */
  readonly trustedMs?: number;
}

/** One secret as the link has last seen it at both ends. */
export interface LinkedSecret {
  readonly key: string;
  readonly remoteName: string;
  /** Identifies the vault. A link deletes nothing on the word of another one. */
  readonly vault: string;
  /** The local version and its time. Absent before the first sync and after a deletion. */
  readonly local?: string | undefined;
  /** The stamp of the vault's listing. */
  readonly stamp?: string | undefined;
  /** The version at the target, if the link has written it. Only that one may be deleted. */
  readonly written?: string | undefined;
  /** The version at the target that had the value when a push last compared or wrote it. */
  readonly sent?: string | undefined;
  /** The release of a restore's hold, after which a push has found the target as it had left it, or with the value. */
  readonly releasedMs?: number | undefined;
}

/** A secret that a push has to look at. */
export interface Queued {
  readonly key: string;
  /** Tells a sync whether the secret was written again meanwhile. */
  readonly changes: number;
}

export type LinkedFolder = Pick<Link, "id" | "direction" | "folder"> & { readonly name: string };

export const LINKS: NamedRows<Link> = new NamedRows({
  folder: "links/",
  noun: "link",
  format: 2,
  older: { 1: (stored) => stored as Link },
});
export const STATES: NamedRows<LinkState> = new NamedRows({ folder: "link-states/", noun: "link", format: 1 });
export const SECRETS: NamedRows<LinkedSecret> = new NamedRows({ folder: "link-secrets/", noun: "secret", format: 1 });
export const QUEUE: NamedRows<Queued> = new NamedRows({
  folder: "link-queue/",
  noun: "secret",
  format: 1,
});
/** The ids of deleted links whose rows are still to be removed. */
export const LEFTOVERS: NamedRows<object> = new NamedRows({ folder: "link-leftovers/", noun: "link", format: 1 });
/** All links of the mount, and whether it has ever had a source or a follower. Every write of a secret reads this row. */
export const FOLDERS: SingleRow<{ readonly links: readonly LinkedFolder[]; readonly hasReferences?: true }> =
  new SingleRow({
    path: "link-folders",
    format: 1,
    cached: true,
  });

/** Queues a changed secret for each push of its folder, in the transaction of the change. */
export function queueForPushes(storage: LogicalStorage, key: string, links: readonly LinkedFolder[]): void {
  for (const { id, name, direction, folder } of links) {
    if (direction !== "push" || !key.startsWith(folder)) continue;
    const row = `${id}/${digestOf(key)}`;
    QUEUE.write(storage, row, { key, changes: (QUEUE.read(storage, row)?.changes ?? 0) + 1 });
    const state = STATES.require(storage, name);
    if (!state.isWoken) STATES.write(storage, name, { ...state, isWoken: true, dueMs: 0 });
  }
}

/** A new time also ends the pause after a failure. */
export function requestSync(
  { storage, nowMs }: Pick<RequestContext, "storage" | "nowMs">,
  name: string,
  state: LinkState,
): void {
  const now = Math.floor(nowMs);
  STATES.write(storage, name, { ...state, requested: state.requested + 1, dueMs: state.dueMs === now ? now - 1 : now });
}

/** Returns a link that keeps another from having its folder, because one of the two is a mirror. */
export function overlappingLink(
  links: readonly LinkedFolder[],
  { direction, folder }: Pick<Link, "direction" | "folder">,
): LinkedFolder | undefined {
  return links.find(
    (other) =>
      (other.folder.startsWith(folder) || folder.startsWith(other.folder)) &&
      [direction, other.direction].includes("mirror"),
  );
}

/** Says why a link is failing; undefined if it is not. */
export function failureOf({ error, report }: LinkState): string | undefined {
  if (error !== undefined || report === undefined) return error;
  const { failed, denied, written, deleted, unchanged } = report.counts;
  if (failed > 0) return `${failed} ${failed === 1 ? "secret has" : "secrets have"} failed`;
  return denied > 0 && written + deleted + unchanged === 0 ? "the link's policies deny every secret" : undefined;
}

/** True if the link's knowledge of its target may be from before the restore whose hold was released at that time. */
export function predates({ trustedMs = 0 }: LinkState, releasedMs: number): boolean {
  return trustedMs < releasedMs;
}

/** A short name for a text of any length. */
export function digestOf(text: string): string {
  return createHash("sha256").update(text).digest("hex").slice(0, 32);
}

/** Returns the link that fills the folder of a secret. */
export function mirrorOf(storage: RowReader, name: string): { readonly name: string } | undefined {
  return FOLDERS.read(storage)?.links.find(
    ({ direction, folder }) => direction === "mirror" && name.startsWith(folder),
  );
}
