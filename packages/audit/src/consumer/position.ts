/** A device's position: for each stream the segment, the offset in it, and the last record. */
import { utf8 } from "@strongroom/runtime";
import { parseRecord } from "../stream/chain.ts";

export interface Position {
  readonly segment: number;
  /** Processed bytes of the segment. */
  readonly offset: number;
  /** The last record; 0 for none, and while records from before the device are being skipped. */
  readonly seq: number;
}

export type Positions = ReadonlyMap<string, Position>;

export interface Cursor {
  /** The device's id: the cursor of an earlier device at the same path is useless. */
  readonly uuid: string;
  readonly positions: Positions;
}

const VERSION = 1;

export function encodeCursor({ uuid, positions }: Cursor): Uint8Array {
  return utf8(`${JSON.stringify({ version: VERSION, uuid, positions: Object.fromEntries(positions) })}\n`);
}

/** Undefined for an invalid cursor, such as one damaged by a loss of power. */
export function decodeCursor(bytes: Uint8Array): Cursor | undefined {
  const { version, uuid, positions } = parseRecord(Buffer.from(bytes).toString()) ?? {};
  if (version !== VERSION || typeof uuid !== "string" || typeof positions !== "object" || positions === null) {
    return undefined;
  }
  const entries = Object.entries(positions as Record<string, Position>).filter(([, position]) =>
    [position.segment, position.offset, position.seq].every((n) => Number.isSafeInteger(n) && n >= 0),
  );
  return { uuid, positions: new Map(entries) };
}

/** The file of the device at `path`, which ends with a slash. */
export function cursorFile(path: string): string {
  return `cursor-${Buffer.from(path).toString("hex")}.json`;
}
