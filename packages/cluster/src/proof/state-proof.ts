/**
 * Proves that a sealed node's state was made by unsealed nodes. While sealed, the node stored and applied what it
 * received without verifying it. Once the keys are available, its state is examined at one index while applying is
 * paused. The proof has three parts: the state's origin (the cluster's beginning, or a snapshot whose trailer an
 * unsealed node signed); the newest signed checkpoint above it, whose values the node must have computed itself; and
 * the signatures of all commands above that, which the log keeps for this purpose. The entry chain ties them together:
 * it shows that the entries read now are those that were applied.
 */
import type { Entry } from "@strongroom/raft";
import { equalBytes, present } from "@strongroom/runtime";
import {
  commandMacInput,
  decodeCommand,
  decodeEntryBody,
  decodeRow,
  isMalformed,
  SEAL_RECORD_KEY,
} from "@strongroom/storage";
import { snapshotMacInput } from "../snapshot/payload.ts";
import type { Authenticity } from "../state/authenticator.ts";
import { CHECKPOINT_KEY, checkpointMacInput, decodeCheckpoint, sameMilestone } from "../state/checkpoint.ts";
import { CHAIN_START, nextLink } from "../state/entry-chain.ts";
import { MILESTONES_KEY, REPLICA_STATE_KEY } from "../state/keys.ts";
import { readConfChange } from "../state/membership-change.ts";
import { decodeMilestones } from "../state/milestones.ts";
import { decodeOrigin, ORIGIN_KEY, type Origin } from "../state/origin.ts";
import { decodeLogSignatures, type LogSignature, REPLAYED_LOG_KEY } from "../state/replayed-log.ts";
import { decodeReplicaState, type ReplicaState } from "../state/replica-state.ts";
import type { RowReader } from "../state/types.ts";
import { type LogFiles, readCommitted } from "../wal/log-reader.ts";

/** Verifies signatures with the keys that the node is about to be unsealed with. */
export interface ProofAuthenticator {
  verify(
    keyId: number,
    message: Uint8Array,
    mac: Uint8Array,
    purpose: "command" | "checkpoint" | "snapshot",
  ): Authenticity;
}

export type StateVerdict =
  | { readonly outcome: "proven"; readonly index: number }
  /** Nothing is wrong as far as can be checked, but evidence is missing: an unsealed member must attest the state. */
  | { readonly outcome: "unproven"; readonly reason: string }
  /** The state contradicts a signature: no unsealed node made it. */
  | { readonly outcome: "wrong"; readonly reason: string };

export interface StateEvidence {
  /** The table; it must not change during the proof. */
  readonly rows: RowReader;
  readonly log: LogFiles;
  readonly authenticator: ProofAuthenticator;
}

/** The position from which entries are verified one by one. */
interface Footing {
  readonly index: number;
  readonly chain: Uint8Array;
}

/** Ends the examination; caught in this file. */
class Verdict extends Error {
  readonly verdict: StateVerdict;

  constructor(outcome: "unproven" | "wrong", reason: string) {
    super(reason);
    this.verdict = { outcome, reason };
  }
}

/** Checks the stored state against its origin and the log. Throws the disk's read errors. */
export function proveState(evidence: StateEvidence): StateVerdict {
  try {
    const state = decodeReplicaState(present(evidence.rows.getSync(REPLICA_STATE_KEY), "a state has its position"));
    const origin = provenOrigin(evidence);
    proveReplayedLog(evidence);
    const footing = checkpointAbove(origin, evidence) ?? origin;
    proveEntries(footing, state, evidence);
    return { outcome: "proven", index: state.appliedIndex };
  } catch (error) {
    if (error instanceof Verdict) return error.verdict;
    throw error;
  }
}

function provenOrigin({ rows, authenticator }: StateEvidence): Origin {
  const row = rows.getSync(ORIGIN_KEY);
  if (row === undefined) throw new Verdict("unproven", "the origin of its state is unknown");
  const origin = decodeOrigin(row);
  if (origin.trailer === undefined) return { ...origin, chain: CHAIN_START };
  const { keyId, mac } = origin.trailer;
  if (keyId === 0) throw new Verdict("unproven", "its state came from a sealed member, which cannot sign it");
  judge(
    authenticator.verify(keyId, snapshotMacInput(origin.trailer), mac, "snapshot"),
    "the snapshot that it began with",
  );
  return origin;
}

