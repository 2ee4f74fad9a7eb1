/** The helpers that the tests under `test/` use. */
export { readArchive } from "../snapshot/archive.ts";
export { gcmSeal } from "../snapshot/gcm.ts";
export { openSnapshot } from "../snapshot/open-snapshot.ts";
export type { Snapshot } from "../snapshot/snapshot.ts";
export { newAgeKeys } from "./age-keys.ts";
export { archiveOf, protobuf, SnapshotWriter, sealWith } from "./snapshot-writer.ts";
