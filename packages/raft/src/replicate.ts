/** The sending side of replication: appends, snapshots and heartbeats, and the rule by which a leader commits. */

import type { Index, NodeId, Snapshot } from "./entry.ts";
import { fail, SnapshotTemporarilyUnavailableError } from "./errors.ts";
import type { Raft } from "./raft.ts";
import { resumePostponedReads } from "./reads.ts";
import * as trace from "./trace.ts";
import type { Progress } from "./tracker/progress.ts";

/**
 * Sends one append if the member's pace allows it, or a snapshot if the log begins too late for the member. An append
 * without entries is useful too: it carries the commit index, and its rejection reveals that earlier ones were lost.
 */
export function sendAppend(raft: Raft, to: NodeId, member: Progress): void {
  if (member.paused) return;
  const { id: from, term, log } = raft;
  const index = (member.next - 1) as Index;
  const logTerm = log.term(index);
  if (logTerm === undefined) {
    sendSnapshot(raft, to, member);
    return;
  }
  const entries = member.windowFull ? [] : log.read(member.next, log.lastIndex(), raft.config.maxSizePerMessage);
  const commit = log.committed;
  raft.send({ type: "MsgApp", from, to, term, logTerm, index, commit, entries });
  member.appendSent(entries, commit);
}

/** Sends the entries that the member has not been sent, as far as its pace allows. */
export function sendBacklog(raft: Raft, to: NodeId, member: Progress): void {
  // `next` stays the same after a probe, and if no snapshot could be sent.
  for (let sentFrom = 0; member.next > sentFrom && member.next <= raft.log.lastIndex() && !member.windowFull; ) {
    sentFrom = member.next;
    sendAppend(raft, to, member);
  }
}

/** Sends an append to each other member, with or without entries. */
export function broadcastAppend(raft: Raft): void {
  for (const [to, member] of raft.tracker.progress) if (to !== raft.id) sendAppend(raft, to, member);
}

/** Sends a heartbeat to each other member, with the newest pending read. `regular` is false for one that reads cause. */
export function broadcastHeartbeat(raft: Raft, regular: boolean): void {
  raft.readHeartbeatDue = false;
  const readPosition = raft.readOnly.heartbeatPosition;
  for (const [to, member] of raft.tracker.progress) {
    if (to === raft.id) continue;
    // A heartbeat has no consistency check, so it may commit only entries that the member is known to share.
    const commit = Math.min(member.match, raft.log.committed) as Index;
    raft.send({ type: "MsgHeartbeat", from: raft.id, to, term: raft.term, commit, readPosition });
    member.heartbeatSent(commit, regular);
  }
}

/**
 * Commits what a quorum and all required nodes have, and tells the members. Returns false if that is nothing new. Counting copies is safe only
 * for an entry of the leader's own term, which then commits the earlier ones (Raft thesis §3.6.2).
 */
export function advanceCommit(raft: Raft): boolean {
  let index = raft.tracker.committed();
  for (const id of raft.requiredForCommit) index = Math.min(index, raft.tracker.progress.get(id)?.match ?? 0) as Index;
  if (index <= raft.log.committed || raft.log.term(index) !== raft.term) return false;
  raft.log.commitTo(index);
  resumePostponedReads(raft);
  broadcastAppend(raft);
  return true;
}

function sendSnapshot(raft: Raft, to: NodeId, member: Progress): void {
  // A snapshot is expensive, so a member must show first that it is alive.
  const snapshot = member.recentActive ? newestSnapshot(raft) : undefined;
  if (snapshot === undefined) {
    trace.snapshotWithheld(raft, to, member.recentActive ? "unavailable" : "inactive");
    return;
  }
  if (snapshot.metadata.index === 0) fail("the storage has neither the entries nor a snapshot");
  const before = { ...member.status(), full: member.windowFull };
  raft.send({ type: "MsgSnap", from: raft.id, to, term: raft.term, snapshot });
  member.snapshotSent(snapshot.metadata.index);
  trace.snapshotSent(raft, to, snapshot.metadata, before, member.status());
}

function newestSnapshot(raft: Raft): Snapshot | undefined {
  try {
    return raft.log.snapshot();
  } catch (error) {
    if (error instanceof SnapshotTemporarilyUnavailableError) return undefined;
    throw error;
  }
}
