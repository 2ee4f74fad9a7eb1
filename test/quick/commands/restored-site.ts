/** A node that starts with the rows of a backup and a hold. */
import { mkdtempSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { AuditHeadWriter } from "@strongroom/core";
import { toUuid } from "@strongroom/runtime";
import { encodeHold, encodeTimeline, HOLD_KEY, runTransaction, TIMELINE_KEY } from "@strongroom/storage";
import type { Site } from "./site.ts";

const MINUTE_MS = 60_000;
export const HOLD = "operator raft hold";

export type Change = (line: string) => string;
export const asWritten: Change = (line) => line;

interface Restored {
  readonly site: Site;
  readonly records: (change?: Change) => string;
  readonly reconcile: (change?: Change, flags?: string, token?: string) => Promise<string>;
  /** The kinds and paths of the open tasks. */
  readonly tasks: () => Promise<string[]>;
}

/** Makes a backup with the current audit heads at 00:10, runs `later` at 00:20, and restores the backup at 00:30. */
export async function restored(
  old: Site,
  later: () => Promise<unknown>,
  {
    afterHeads,
    reachedArchiveEnd,
    isClosed,
  }: { afterHeads?: () => Promise<unknown>; reachedArchiveEnd?: true; isClosed?: true } = {},
): Promise<Restored> {
  old.time.jumpWall(10 * MINUTE_MS);
  const heads = old.node.dependencies.audit.heads.map((head) => ({ stream: head.stream, head }));
  await new AuditHeadWriter({ id: 1, name: "node-1" }, old.node).commit(heads, new AbortController().signal);
  await afterHeads?.();
  const [snapshotMs, restore] = [old.time.wallMs(), await old.backUp()];
  old.time.jumpWall(10 * MINUTE_MS);
  await later();
  old.time.jumpWall(10 * MINUTE_MS);
  const site = await restore();
  const hold = encodeHold({ snapshotMs, restoredMs: site.time.wallMs(), reachedArchiveEnd });
  const wait = { mode: "write", deadlineMs: Number.POSITIVE_INFINITY } as const;
  await runTransaction(site.node.store, (tx) => tx.put(HOLD_KEY, 0, hold), wait);
  if (isClosed) {
    const id = toUuid(site.node.dependencies.barrier.clusterId);
    const row = {
      id,
      clusterId: id,
      role: "copy",
      sinceMs: 0,
      restored: { completeMs: snapshotMs, isClosed },
    } as const;
    await runTransaction(site.node.store, (tx) => tx.put(TIMELINE_KEY, 0, encodeTimeline(row)), wait);
  }
  site.time.jumpWall(MINUTE_MS);
  /** Writes the old node's records, with each line changed or dropped, and returns the folder. */
  const records = (change = asWritten) => {
    const folder = mkdtempSync(join(site.folder, "audit-"));
    for (const [name, bytes] of old.node.auditDisk.files) {
      const lines = bytes.toString().split(/(?<=\n)/);
      writeFileSync(join(folder, name), lines.map(change).join(""));
    }
    return folder;
  };
  const reconcile = async (change = asWritten, flags = "", token = site.node.rootToken) =>
    site.shown(await site.run({ line: `${HOLD} reconcile ${flags}${records(change)}`, token }));
  const tasks = async () =>
    (await site.read<{ tasks: Record<string, string>[] }>("sys/storage/raft/hold")).tasks.map(
      ({ kind, path }) => `${kind} ${path}`,
    );
  return { site, records, reconcile, tasks };
}

export const works = (request: Promise<unknown>): Promise<boolean> =>
  request.then(
    () => true,
    () => false,
  );
