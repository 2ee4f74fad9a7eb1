/** Tells the archive what the beginning of a backup says. */
import type { ArchiveReader, BackupHeader } from "@strongroom/backup";
import { peekSnapshot, SnapshotRefusedError } from "@strongroom/cluster";
import { toHex, toUuid } from "@strongroom/runtime";
import { decodeSealRecord } from "@strongroom/seal";
import { decodeTimeline } from "@strongroom/storage";

/** Has no keys. The signatures of a moment are verified by a drill, or when the restored node is unsealed. */
export const OFFLINE_READER: ArchiveReader = { peek: peekBackup };

async function peekBackup(backup: AsyncIterable<Uint8Array>): Promise<BackupHeader> {
  const { header, sealRecord, timelineRow, leadMs } = await peekSnapshot(backup);
  if (sealRecord === undefined)
    throw new SnapshotRefusedError("The snapshot is of a cluster that was never initialised.");
  const { metadata, chain, logTimeMs } = header;
  const [clusterId, barrierId] = [toUuid(header.clusterId), toHex(decodeSealRecord(sealRecord).barrierId)];
  const row = decodeTimeline(timelineRow, clusterId);
  const position = { index: metadata.index, chain, logTimeMs };
  return { position, leadMs, clusterId, barrierId, timeline: row && { ...row, barrierId } };
}
