/** Reads a snapshot's description and verifies everything that needs no keys. Writes nothing. */
import { equalBytes } from "@strongroom/runtime";
import {
  CLOCK_LEAD_KEY,
  compareKeys,
  decodeClockLead,
  decodeRow,
  SEAL_RECORD_KEY,
  TIMELINE_KEY,
} from "@strongroom/storage";
import { SnapshotParser, type SnapshotRow } from "../snapshot/parser.ts";
import type { SnapshotHeader } from "../snapshot/types.ts";
import { stateOf } from "../snapshot/unarchive.ts";
import { decodeNodeRecord, nodeKey } from "../state/node-record.ts";
import type { SnapshotTrailer } from "../state/origin.ts";

export interface InspectedSnapshot {
  readonly header: SnapshotHeader;
  readonly trailer: SnapshotTrailer;
  /** The seal record, which is stored in clear text; absent before the cluster was initialized. */
  readonly sealRecord?: Uint8Array;
  /** The name of the node that made the snapshot. */
  readonly name?: string;
}

interface PeekedSnapshot extends Pick<InspectedSnapshot, "header" | "sealRecord"> {
  readonly timelineRow?: Uint8Array;
  /** How far the log time was ahead of the clocks when the last backup of a schedule began. */
  readonly leadMs: number;
}

/**
 * Reads and checks a snapshot without restoring it. Throws `SnapshotDamagedError` if it is damaged, and
 * `SnapshotRefusedError` if this server cannot use it. `onRows` gets all rows in order, which are valid only once this
 * function has returned.
 */
export async function inspectSnapshot(
  stream: AsyncIterable<Uint8Array>,
  onRows?: (rows: readonly SnapshotRow[]) => Promise<void> | void,
): Promise<InspectedSnapshot> {
  const parser = new SnapshotParser();
  let sealRow: Uint8Array | undefined;
  let name: string | undefined;
  for await (const bytes of stateOf(stream)) {
    const rows = parser.push(bytes);
    sealRow ??= rows.find(({ key }) => equalBytes(key, SEAL_RECORD_KEY))?.value;
    const ownKey = name === undefined && parser.header !== undefined ? nodeKey(parser.header.nodeId) : undefined;
    const own = ownKey && rows.find(({ key }) => equalBytes(key, ownKey));
    if (own !== undefined) name = decodeNodeRecord(decodeRow(own.value).value)?.name;
    if (rows.length > 0) await onRows?.(rows);
  }
  return { ...parser.finish(), ...(name && { name }), ...(sealRow && { sealRecord: decodeRow(sealRow).value }) };
}

/**
 * Reads only the beginning of a snapshot, which says where it comes from, and verifies nothing after it. Throws like
 * `inspectSnapshot`.
 */
export async function peekSnapshot(stream: AsyncIterable<Uint8Array>): Promise<PeekedSnapshot> {
  const parser = new SnapshotParser();
  const found: { sealRecord?: Uint8Array; timelineRow?: Uint8Array; leadMs: number } = { leadMs: 0 };
  for await (const bytes of stateOf(stream)) {
    for (const { key, value } of parser.push(bytes)) {
      if (equalBytes(key, SEAL_RECORD_KEY)) found.sealRecord = decodeRow(value).value;
      if (equalBytes(key, TIMELINE_KEY)) found.timelineRow = decodeRow(value).value;
      if (equalBytes(key, CLOCK_LEAD_KEY)) found.leadMs = decodeClockLead(decodeRow(value).value);
      if (parser.header && compareKeys(key, CLOCK_LEAD_KEY) >= 0) return { header: parser.header, ...found };
    }
  }
  return { ...parser.finish(), ...found };
}
