/**
 * The log lines of a node. Their wording and levels are those of etcd's raft, because its transcripts compare them
 * (see NOTICE). No decision depends on this file.
 */

import type { Configuration } from "./confchange/configuration.ts";
import type { RaftLogger } from "./config.ts";
import { describeConfig, describeProgress, type ShownProgress } from "./describe-config.ts";
import type { EntryId, Index, NodeId, Snapshot, SnapshotMetadata, Term } from "./entry.ts";
import type { Message, MsgApp, MsgAppResp, MsgPreVote, MsgVote } from "./message.ts";
import type { StateType } from "./ready.ts";
import type { BasicStatus } from "./status.ts";

/** The parts of a node that its log lines show. */
interface Traced extends Pick<BasicStatus, "id" | "term" | "vote" | "lead" | "state"> {
  readonly logger: RaftLogger;
  readonly applying: { readonly applied: Index; readonly handedOut: Index };
  readonly log: {
    readonly committed: Index;
    readonly tail: { readonly base: Index; readonly sentIndex: Index; readonly lastIndex: Index };
    firstIndex(): Index;
    lastId(): EntryId;
    term(index: Index): Term | undefined;
  };
}

type VoteRequest = MsgVote | MsgPreVote;

const ROLES: Readonly<Record<StateType, string>> = {
  StateFollower: "follower",
  StatePreCandidate: "pre-candidate",
  StateCandidate: "candidate",
  StateLeader: "leader",
};

// Terms and roles

export function started(node: Traced, voters: readonly NodeId[]): void {
  const { index, term } = node.log.lastId();
  const positions = `commit: ${node.log.committed}, applied: ${node.applying.applied}`;
  node.logger.info(
    `newRaft ${hex(node.id)} [peers: [${voters.map(hex).join(",")}], term: ${node.term}, ${positions}, lastindex: ${index}, lastterm: ${term}]`,
  );
}

export function roleEntered(node: Traced): void {
  info(node, `became ${ROLES[node.state]} at term ${node.term}`);
}

export function laterTermSeen(node: Traced, { type, from, term }: Message): void {
  info(node, `[term: ${node.term}] received a ${type} message with higher term from ${hex(from)} [term: ${term}]`);
}

export function earlierTermIgnored(node: Traced, { type, from, term }: Message): void {
  const what =
    type === "MsgStorageAppendResp"
      ? `entry appends from a ${type} message with lower term`
      : `a ${type} message with lower term from ${hex(from)}`;
  info(node, `[term: ${node.term}] ignored ${what} [term: ${term}]`);
}

export function quorumLost(node: Traced): void {
  warn(node, "stepped down to follower since quorum is not active");
}

export function leaderForgotten(node: Traced): void {
  info(node, `forgetting leader ${hex(node.lead)} at term ${node.term}`);
}

export function leaderKept(node: Traced): void {
  node.logger.error("ignoring MsgForgetLeader due to ReadOnlyLeaseBased");
}

// Elections

export function campaignRefused(node: Traced, reason: "leader" | "no-voter" | "pending-change"): void {
  if (reason === "leader") debug(node, "ignoring MsgHup because already leader");
  else if (reason === "no-voter") warn(node, "is unpromotable and can not campaign");
  else warn(node, `cannot campaign at term ${node.term} since there are still pending configuration changes to apply`);
}

export function campaignStarted(node: Traced): void {
  info(node, `is starting a new election at term ${node.term}`);
}

export function voteRequested(node: Traced, { type, to, logTerm, index }: VoteRequest): void {
  info(node, `[logterm: ${logTerm}, index: ${index}] sent ${type} request to ${hex(to)} at term ${node.term}`);
}

export function voteAnswered(node: Traced, request: VoteRequest, granted: boolean): void {
  info(node, ballot(node, granted ? `cast ${request.type} for` : `rejected ${request.type} from`, request));
}

export function voteIgnored(node: Traced, request: VoteRequest, ticks: number): void {
  const line = ballot(node, `ignored ${request.type} from`, request);
  info(node, `${line}: lease is not expired (remaining ticks: ${ticks})`);
}

