/**
 * The hash chain of a stream. Each record ends with `"seq"`, `"stream"` and `"prev"`, the SHA-256 of the previous
 * record (docs/formats/audit.md), so changing, removing, inserting or moving a line breaks the next link.
 */
import { hash } from "node:crypto";
import { orUndefined } from "@strongroom/runtime";

/** `prev` of a stream's first record. */
export const NO_RECORD: string = "0".repeat(64);

export interface Link {
  readonly seq: number;
  readonly stream: string;
  readonly prev: string;
}

/** `open` is a record's JSON without its closing brace. The result has no line break. */
export function closeLine(open: string, { seq, stream, prev }: Link): string {
  return `${open},"seq":${seq},"stream":"${stream}","prev":"${prev}"}`;
}

/** SHA-256 of a line without its line break, in hexadecimal. */
export function lineHash(line: string | Uint8Array): string {
  return hash("sha256", line, "hex");
}

const TAIL =
  /,"seq":(\d{1,15}),"stream":"([0-9a-f-]{8,40})","prev":"([0-9a-f]{64})"(?:,"original":"([0-9a-f]{64})")?\}$/;

export interface ParsedLink extends Link {
  /** The hash of the line in the node's own stream, for a record that a device received in another form. */
  readonly original: string | undefined;
}

/** The position that a line states, or undefined. */
export function parseLink(line: string): ParsedLink | undefined {
  const match = TAIL.exec(line.length > 400 ? line.slice(-400) : line);
  if (match === null) return undefined;
  return { seq: Number(match[1]), stream: match[2] ?? "", prev: match[3] ?? "", original: match[4] };
}

/** Returns undefined unless `text` is a JSON object. */
export function parseRecord(text: string): Record<string, unknown> | undefined {
  const record: unknown = orUndefined(() => JSON.parse(text));
  return typeof record === "object" && record !== null ? (record as Record<string, unknown>) : undefined;
}
