/** Builds a replica's initial state from the disk, and the first state of a new cluster. */
import { type ConfState, type NodeId, toIndex, toTerm } from "@strongroom/raft";
import { StrongroomError } from "@strongroom/runtime";
import { KEY_KIND, prefixRange, type Table, TableReadError } from "@strongroom/storage";
import { REPLACE_NODE } from "../state/errors.ts";
import { INITIAL_GENERATION } from "../state/generation-store.ts";
import { REPLICA_STATE_KEY } from "../state/keys.ts";
import { nodeIdOfKey } from "../state/node-record.ts";
import { encodeOrigin, ORIGIN_KEY } from "../state/origin.ts";
import { encodeReplicaState, initialReplicaState } from "../state/replica-state.ts";
import type { InstalledSnapshot, WalContents } from "../wal/types.ts";
import type { AppliedState } from "./applied-state.ts";
import type { LogTailStart } from "./log-tail.ts";

/** The log and the state of a data directory do not match, so the node must not vote with them. */
export class RecoveryError extends StrongroomError {
  readonly code = "recovery_failed";
}

/**
 * The log of a new cluster starts above index 1, as if a snapshot with only the first configuration had been installed.
 * Every joining node must therefore get the state, with the configuration, from a snapshot.
 */
export const BOOTSTRAP_INDEX = 1;

/** The rows of a state with only its configuration and the record of this origin. */
export function bootstrapRows(
  confState: ConfState,
): readonly { readonly key: Uint8Array; readonly value: Uint8Array }[] {
  const start = { appliedIndex: toIndex(BOOTSTRAP_INDEX), appliedTerm: toTerm(1) };
  const state = { ...initialReplicaState(confState), ...start };
  const origin = { index: start.appliedIndex, chain: state.chain, trailer: undefined };
  return [
    { key: REPLICA_STATE_KEY, value: encodeReplicaState(state) },
    { key: ORIGIN_KEY, value: encodeOrigin(origin) },
  ];
}

/** Turns the empty initial table into the first state of a cluster with one voter. The result goes into the new WAL. */
export async function bootstrapTable(table: Table, self: NodeId): Promise<InstalledSnapshot> {
  const confState: ConfState = { voters: [self], votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false };
  await table.write(bootstrapRows(confState).map((row) => ({ type: "put", ...row })));
  await table.flush();
  const metadata = { index: toIndex(BOOTSTRAP_INDEX), term: toTerm(1), confState };
  return { metadata, generation: INITIAL_GENERATION };
}

/** Checks that log and state are contiguous, and returns Raft's view of the log. Throws `RecoveryError`. */
export function logStart(wal: WalContents, state: AppliedState): LogTailStart {
  const lastIndex = wal.base.index + wal.entries.length;
  if (state.appliedIndex < wal.base.index || state.appliedIndex > lastIndex)
    throw new RecoveryError(
      `the state is at index ${state.appliedIndex}, but the log covers ${wal.base.index} to ${lastIndex}: they do not belong to the same node. ${REPLACE_NODE}`,
      // A table that has lost its latest files can be replaced. A log that has lost entries cannot.
      state.appliedIndex < wal.base.index ? { cause: new TableReadError("the table is older than the log") } : {},
    );
  const { hardState } = wal;
  // Applied entries were committed, even if the hard state that says so was not synced.
  const commit = toIndex(Math.max(hardState.commit, state.appliedIndex));
  return {
    hardState: { ...hardState, term: toTerm(Math.max(hardState.term, wal.base.term)), commit },
    confState: state.confState,
    base: wal.base,
    entries: wal.entries,
  };
}

/** The ids of all removed nodes in the table. */
export async function readRemoved(table: Table): Promise<readonly NodeId[]> {
  const snapshot = table.snapshot();
  const iterator = snapshot.iterator(prefixRange(Uint8Array.of(KEY_KIND.removedNode)));
  const removed: NodeId[] = [];
  try {
    for (;;) {
      const entries = await iterator.next(256);
      if (entries.length === 0) return removed;
      for (const { key } of entries) {
        const id = nodeIdOfKey(key);
        if (id !== undefined) removed.push(id as NodeId);
      }
    }
  } finally {
    await iterator.close();
    snapshot.close();
  }
}

/** True if the log belongs to a one-node cluster and contains only the entries of its elections, but no command. */
export function wasNeverInitialised({ base, entries }: WalContents): boolean {
  return base.index === BOOTSTRAP_INDEX && entries.every(({ data }) => data.length === 0);
}
