import { StrongroomError } from "@strongroom/runtime";

/** The bytes are not a complete, valid snapshot: damaged, cut short, or signed with an unknown key. */
export class SnapshotDamagedError extends StrongroomError {
  readonly code = "snapshot_damaged";
}

/** A valid snapshot that does not belong here: of another cluster, or of a version that this server cannot read. */
export class SnapshotRefusedError extends StrongroomError {
  readonly code = "snapshot_refused";
}

/** This replica has not applied an entry yet, so it has no snapshot to send. */
export class SnapshotEmptyError extends StrongroomError {
  readonly code = "snapshot_empty";
}

export function damaged(what: string, cause?: unknown): SnapshotDamagedError {
  return new SnapshotDamagedError(`The snapshot is damaged: ${what}. Fetch it again.`, { cause });
}
