/**
 * What `verifyStream` knows of a stream: contiguous pieces, one from each file, joined where they meet. So the order of
 * the files does not matter.
 */

export interface StreamPiece {
  readonly stream: string;
  readonly firstSeq: number;
  /** The hash that the first record refers to. */
  readonly firstPrev: string;
  /** The position of the first record. */
  readonly first: { readonly file: string; readonly line: number };
  lastSeq: number;
  /** The hash of the last record. */
  head: string;
  end: "closed" | "recovered" | "open";
  /** Hashes of the newest records by number, to recognise repeated ones. */
  recent: Map<number, string>;
}

export interface PieceFindings {
  /** `piece` does not continue the previous records. */
  broken(piece: StreamPiece, seq: number, message: string): void;
  /** Identical records in two files. */
  repeated(count: number): void;
  /** The last record of two pieces that overlap, if only one has its hash. By the chain it stands for those before it. */
  uncompared(seq: number, hash: string): void;
}

const KEPT_HASHES = 65_536;

export function remember(piece: StreamPiece, seq: number, hash: string): void {
  piece.recent.set(seq, hash);
  if (piece.recent.size > KEPT_HASHES) piece.recent.delete(seq - KEPT_HASHES);
}

/** Adds `piece` to `pieces`, which are sorted and have gaps between them. */
export function addPiece(pieces: readonly StreamPiece[], piece: StreamPiece, findings: PieceFindings): StreamPiece[] {
  const sorted = [...pieces, piece].sort((a, b) => a.firstSeq - b.firstSeq || a.lastSeq - b.lastSeq);
  const joined: StreamPiece[] = [];
  for (const next of sorted) {
    const before = joined.at(-1);
    if (before === undefined || next.firstSeq > before.lastSeq + 1) joined.push(next);
    else joined[joined.length - 1] = join(before, next, findings);
  }
  return joined;
}

function join(before: StreamPiece, next: StreamPiece, findings: PieceFindings): StreamPiece {
  const named = next.firstSeq === before.lastSeq + 1 ? before.head : before.recent.get(next.firstSeq - 1);
  if (named !== undefined && named !== next.firstPrev) {
    findings.broken(next, next.firstSeq, `record ${next.firstSeq} does not follow the previous record in this file`);
  }
  const lastOfBoth = Math.min(before.lastSeq, next.lastSeq);
  findings.repeated(Math.max(0, lastOfBoth - next.firstSeq + 1));
  const [older, newer] = before.lastSeq > next.lastSeq ? [next, before] : [before, next];
  if (lastOfBoth >= next.firstSeq && !newer.recent.has(lastOfBoth)) findings.uncompared(lastOfBoth, older.head);
  const recent = new Map<number, string>();
  for (const [seq, hash] of older.recent) {
    const other = newer.recent.get(seq);
    if (other !== undefined && other !== hash) {
      findings.broken(next, seq, `record ${seq} is in two files, with different content`);
    }
    if (seq > newer.lastSeq - KEPT_HASHES) recent.set(seq, hash);
  }
  for (const [seq, hash] of newer.recent) recent.set(seq, hash);
  const { stream, firstSeq, firstPrev, first } = before;
  return { stream, firstSeq, firstPrev, first, lastSeq: newer.lastSeq, head: newer.head, end: newer.end, recent };
}
