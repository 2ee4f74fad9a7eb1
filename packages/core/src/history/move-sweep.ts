/** The job that deletes the old moves of a namespace, once no member has an audit record from before them. */
import { EVERY_REQUEST } from "@strongroom/audit";
import type { IdentityRows } from "../identity/identity-rows.ts";
import type { CoreJobKind } from "../jobs/job-owner.ts";
import type { AuditMembers } from "../node/audit-members.ts";
import {
  deleteMove,
  MOVES_HEAD,
  MOVES_KEPT_MS,
  movesBelow,
  readHead,
  type StoredMove,
  writeHead,
} from "./move-rows.ts";

const SWEEP_MS = 7 * 86_400_000;
const MOVES_PER_COMMAND = 512;

export function moveSweepJob(rows: IdentityRows, auditMembers: AuditMembers): CoreJobKind {
  return {
    rows: MOVES_HEAD,
    plan(storage) {
      const head = readHead(storage);
      return head && { dueMs: head.sweepMs };
    },
    isLocal: true,
    async run({ store }) {
      const beforeMs = Math.min(store.nowMs() - MOVES_KEPT_MS, await firstRecordMs(auditMembers));
      for (let isDone = false; !isDone; ) {
        const old = await store.read((tx) => oldMoves(movesBelow(rows.view(tx)), beforeMs));
        isDone = old.length < MOVES_PER_COMMAND;
        await store.write((tx) => {
          const view = rows.view(tx);
          for (const move of old) deleteMove(view, move);
          const head = isDone ? readHead(view) : undefined;
          if (head === undefined) return;
          if (head.timeMs < beforeMs) view.delete(MOVES_HEAD);
          else writeHead(view, { ...head, sweepMs: Math.floor(store.nowMs()) + SWEEP_MS });
        });
      }
    },
  };
}

/** A member that cannot be searched may have records of any age. */
async function firstRecordMs(auditMembers: AuditMembers): Promise<number> {
  const pages = await Promise.all((await auditMembers()).map((member) => member.search(EVERY_REQUEST)));
  const times = pages.map(({ requests: [first], gaps }) => {
    if (first !== undefined) return Date.parse(first.time);
    return gaps.every(({ kind }) => kind === "expired") ? Infinity : -Infinity;
  });
  return Math.min(...times);
}

/** Leaves out the names, which may be many. */
async function oldMoves(moves: AsyncIterable<StoredMove>, beforeMs: number): Promise<readonly StoredMove[]> {
  const old: StoredMove[] = [];
  for await (const move of moves)
    if (move.timeMs < beforeMs && old.push({ ...move, names: [] }) === MOVES_PER_COMMAND) break;
  return old;
}
