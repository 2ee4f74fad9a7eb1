/**
 * A running replica: Raft connected to a disk, a network and a clock, and the ports through which request workers use
 * it.
 *
 * - `replica/` the synchronous step machine and the shell around it
 * - `port/` the worker's side: `WorkerStore`, `ClusterClient`
 * - `wal/`, `state/`, `snapshot/` the disk
 * - `transport/`, `membership/` the network and its members
 */

export { withDiskAdvice } from "./disk/disk-failure.ts";
export { DISK_INTERVAL_MS, type DiskKeeperOptions } from "./disk/disk-keeper.ts";
export type { DiskRoom, DiskSpace } from "./disk/disk-space.ts";
export { DEFAULT_DISK, type DiskThresholds, DiskWatch } from "./disk/disk-watch.ts";
export { FileIncarnations, IncarnationFileError, MemoryIncarnations } from "./disk/incarnations.ts";
export { NodeDiskSpace } from "./disk/node-disk-space.ts";
export { Autopilot, DEFAULT_AUTOPILOT } from "./duties/autopilot.ts";
export { CheckpointKeeper, DEFAULT_CHECKPOINTS } from "./duties/checkpoint-keeper.ts";
export { DEFAULT_VERSION_KEEPING, VersionKeeper } from "./duties/version-keeper.ts";
export { DamageWatch } from "./heal/damage-watch.ts";
export { StateFetch, switchTable } from "./heal/replace-table.ts";
export { damageOf, isTableDamage, noteDamage } from "./heal/table-damage.ts";
export type { ClusterCa, HttpsCa, NodeName, ServerCertificates } from "./identity/certificates.ts";
export {
  CertificateError,
  caFingerprint,
  certificatePem,
  clusterOfCa,
  createClusterCa,
  makeHttpsCa,
  makeServerCertificates,
  parseCertificate,
  parseIdentityKey,
  signNodeCertificate,
  signServerCertificate,
} from "./identity/certificates.ts";
export type { ServerCertificateOptions, StoredServerCertificates } from "./identity/certificates-files.ts";
export { createServerCertificates } from "./identity/certificates-files.ts";
export { drawNodeId, IdentityError, NodeIdentity, verifyIdentitySignature } from "./identity/identity.ts";
export type { NodeCertificate } from "./identity/node-certificates.ts";
export {
  adoptCertificate,
  certificateSource,
  lastingHttpsCa,
  listenerPublicKey,
  needsCertificate,
  ownHttpsCa,
  readNodeCertificate,
  storedHttpsCa,
} from "./identity/node-certificates.ts";
export { signSuccessionNotice } from "./identity/succession-notice.ts";
export { AddressKeeper } from "./membership/address-keeper.ts";
export { JoinFailedError, joinCluster } from "./membership/join-client.ts";
export type { JoinAuthority, JoinedMember } from "./membership/join-service.ts";
export type { JoinToken, JoinTokenOptions, JoinTokenRow } from "./membership/join-token.ts";
export {
  decodeJoinToken,
  decodeJoinTokenRow,
  encodeJoinToken,
  encodeJoinTokenRow,
  isNodeName,
  JOIN_TOKEN_TTL_MS,
  JoinTokenError,
  joinTokenKey,
  NODE_NAME_RULE,
  newJoinToken,
} from "./membership/join-token.ts";
export { isCaughtUp, MembershipError, MembershipManager, type MembershipParts } from "./membership/manager.ts";
export { beginSwap, completeSwap, hasUnfinishedSwap, SWAP_WORK } from "./offline/directory-swap.ts";
export { inspectSnapshot, peekSnapshot } from "./offline/inspect.ts";
export { type Replay, ReplayError, type ReplayedSegment, replayArchive, replayedSnapshot } from "./offline/replay.ts";
export { type RestoreOptions, restoreSnapshot } from "./offline/restore.ts";
export {
  abandonRestore,
  beginRestore,
  discardNode,
  endRestore,
  holdsData,
  holdsEntries,
  REPLAY_WORK,
  refuseUnfinishedRestore,
  requireRestorable,
} from "./offline/restore-directory.ts";
export { readStoppedNode } from "./offline/stopped-node.ts";
export { type Channel, localChannelPair, type PortLike, portChannel, type Transferable } from "./port/channel.ts";
export type { ClusterClientParts, ServedCaller, ServedMethod } from "./port/cluster-client.ts";
export { ClusterClient, ClusterRequestError } from "./port/cluster-client.ts";
export type { CallOutcome, CallTarget, ReplicaToWorker, WorkerToReplica } from "./port/messages.ts";
export { READ_LEASE_MS, SharedReadLease } from "./port/shared-read-lease.ts";
export { type ReplicaChannel, type WorkerChannel, WorkerPort } from "./port/worker-port.ts";
export { WorkerStore, type WorkerStoreParts } from "./port/worker-store.ts";
export { DEFAULT_LOG_TRIMMING, LogTrimmer } from "./proof/log-trimmer.ts";
export { type AttestationParts, serveAttestations } from "./proof/state-attestation.ts";
export type { ProvenState, StateProverParts } from "./proof/state-prover.ts";
export { StateProver, StateUnprovenError, StateWrongError } from "./proof/state-prover.ts";
export type { AppliedState, ReceivedGeneration } from "./replica/applied-state.ts";
export { AuthenticatorGate } from "./replica/authenticator-gate.ts";
export type { Effect } from "./replica/effects.ts";
export type { Pace, ReplicaOptions, ReplicaParts, ReplicaTimings } from "./replica/options.ts";
export {
  DEFAULT_FLUSH_EVERY_BYTES,
  DEFAULT_PACE,
  DEFAULT_TAIL_LIMITS,
  DEFAULT_TICK_MS,
  DEFAULT_TIMINGS,
  timingsFor,
} from "./replica/options.ts";
export { QuarantineError, quarantine, refuseQuarantined, SucceededError } from "./replica/quarantine.ts";
export {
  BOOTSTRAP_INDEX,
  bootstrapRows,
  bootstrapTable,
  logStart,
  RecoveryError,
  wasNeverInitialised,
} from "./replica/recovered.ts";
export { Replica } from "./replica/replica.ts";
export { ReplicaShell } from "./replica/shell.ts";
export { Ticker } from "./replica/ticker.ts";
export { type ScrubResult, scrubPass } from "./scrub/scrub-pass.ts";
export { DEFAULT_SCRUB, type ScrubberOptions } from "./scrub/scrubber.ts";
export { archiveSnapshot } from "./snapshot/archive.ts";
export { SnapshotDamagedError, SnapshotEmptyError, SnapshotRefusedError } from "./snapshot/errors.ts";
export { imageSource } from "./snapshot/image-source.ts";
export type { SnapshotRow } from "./snapshot/parser.ts";
export { snapshotMacInput } from "./snapshot/payload.ts";
export { SnapshotSink, type SnapshotSinkOptions } from "./snapshot/sink.ts";
export { SnapshotSource, type SnapshotSourceOptions } from "./snapshot/source.ts";
export type { ReceivedSnapshot, SnapshotHeader, SnapshotSigner } from "./snapshot/types.ts";
export type { Authenticity, CommandAuthenticator, CommandSigner } from "./state/authenticator.ts";
export { sealedAuthenticator } from "./state/authenticator.ts";
export { CHECKPOINT_KEY, encodeCheckpoint } from "./state/checkpoint.ts";
export {
  CLUSTER_VERSION_KEY,
  decodeClusterVersion,
  encodeClusterVersion,
  SUPPORTED_VERSION,
} from "./state/cluster-version.ts";
export { REPLACE_NODE, ReplicaFatalError } from "./state/errors.ts";
export { type GenerationBuild, type GenerationStore, INITIAL_GENERATION } from "./state/generation-store.ts";
export { Generations } from "./state/generations.ts";
export { MEMBERSHIP_KEY, PROPOSER_INDEX_KEY, proposerKey, REPLICA_STATE_KEY } from "./state/keys.ts";
export type { Instant } from "./state/log-clock.ts";
export { positionAfter } from "./state/log-position.ts";
export { membershipMutation } from "./state/membership-change.ts";
export { DirectoryInUseError, whileNodeStands } from "./state/node-lock.ts";
export { decodeNodeRecord, demotedNodeKey, encodeNodeRecord, type NodeRecord, nodeKey } from "./state/node-record.ts";
export type { SnapshotTrailer } from "./state/origin.ts";
export { SEQUENCE_WINDOW } from "./state/proposer-table.ts";
export { REGISTRATION_SEQUENCE, registrationMutation } from "./state/registration.ts";
export { decodeAppliedIndex, decodeReplicaState, encodeReplicaState } from "./state/replica-state.ts";
export { StateMachine, type StateMachineOptions } from "./state/state-machine.ts";
export type { RowReader } from "./state/types.ts";
export { AddressError, formatHostPort, type HostPort, isWildcardHost, parseHostPort } from "./transport/address.ts";
export { decodeMessage, encodeMessage } from "./transport/codec.ts";
export { MEMBER_TOO_OLD } from "./transport/member-conditions.ts";
export type { PeerMessage } from "./transport/message.ts";
export { type Succession, TlsPeerTransport } from "./transport/tls-peer-transport.ts";
export type { Caller, CallOptions, Peer, PeerTransport } from "./transport/transport.ts";
export { JOIN_METHOD, PeerCallError } from "./transport/transport.ts";
export { HostedWal, type WalExecutorEvents, WalFailedError, type WalHostOptions } from "./wal/hosted-wal.ts";
export { openInlineWal } from "./wal/inline-wal.ts";
export { NodeWalDisk } from "./wal/node-wal-disk.ts";
export { executeOperations } from "./wal/operations.ts";
export { createWal, recoverWal } from "./wal/recovery.ts";
export type {
  WalContents,
  WalEvents,
  WalGroup,
  WalHandle,
  WalRecovery,
} from "./wal/types.ts";
export type { WalDisk } from "./wal/wal-disk.ts";
export type { WalPort, WalThreadReply, WalThreadRequest } from "./wal/wal-thread.ts";
export { openThreadWal, runWalThread, WAL_THREAD_IDLE_MS } from "./wal/wal-thread.ts";
export type { WalBatch } from "./wal/writer.ts";
