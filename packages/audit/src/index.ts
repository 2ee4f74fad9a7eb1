/**
 * The audit trail: every request and response, recorded before the client gets the response. `AuditLog` is one worker's
 * stream; `AuditDevices` delivers a node's streams to files, sockets and servers; `verifyStream` checks them.
 * docs/formats/audit.md defines the format.
 */

export type { ArchivingCluster, ScheduleStore } from "./archive/archiving-cluster.ts";
export { type ArchiveListing, AuditArchive, type FoundMark } from "./archive/audit-archive.ts";
export { AuditArchiver } from "./archive/audit-archiver.ts";
export { currentMark, type Mark, memberOfSeries, type Piece } from "./archive/mark.ts";
export type { ArchiveSearch, FetchObject, SearchedSeries } from "./archive/search-archive.ts";
export { MARK_MS } from "./archive/shipment.ts";
export { DEVICE_CONDITIONS } from "./audit-conditions.ts";
export { AuditLog, type RecordedRequest, type Refusal } from "./audit-log.ts";
export { AuditDevices } from "./consumer/audit-devices.ts";
export type { DeviceStatus } from "./consumer/device-consumer.ts";
export { DEVICE_STATUS_FILE } from "./consumer/status-file.ts";
export type { DeviceConfig } from "./devices/device.ts";
export { checkFilePath, PUBLIC_OPTIONS, parseDevice } from "./devices/options.ts";
export { probeDevice } from "./devices/probe.ts";
export { AuditOutcomeError, AuditUnavailableError, DeviceOptionError } from "./errors.ts";
export { logTimeOf, recordedLeadMs } from "./record/log-time.ts";
export { tokenIdOf } from "./record/token-id.ts";
export type {
  AuditAuth,
  AuditMount,
  AuditOutcome,
  AuditRequest,
  AuditResponse,
  Justification,
} from "./record/types.ts";
export { AuditSalt, type SaltSource } from "./salt.ts";
export type { ClientNames, Principal } from "./search/client-names.ts";
export { isNamed, literalNames, NO_NAMES, roleNameOf } from "./search/client-names.ts";
export { mayHaveValue } from "./search/found-request.ts";
export { IndexKeeper } from "./search/index-keeper.ts";
export { type OldStream, readStreams, type Silence, type Survey, surveyFiles } from "./search/lost-period.ts";
export { MOVE_MARGIN_MS, OtherNameIndex } from "./search/other-names.ts";
export { underOwnName } from "./search/own-name.ts";
export { describeGap, mergePages, positionOf } from "./search/page.ts";
export { AUDITED_OPERATIONS, EVERY_REQUEST, parseSearchQuery } from "./search/parse-query.ts";
export { searchFiles } from "./search/search-files.ts";
export { coveredSinceMs } from "./search/search-streams.ts";
export { indexKey } from "./search/segment-index.ts";
export type { FoundRequest, OtherNames, SearchGap, SearchPage, SearchQuery } from "./search/types.ts";
export { HeadKeeper } from "./signing/head-keeper.ts";
export { type HeadUpdate, updatedHeads } from "./signing/head-update.ts";
export { type AuditHeads, MAX_HEADS, type StreamHeads } from "./signing/heads.ts";
export { auditPublicKey } from "./signing/signature.ts";
export type { AuditDisk } from "./stream/disk.ts";
export { NodeAuditDisk } from "./stream/node-disk.ts";
export { LOGINS_OWNER, REFUSED_OWNER } from "./stream/owners.ts";
export { recoverStreams } from "./stream/recovery.ts";
export { shareBytesOf } from "./stream/worker-streams.ts";
export { AuditTail } from "./tail/audit-tail.ts";
export type { ClusterTailEvent, TailBatch, TailedMember, TailQuestion } from "./tail/cluster-tail.ts";
export { clusterTail, parseClusterCursor, tailBatch } from "./tail/cluster-tail.ts";
export { formatTailCursor, parseTailCursor } from "./tail/tail-cursor.ts";
export { verifyStream } from "./verify.ts";
export type { AuditProblem, VerifyReport } from "./verify-report.ts";