export function voteCounted(node: Traced, { type, from }: Message, granted: boolean, votes: readonly boolean[]): void {
  const yes = votes.filter((vote) => vote).length;
  info(node, `received ${type}${granted ? "" : " rejection"} from ${hex(from)} at term ${node.term}`);
  info(node, `has received ${yes} ${type} votes and ${votes.length - yes} vote rejections`);
}

export function commitLearned(node: Traced): void {
  info(node, `learned commit index ${node.log.committed} from a refused vote`);
}

// Requests of clients

export function noLeader(node: Traced, dropped: "proposal" | "leader transfer msg" | "index reading msg"): void {
  info(node, `no leader at term ${node.term}; dropping ${dropped}`);
}

export function notForwarded(node: Traced): void {
  info(node, `not forwarding to leader ${hex(node.lead)} at term ${node.term}; dropping proposal`);
}

export function tooMuchUncommitted(node: Traced): void {
  warn(node, "appending new entries to log would exceed uncommitted entry size limit; dropping proposal");
}

// The log

export function conflictFound(logger: RaftLogger, { index, term }: EntryId, ours: Term | undefined): void {
  logger.info(`found conflict at index ${index} [existing term: ${ours ?? 0}, conflicting term: ${term}]`);
}

export function tailReplaced(logger: RaftLogger, previous: Index, base: Index): void {
  const what = previous <= base ? "replace the unstable entries from" : "truncate the unstable entries before";
  logger.info(`${what} index ${previous + 1}`);
}

export function writeOutdated(logger: RaftLogger, { index, term }: EntryId, ours?: Term, snapshot?: Snapshot): void {
  if (ours !== undefined) {
    const mismatch = `(index,term)=(${index},${term}) mismatched with entry at (${index},${ours})`;
    logger.info(`entry at ${mismatch} in unstable log; ignoring`);
    return;
  }
  const where = snapshot?.metadata.index === index ? "matched unstable snapshot" : "missing from unstable log";
  logger.info(`entry at index ${index} ${where}; ignoring`);
}

// Replication

export function appendRejected(node: Traced, { from, logTerm, index }: MsgApp): void {
  const ours = `[logterm: ${node.log.term(index) ?? 0}, index: ${index}]`;
  debug(node, `${ours} rejected MsgApp [logterm: ${logTerm}, index: ${index}] from ${hex(from)}`);
}

export function rejectionReceived(node: Traced, { from, index, rejectHint, logTerm }: MsgAppResp): void {
  const hint = `hint: (index ${rejectHint}, term ${logTerm})`;
  debug(node, `received MsgAppResp(rejected, ${hint}) from ${hex(from)} for index ${index}`);
}

export function rewound(node: Traced, member: NodeId, progress: ShownProgress): void {
  debug(node, `decreased progress of ${hex(member)} to [${describeProgress(progress)}]`);
}

export function unreachable(node: Traced, member: NodeId, progress: ShownProgress): void {
  debug(node, `failed to send message to ${hex(member)} because it is unreachable [${describeProgress(progress)}]`);
}

export function unknownMember(node: Traced, member: NodeId): void {
  debug(node, `no progress available for ${hex(member)}`);
}

// Snapshots

export function snapshotWithheld(node: Traced, member: NodeId, reason: "inactive" | "unavailable"): void {
  const to = `snapshot to ${hex(member)}`;
  if (reason === "inactive") node.logger.debug(`ignore sending ${to} since it is not recently active`);
  else debug(node, `failed to send ${to} because snapshot is temporarily unavailable`);
}

export function snapshotSent(node: Traced, to: NodeId, id: EntryId, before: ShownProgress, after: ShownProgress): void {
  const log = `[firstindex: ${node.log.firstIndex()}, commit: ${node.log.committed}]`;
  debug(node, `${log} sent snapshot${position(id)} to ${hex(to)} [${describeProgress(before)}]`);
  debug(node, `paused sending replication messages to ${hex(to)} [${describeProgress(after)}]`);
}

export function snapshotOver(
  node: Traced,
  member: NodeId,
  outcome: "snapshot succeeded" | "snapshot failed" | "recovered from needing snapshot",
  progress: ShownProgress,
): void {
  debug(node, `${outcome}, resumed sending replication messages to ${hex(member)} [${describeProgress(progress)}]`);
}

export function snapshotForStranger(node: Traced): void {
  warn(node, "attempted to restore snapshot but it is not in the ConfState; should never happen");
}

