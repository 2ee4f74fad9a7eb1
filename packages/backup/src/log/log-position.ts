/** A position in the log, as segments and marks store it. */
import { type ByteReader, type ByteWriter, copyBytes, equalBytes } from "@strongroom/runtime";

/** The log after the entry at `index`. */
export interface LogPosition {
  readonly index: number;
  /** The link of the entry chain. */
  readonly chain: Uint8Array;
  readonly logTimeMs: number;
}

const CHAIN_BYTES = 32;

export function writePosition(writer: ByteWriter, { index, chain, logTimeMs }: LogPosition): ByteWriter {
  return writer.u64(index).raw(chain).u48(logTimeMs);
}

export function readPosition(reader: ByteReader): LogPosition {
  return { index: reader.u64(), chain: copyBytes(reader.raw(CHAIN_BYTES)), logTimeMs: reader.u48() };
}

/** True if both are the same point of the same history. */
export function isSamePosition(a: LogPosition, b: LogPosition): boolean {
  return a.index === b.index && equalBytes(a.chain, b.chain);
}

/** An index for a file's name, so that names sort like indexes. */
export function indexDigits(index: number): string {
  return String(index).padStart(16, "0");
}
