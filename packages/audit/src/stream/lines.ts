/** The lines of audit files, as far as they can be read without parsing. */
import { LINE_FEED } from "@strongroom/runtime";

/** All records begin with their time, in one format. */
export const RECORD_START = '{"time":"';
export const TIME_LENGTH = 24;
export const TIME_END: number = RECORD_START.length + TIME_LENGTH;

/** The time of the record with which `bytes` begin. */
export function timeOf(bytes: Uint8Array): string {
  return bufferOf(bytes).toString("latin1", RECORD_START.length, TIME_END);
}

/** The lines up to the last line break, as views that include their line breaks. */
export function wholeLines<Bytes extends Uint8Array>(bytes: Bytes): Bytes[] {
  const lines: Bytes[] = [];
  let start = 0;
  for (let end = bytes.indexOf(LINE_FEED); end >= 0; end = bytes.indexOf(LINE_FEED, start)) {
    lines.push(bytes.subarray(start, end + 1) as Bytes);
    start = end + 1;
  }
  return lines;
}

/** Returns a view, not a copy. */
export function bufferOf({ buffer, byteOffset, length }: Uint8Array): Buffer {
  return Buffer.from(buffer, byteOffset, length);
}

/** Returns NaN, for which no comparison holds and so nothing is skipped, unless `line` begins a record. */
export function timeMsOf(line: Uint8Array): number {
  const text = bufferOf(line).toString("latin1", 0, TIME_END);
  return text.startsWith(RECORD_START) && text.endsWith("Z") ? Date.parse(text.slice(RECORD_START.length)) : Number.NaN;
}