/** A restore may have replayed the archived log after the snapshot. The keyring has the key of every true segment. */
function proveReplayedLog({ rows, authenticator }: StateEvidence): void {
  const row = rows.getSync(REPLAYED_LOG_KEY);
  if (row === undefined) return;
  const isValid = ({ keyId, message, mac }: LogSignature) =>
    authenticator.verify(keyId, message, mac, "snapshot") === "ok";
  if (decodeLogSignatures(row).every(isValid)) return;
  throw new Verdict("wrong", "the signature of the archived log that its restore has replayed is invalid");
}

function checkpointAbove(origin: Origin, { rows, authenticator }: StateEvidence): Footing | undefined {
  const row = rows.getSync(CHECKPOINT_KEY);
  const checkpoint = row === undefined ? undefined : decodeCheckpoint(decodeRow(row).value);
  if (checkpoint === undefined || checkpoint.index <= origin.index) return undefined;
  const { keyId, mac, index } = checkpoint;
  judge(authenticator.verify(keyId, checkpointMacInput(checkpoint), mac, "checkpoint"), `the checkpoint at ${index}`);
  const milestones = rows.getSync(MILESTONES_KEY);
  const own = milestones === undefined ? undefined : decodeMilestones(milestones).find((one) => one.index === index);
  if (own === undefined) throw new Verdict("unproven", `it no longer has the digests of its state at index ${index}`);
  if (!sameMilestone(own, checkpoint)) {
    throw new Verdict("wrong", `its state at index ${index} differs from the one that an unsealed member signed`);
  }
  return own;
}

function proveEntries(footing: Footing, state: ReplicaState, { log, authenticator }: StateEvidence): void {
  let { index, chain } = footing;
  for (const entry of readCommitted(log, { from: index + 1, to: state.appliedIndex })) {
    if (entry.index !== index + 1) break;
    proveEntry(entry, authenticator);
    chain = nextLink(chain, entry);
    index = entry.index;
  }
  if (index < state.appliedIndex) {
    throw new Verdict("unproven", `its log lacks entries from ${index + 1} on, which no checkpoint covers`);
  }
  if (!equalBytes(chain, state.chain)) {
    throw new Verdict("wrong", `the entries in its log up to ${index} differ from those that it applied`);
  }
}

/** The state machine skipped malformed commands, so they need no signature. */
function proveEntry(entry: Entry, authenticator: ProofAuthenticator): void {
  const data = entry.type === "EntryNormal" ? entry.data : readConfChange(entry.data)?.context;
  const body = decodeEntryBody(data ?? new Uint8Array(0));
  if (body.kind === "empty" || body.kind === "malformed") return;
  for (const bytes of body.commands) {
    const command = decodeCommand(bytes);
    if (isMalformed(command)) continue;
    // The only command without a MAC that the state machine accepts is the first init; any other was rejected when it
    // was applied.
    if (command.keyId === 0) {
      const init = command.guards.some((guard) => guard.kind === "absent" && equalBytes(guard.key, SEAL_RECORD_KEY));
      if (init || command.mutations.length === 0) continue;
      throw new Verdict("wrong", `entry ${entry.index} of its log contains an unsigned command`);
    }
    const authenticity = authenticator.verify(command.keyId, commandMacInput(bytes), command.mac, "command");
    if (authenticity === "ok") continue;
    throw new Verdict("wrong", `entry ${entry.index} of its log contains a command that no unsealed member signed`);
  }
}

/** An unknown key may belong to a keyring in an entry that is not applied yet. */
function judge(authenticity: Authenticity, what: string): void {
  if (authenticity === "ok") return;
  if (authenticity === "bad") throw new Verdict("wrong", `the signature of ${what} is invalid`);
  throw new Verdict("unproven", `the key that signed ${what} is not known here yet`);
}