export function snapshotRestoring({ logger, log, applying }: Traced, metadata: SnapshotMetadata): void {
  const { base, sentIndex, lastIndex } = log.tail;
  const positions = `committed=${log.committed}, applied=${applying.applied}, applying=${applying.handedOut}`;
  const tail = `unstable.offset=${base + 1}, unstable.offsetInProgress=${sentIndex + 1}, len(unstable.Entries)=${lastIndex - base}`;
  logger.info(`log [${positions}, ${tail}] starts to restore snapshot ${position(metadata)}`);
}

export function snapshotTaken(node: Traced, how: "restored" | "fast-forwarded commit to", id: EntryId): void {
  const { index, term } = node.log.lastId();
  info(node, `[commit: ${node.log.committed}, lastindex: ${index}, lastterm: ${term}] ${how} snapshot ${position(id)}`);
}

export function snapshotAnswered(node: Traced, restored: boolean, id: EntryId): void {
  info(node, `[commit: ${node.log.committed}] ${restored ? "restored" : "ignored"} snapshot ${position(id)}`);
}

// Membership

export function configured(node: Traced, config: Configuration): void {
  info(node, `switched to configuration ${describeConfig(config)}`);
}

export function changeRefused(node: Traced, change: string, config: Configuration, reason: string): void {
  info(node, `ignoring conf change ${change} at config ${describeConfig(config)}: ${reason}`);
}

export function leavingJoint({ logger }: Traced, config: Configuration, refusal: string | undefined): void {
  const line = `initiating automatic transition out of joint configuration ${describeConfig(config)}`;
  if (refusal === undefined) logger.info(line);
  else logger.debug(`not ${line}: ${refusal}`);
}

// Transfer of leadership

export function transferStarted(node: Traced, to: NodeId): void {
  info(node, `[term ${node.term}] starts to transfer leadership to ${hex(to)}`);
}

export function transferAborted(node: Traced, to: NodeId): void {
  info(node, `[term ${node.term}] abort previous transferring leadership to ${hex(to)}`);
}

export function transferIgnored(node: Traced, to: NodeId, reason: "learner" | "running" | "self"): void {
  if (reason === "learner") debug(node, "is learner. Ignored transferring leadership");
  else if (reason === "self") debug(node, "is already leader. Ignored transferring leadership to self");
  else info(node, `${transferring(node, to)}, ignores request to same node ${hex(to)}`);
}

export function proposalDuringTransfer(node: Traced, to: NodeId): void {
  debug(node, `${transferring(node, to)}; dropping proposal`);
}

export function handedOver(node: Traced, to: NodeId, atOnce: boolean): void {
  if (atOnce) info(node, `sends MsgTimeoutNow to ${hex(to)} immediately as ${hex(to)} already has up-to-date log`);
  else info(node, `sent MsgTimeoutNow to ${hex(to)} after received MsgAppResp`);
}

export function askedToLead(node: Traced, from: NodeId): void {
  const request = `MsgTimeoutNow from ${hex(from)}`;
  if (node.state !== "StateFollower") debug(node, `[term ${node.term} state ${node.state}] ignored ${request}`);
  else info(node, `[term ${node.term}] received ${request} and starts an election to get leadership.`);
}

function transferring(node: Traced, to: NodeId): string {
  return `[term ${node.term}] transfer leadership to ${hex(to)} is in progress`;
}

function ballot(node: Traced, verdict: string, { from, logTerm, index }: VoteRequest): string {
  const last = node.log.lastId();
  const ours = `[logterm: ${last.term}, index: ${last.index}, vote: ${hex(node.vote)}]`;
  return `${ours} ${verdict} ${hex(from)} [logterm: ${logTerm}, index: ${index}] at term ${node.term}`;
}

function position({ index, term }: EntryId): string {
  return `[index: ${index}, term: ${term}]`;
}

function debug({ logger, id }: Traced, line: string): void {
  logger.debug(`${hex(id)} ${line}`);
}

function info({ logger, id }: Traced, line: string): void {
  logger.info(`${hex(id)} ${line}`);
}

function warn({ logger, id }: Traced, line: string): void {
  logger.warn(`${hex(id)} ${line}`);
}

function hex(id: NodeId): string {
  return id.toString(16);
}
