/**
 * The protocol between a request worker and its node's replica. Each side posts one array of messages a turn. The order
 * from replica to worker matters: a worker gets the keys that a group changed before the group's verdicts, and a new
 * generation before anything that was applied on top of it.
 */
import type { ConfChangeV2 } from "@strongroom/raft";
import type { ClusterTimings, Verdict } from "@strongroom/storage";
import type { LogPosition } from "../state/log-position.ts";
import type { Milestone } from "../state/types.ts";
import type { DropReason } from "../transport/message.ts";
import type { ClusterStatus, LeaderContact, StateDigest } from "./cluster-status.ts";

/** Byte strings in one buffer, each with a u32 length before it. */
type Packed = Uint8Array;

export type WorkerToReplica =
  /** `sizes[i]` bytes of `packed` are the command of `sequences[i]`, which times out after `timeoutsMs[i]`. */
  | {
      readonly type: "propose";
      readonly sequences: readonly number[];
      readonly timeoutsMs: readonly number[];
      readonly sizes: readonly number[];
      readonly packed: Uint8Array;
    }
  | {
      readonly type: "propose-membership";
      readonly sequence: number;
      readonly timeoutMs: number;
      readonly change: ConfChangeV2;
    }
  /** Requests a read index, once a turn. It is a fallback if all its reads also wait for an entry that should come sooner. */
  | { readonly type: "read"; readonly id: number; readonly isFallback: boolean }
  /** Tells whether clients of the worker wait for the writes of other nodes. */
  | { readonly type: "watching"; readonly isWatching: boolean }
  /** The worker has closed every table older than this generation. */
  | { readonly type: "generation-opened"; readonly generation: string }
  /** A stored row could not be read or has wrong contents. */
  | { readonly type: "damage-met"; readonly proof?: string }
  | { readonly type: "control"; readonly id: number; readonly request: ControlRequest }
  | {
      readonly type: "call";
      readonly id: number;
      readonly to: CallTarget;
      readonly method: string;
      readonly payload: Uint8Array;
      readonly timeoutMs: number;
      readonly isFrequent?: boolean | undefined;
    }
  | { readonly type: "serve"; readonly method: string }
  | { readonly type: "served"; readonly id: number; readonly outcome: CallOutcome };

export type ReplicaToWorker =
  /**
   * The first message. The worker's proposer is (nodeId, incarnation); `alive` are the incarnations of its node that it
   * lists when it registers.
   */
  | {
      readonly type: "attached";
      readonly nodeId: number;
      readonly incarnation: number;
      readonly alive: readonly number[];
      readonly generation: string;
      readonly index: number;
      /** The memory of the node's `SharedReadLease`. */
      readonly readLease: SharedArrayBuffer;
      readonly timings: ClusterTimings;
    }
  /** The groups up to `index` are in the table; `keys` are the keys that they changed. */
  | { readonly type: "applied"; readonly index: number; readonly keys: Packed }
  /** The log time, 0 while unknown, and its lead over most voters' clocks. Sent once a second and after a jump. */
  | { readonly type: "time"; readonly logTimeMs: number; readonly aheadMs: number }
  /** The state was replaced: the worker empties every cache, opens the table of this name, then continues. */
  | { readonly type: "generation"; readonly generation: string; readonly index: number }
  /** The common verdict, as plain numbers, which are cheap to copy between threads: applied at (index, position). */
  | {
      readonly type: "committed";
      readonly sequences: readonly number[];
      readonly indices: readonly number[];
      readonly positions: readonly number[];
    }
  /** All other verdicts. */
  | { readonly type: "verdicts"; readonly sequences: readonly number[]; readonly verdicts: readonly Verdict[] }
  /** Final: the command was not committed and never will be. */
  | { readonly type: "not-committed"; readonly sequences: readonly number[]; readonly reason: NotCommittedReason }
  /** Timed out with an unknown outcome. The command is not sent again; its verdict may still follow. */
  | { readonly type: "unknown"; readonly sequences: readonly number[] }
  /**
   * Abandoned: the leader rejected the command permanently, but an earlier leader may have accepted it. A command with
   * a higher floor settles it.
   */
  | { readonly type: "abandoned"; readonly sequences: readonly number[] }
  | { readonly type: "read-index"; readonly id: number; readonly index: number }
  | { readonly type: "leader"; readonly leaderId: number; readonly term: number; readonly contact: LeaderContact }
  | { readonly type: "control-reply"; readonly id: number; readonly reply: ControlReply }
  | { readonly type: "call-reply"; readonly id: number; readonly outcome: CallOutcome }
  | {
      readonly type: "serve-call";
      readonly id: number;
      readonly method: string;
      readonly payload: Uint8Array;
      readonly callerNodeId: number | undefined;
      readonly remoteAddress: string;
    };

/** `data-damaged`: this node leads, and its rows may be wrong. Nothing is written until that is settled. */
export type NotCommittedReason = DropReason | "no-leader" | "data-damaged";

export type CallTarget = number | { readonly address: string; readonly caFingerprint: string };

export type CallOutcome =
  | { readonly ok: true; readonly payload: Uint8Array }
  | { readonly ok: false; readonly code: string; readonly message: string };

export type ControlRequest =
  | { readonly type: "status" }
  | { readonly type: "transfer-leadership"; readonly to: number }
  | { readonly type: "digest" }
  /**
   * `proving`: a sealed node applies up to the index `upTo`, or only as far as it already has, and then pauses, so that
   * its state can be examined; the answer has the index. `unproven` ends that. `open`: the state at `provenIndex` is
   * proven (`origin`: the row that says so, if another member attested it), and the MAC keys of the keyring applied at
   * `keyringIndex` are published. `sealed`: ends verification; the answer confirms that it has ended.
   */
  | { readonly type: "authenticator"; readonly state: "proving"; readonly upTo: number }
  | { readonly type: "authenticator"; readonly state: "unproven" }
  | {
      readonly type: "authenticator";
      readonly state: "open";
      readonly keyringIndex: number;
      readonly provenIndex: number;
      readonly origin?: Uint8Array;
    }
  | { readonly type: "authenticator"; readonly state: "sealed" }
  /** Requests the newest milestone that most voters agree on. */
  | { readonly type: "milestone" }
  /** Requests applied entries for the archive. */
  | { readonly type: "committed"; readonly afterIndex: number; readonly maxBytes: number }
  /** The archive may still request the entries after this index. */
  | { readonly type: "keep-committed"; readonly afterIndex: number }
  /** The state is wrong: the node stops permanently. */
  | { readonly type: "quarantine"; readonly reason: string };

export type ControlReply =
  | {
      readonly ok: true;
      readonly status?: ClusterStatus;
      /** The index at which applying is paused. */
      readonly index?: number;
      readonly milestone?: Milestone;
      readonly digest?: StateDigest;
      /** `packed` is from `packEntries`. The replica has the entries above `keptAfter`. */
      readonly committed?: { readonly keptAfter: number; readonly applied: LogPosition; readonly packed: Uint8Array };
    }
  | { readonly ok: false; readonly code: string; readonly message: string };
