/**
 * A client's position in the audit streams of a node: `STREAM:SEQ,STREAM:SEQ`, the last record that it has of each. It
 * has all of the streams older than the oldest one named, and nothing of the other unnamed ones.
 */
export type TailCursor = ReadonlyMap<string, number>;

const PART = /^(\d{6,15}-[0-9a-f]{8}):(\d{1,15})$/;

/** Undefined if the text is not a cursor. */
export function parseTailCursor(text: string): TailCursor | undefined {
  const cursor = new Map<string, number>();
  for (const part of text.split(",")) {
    const [, stream, seq] = PART.exec(part) ?? [];
    if (stream === undefined) return undefined;
    cursor.set(stream, Number(seq));
  }
  return cursor;
}

export function formatTailCursor(cursor: TailCursor): string {
  return [...cursor].map(([stream, seq]) => `${stream}:${seq}`).join(",");
}
