/**
 * An ordered, revisioned byte store: tables (memory, LevelDB), rows, the command that Raft replicates with its codec,
 * and the transaction that requests run in. It never sees plaintext: names and values arrive encrypted.
 */
export type { ApplyContext, ApplyResult, RevisionReader } from "./apply.ts";
export { applyCommand } from "./apply.ts";
export { CLOCK_LEAD_KEY, decodeClockLead, encodeClockLead } from "./clock-lead-row.ts";
export {
  CLUSTER_VERSION_KEY,
  clusterVersionOf,
  decodeClusterVersion,
  encodeClusterVersion,
  PREVIOUS_RELEASE,
  raiseClusterVersion,
  SUPPORTED_VERSION,
  VERSION_OF,
} from "./cluster-version-row.ts";
export type { Command, CommandDraft, Guard, Mutation, ProposerId, Verdict } from "./command.ts";
export {
  attachMac,
  COMMAND_VERSION,
  commandBytes,
  commandMacInput,
  decodeCommand,
  encodeCommand,
  isMalformed,
  MAC_BYTES,
} from "./command-codec.ts";
export { crc32c } from "./crc32c.ts";
export type { DiskLevel, DiskUse } from "./disk-budget.ts";
export { diskLevel, lowBytesOf, mebibytes, roomOf, sharesDisk, spareBytes, startBytesOf } from "./disk-budget.ts";
export { decodeEntryBody, ENTRY_OVERHEAD, ENTRY_VERSION, encodeEntryBody } from "./entry-codec.ts";
export {
  CommandRejectedError,
  CorruptRowError,
  DiskFullError,
  LeadershipLostError,
  NotCommittedError,
  OutcomeUnknownError,
  TableOpenError,
  TablePoisonedError,
  TableReadError,
  TableWriteError,
  TooLargeError,
  UnavailableError,
} from "./errors.ts";
export {
  decodeHold,
  decodeRelease,
  decodeRestores,
  encodeHold,
  encodeRelease,
  HOLD_KEY,
  type Hold,
  OLD_MEMBERS_KEY,
  OLD_NAMES_KEY,
  RECOVERED_KEY,
  RELEASE_KEY,
  RESTORES_KEY,
  type Release,
  SUCCESSION_KEY,
  UNKNOWN_MEMBER,
} from "./hold-row.ts";
export type { KeyKind, KeyRange } from "./keys.ts";
export {
  CLUSTER_KEY,
  CUSTODIANS_KEY,
  compareKeys,
  EPOCH_KEY,
  FIRST_REPLICATED_KIND,
  KEY_KIND,
  KEYRING_KEY,
  keyAfter,
  makeKey,
  mapKey,
  prefixRange,
  SEAL_RECORD_KEY,
} from "./keys.ts";
export { findTableDamage } from "./level-check.ts";
export type { LevelTableOptions } from "./level-table.ts";
export { LevelTable } from "./level-table.ts";
export { LIMITS } from "./limits.ts";
export { localRow } from "./local-row.ts";
export { BYTES_A_STEP, type Pacer, STEPS_OF_A_ROW, type TransactionPacer, UNPACED } from "./pacer.ts";
export { makePrivateDirectory, syncDirectory, syncPath } from "./private-directory.ts";
export { READ_LEASES_KEY, READ_LEASES_VALUE } from "./read-leases-row.ts";
export { isTracked, OutdatedReadError, type PendingWrites, ReadSet } from "./read-set.ts";
export { decodeRemoval, encodeRemoval, removalTimes, removedNodeKey } from "./removed-node-row.ts";
export type { Revision } from "./revision.ts";
export { ABSENT_REVISION, compareRevisions, equalRevisions } from "./revision.ts";
export type { Row } from "./row.ts";
export { decodeRow, encodeRow, ROW_FORMAT, ROW_HEADER_BYTES } from "./row.ts";
export { readSnapshot, runTransaction } from "./run-transaction.ts";
export { SharedDraft } from "./shared-draft.ts";
export { openSnapshotReader } from "./snapshot-reader.ts";
export type {
  Invalidation,
  KeyedRow,
  LeasedState,
  ReplicatedStore,
  RowIterator,
  SnapshotReader,
  WaitOptions,
} from "./store.ts";
export type { Table, TableEntry, TableImage, TableIterator, TableOp, TableSnapshot } from "./table.ts";
export { PAGE_BYTES } from "./table.ts";
export { DATA_DAMAGED } from "./table-conditions.ts";
export { type ClusterTimings, limitMs, type TimeLimit } from "./time-limit.ts";
export { decodeTimeline, encodeTimeline, type RestoredEnd, TIMELINE_KEY, type TimelineRow } from "./timeline-row.ts";
export { KEPT_ROW_BYTES, Transaction } from "./transaction.ts";
export { onNextChange } from "./watch-path.ts";
