/**
 * The parts of a node that need no replica: addresses, identity, certificates, and the log's thread. The threads that
 * import only this file load neither gRPC nor the state machine.
 */
export { DISK_FULL } from "./disk/disk-conditions.ts";
export { DEFAULT_DISK, type DiskThresholds, DiskWatch } from "./disk/disk-watch.ts";
export { writeFileDurably } from "./disk/durable-file.ts";
export { NodeDiskSpace } from "./disk/node-disk-space.ts";
export { NodeIdentity } from "./identity/identity.ts";
export { certificateSource, readNodeCertificate } from "./identity/node-certificates.ts";
export { refuseUnfinishedRestore } from "./offline/restore-directory.ts";
export { hasSnapshotState } from "./offline/snapshot-state.ts";
export { DEFAULT_PACE, type Pace, roundTripMsFor } from "./replica/options.ts";
export { refuseQuarantined } from "./replica/quarantine.ts";
export { formatHostPort, type HostPort, isWildcardHost, parseHostPort } from "./transport/address.ts";
export { NodeWalDisk } from "./wal/node-wal-disk.ts";
export { runWalThread, WAL_THREAD_IDLE_MS } from "./wal/wal-thread.ts";
