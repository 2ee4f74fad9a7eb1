/**
 * Checks streams without any key: every line is a record, each refers to the previous one by its hash, no number is
 * missing or repeated, and streams ended where later ones say. Accepts a node's own segments and the files of file
 * devices, which mix the streams of several workers. Memory is constant. `verify-signed.ts` adds the checks
 * that need the cluster's keys and heads.
 */
import { lineHash, NO_RECORD, type ParsedLink, parseLink, parseRecord } from "./stream/chain.ts";
import { wholeLines } from "./stream/lines.ts";
import { numberOf } from "./stream/names.ts";
import { addPiece, remember, type StreamPiece } from "./stream-pieces.ts";
import { auditFilesOf, LineSplitter, readPlain, readPlainOrGzip } from "./verify-files.ts";
import type { AuditProblem, VerifyOptions, VerifyReport } from "./verify-report.ts";
import { SignedCheck, type Statement } from "./verify-signed.ts";

const KEPT_PROBLEMS = 100;

/**
 * Checks the content of `paths` as a whole: files, directories of files, and a node's audit directory, in any order.
 * Throws Node's error for unreadable files.
 */
export function verifyStream(...paths: readonly string[]): VerifyReport {
  return verifyAudit(paths);
}

/** Works like `verifyStream`, and with `options.heads` also checks the signatures and that nothing is missing. */
export function verifyAudit(paths: readonly string[], options: VerifyOptions = {}): VerifyReport {
  const verifier = new Verifier(options.heads && new SignedCheck(options.heads, options));
  for (const [file, splitter] of verifier.readings(paths)) readPlain(file, splitter);
  return verifier.report();
}

/** Works like `verifyAudit`, and also reads the files that log rotation has compressed with gzip. */
export async function verifyAuditFiles(paths: readonly string[], options: VerifyOptions = {}): Promise<VerifyReport> {
  const verifier = new Verifier(options.heads && new SignedCheck(options.heads, options));
  for (const [file, splitter] of verifier.readings(paths)) await readPlainOrGzip(file, splitter);
  return verifier.report();
}

interface Range {
  readonly stream: string;
  readonly fromSeq: number;
  readonly toSeq: number;
}

class Verifier {
  /** Pieces of the present file. */
  readonly #inFile = new Map<string, StreamPiece>();
  /** Pieces of earlier files. */
  readonly #streams = new Map<string, readonly StreamPiece[]>();
  readonly #gaps: (Range & AuditProblem)[] = [];
  readonly #drops: (Range & Pick<Statement, "by">)[] = [];
  readonly #claims: {
    readonly stream: string;
    readonly seq: number;
    readonly hash: string;
    readonly isSurplus: boolean;
    readonly at: AuditProblem;
  }[] = [];
  /** The hashes of repeated records whose other copy was too old to be remembered, by `STREAM SEQ`. */
  readonly #uncompared = new Map<string, string>();
  #fragment: AuditProblem | undefined;
  #fragmentBytes = 0;
  #records = 0;
  #repeated = 0;
  #altered = 0;
  readonly #problems: AuditProblem[] = [];
  #problemCount = 0;
  readonly #signed: SignedCheck | undefined;

  constructor(signed: SignedCheck | undefined) {
    this.#signed = signed;
  }

  /** Yields each file with the splitter for its lines, and once more if repeated records have yet to be compared. */
  *readings(paths: readonly string[]): Generator<readonly [string, LineSplitter]> {
    const files = new Set(paths.flatMap(auditFilesOf));
    for (const file of files) {
      const { line, tornBytes } = yield* eachLine(file, this.#line.bind(this));
      const message = `the last line is incomplete: it has ${tornBytes} bytes and no line break`;
      if (tornBytes > 0) this.#report(problem({ file, line: line + 1, kind: "torn", message }));
      this.#settleFragment(0);
      for (const piece of this.#inFile.values()) this.#endPiece(piece);
    }
    if (this.#uncompared.size === 0) return;
    for (const file of files) yield* eachLine(file, this.#compare.bind(this));
  }

  #line(file: string, line: number, bytes: Buffer): void {
    if (bytes.length === 0) return;
    const text = bytes.toString("utf8");
    const link = parseLink(text);
    const record = link === undefined ? undefined : parseRecord(text);
    if (link === undefined || record === undefined) {
      this.#settleFragment(0);
      this.#fragment = problem({ file, line, kind: "unreadable", message: "this line is not an audit record" });
      this.#fragmentBytes = bytes.length;
      return;
    }
    this.#settleFragment(record["type"] === "stream" ? Number(record["torn_bytes"] ?? 0) : 0);
    this.#records++;
    if (link.original !== undefined) this.#altered++;
    const hash = link.original ?? lineHash(bytes);
    const state = this.#inFile.get(link.stream);
    const at = problem({ file, line, kind: "broken", stream: link.stream, seq: link.seq, message: "" });
    this.#signed?.record(text, record, link, hash, at);
    // After a crash, a device may repeat records of an earlier file. They must join the others like another file.
    if (state !== undefined && link.seq < state.firstSeq) this.#endPiece(state);
    if (state === undefined || link.seq < state.firstSeq) this.#first(link, hash, at);
    else if (!this.#next(state, link, hash, at)) return;
    // The content of a converted record is not covered by the chain.
    if (link.original === undefined) this.#control(record, link.stream, at);
  }

  report(): VerifyReport {
    for (const pieces of this.#streams.values()) {
      for (const [i, piece] of pieces.slice(1).entries()) {
        const at = problem({ ...piece.first, kind: "missing", stream: piece.stream, seq: piece.firstSeq, message: "" });
        this.#missing(at, (pieces[i]?.lastSeq ?? 0) + 1, piece.firstSeq - 1);
      }
    }
    for (const { stream, seq, hash, at } of this.#claims) this.#checkClaim(stream, seq, hash, at);
    this.#signed?.confirmEnds(
      this.#claims
        .filter(({ stream, seq, hash }) => this.#streams.get(stream)?.at(-1)?.recent.get(seq) === hash)
        .map(({ stream, seq, at }) => ({ by: at, stream, seq })),
    );
    const drops = this.#drops.filter((drop) => this.#signed?.believes(drop) ?? true);
    let dropped = 0;
    for (const gap of this.#gaps) {
      const explained = drops.some(
        (drop) => drop.stream === gap.stream && drop.fromSeq <= gap.fromSeq && drop.toSeq >= gap.toSeq,
      );
      if (explained) dropped += gap.toSeq - gap.fromSeq + 1;
      else this.#report(gap);
    }
    const streams = [...this.#streams].flatMap(([stream, pieces]) => {
      const last = pieces.at(-1);
      if (last === undefined) return [];
      return [{ stream, firstSeq: pieces[0]?.firstSeq ?? 0, lastSeq: last.lastSeq, head: last.head, end: last.end }];
    });
    const signed = this.#signed?.finish((found) => this.#report(found));
    return {
      records: this.#records - this.#repeated,
      repeated: this.#repeated,
      altered: this.#altered,
      dropped,
      absent: this.#absent(),
      streams,
      problems: this.#problems,
      problemCount: this.#problemCount,
      ...(signed && { signed }),
    };
  }

  #first(link: ParsedLink, hash: string, at: AuditProblem): void {
    const { stream, seq, prev } = link;
    if (seq === 1 && prev !== NO_RECORD) {
      this.#report({ ...at, message: "this is a stream's first record, but it refers to an earlier one" });
    }
    this.#inFile.set(stream, {
      stream,
      firstSeq: seq,
      firstPrev: prev,
      first: { file: at.file, line: at.line },
      lastSeq: seq,
      head: hash,
      end: "open",
      recent: new Map([[seq, hash]]),
    });
  }

  /** False for a repeated record. */
  #next(state: StreamPiece, link: ParsedLink, hash: string, at: AuditProblem): boolean {
    const { seq, prev } = link;
    if (seq <= state.lastSeq) {
      this.#again(state, link, hash, at);
      return false;
    }
    if (seq > state.lastSeq + 1) {
      this.#missing(at, state.lastSeq + 1, seq - 1);
    } else if (prev !== state.head) {
      this.#report({
        ...at,
        message: `record ${seq} does not follow record ${state.lastSeq}: that one was changed, or this one was added`,
      });
    }
    state.lastSeq = seq;
    state.head = hash;
    remember(state, seq, hash);
    return true;
  }

  /** `at` is the record after the gap. */
  #missing(at: AuditProblem, fromSeq: number, toSeq: number): void {
    const message = `records ${fromSeq} to ${toSeq} are missing`;
    this.#gaps.push({ ...at, kind: "missing", message, fromSeq, toSeq });
  }

  #endPiece(piece: StreamPiece): void {
    const { stream } = piece;
    const pieces = addPiece(this.#streams.get(stream) ?? [], piece, {
      broken: ({ first }, seq, message) => this.#report(problem({ ...first, kind: "broken", stream, seq, message })),
      repeated: (count) => {
        this.#repeated += count;
      },
      uncompared: (seq, hash) => this.#uncompared.set(`${stream} ${seq}`, hash),
    });
    this.#streams.set(stream, pieces);
    this.#inFile.delete(stream);
  }

  #compare(file: string, line: number, bytes: Buffer): void {
    const link = parseLink(bytes.toString("latin1"));
    const other = link && this.#uncompared.get(`${link.stream} ${link.seq}`);
    if (link === undefined || other === undefined || other === (link.original ?? lineHash(bytes))) return;
    const message = `record ${link.seq} is in two files, with different content`;
    this.#report({ ...link, file, line, kind: "broken", message });
  }

  /** Handles a record that was delivered again after a crash. */
  #again(state: StreamPiece, { seq, prev }: ParsedLink, hash: string, at: AuditProblem): void {
    if (state.recent.get(seq) !== hash) {
      const message = `record ${seq} is repeated after record ${state.lastSeq} with other content`;
      this.#report({ ...at, kind: "order", message });
    } else if (prev !== (state.recent.get(seq - 1) ?? prev)) {
      this.#report({ ...at, message: `record ${seq} does not follow the previous record in this file` });
    } else this.#repeated++;
  }

  #control(record: Readonly<Record<string, unknown>>, stream: string, at: AuditProblem): void {
    if (record["type"] !== "stream") return;
    const state = this.#inFile.get(stream);
    if (record["event"] === "end" && state !== undefined) {
      state.end = record["reason"] === "recovered" ? "recovered" : "closed";
    }
    if (record["event"] === "dropped") {
      const { stream: from, from_seq: fromSeq, to_seq: toSeq } = (record["dropped"] ?? {}) as Record<string, unknown>;
      this.#drops.push({ by: at, stream: String(from), fromSeq: Number(fromSeq), toSeq: Number(toSeq) });
    }
    if (record["event"] === "start" && Array.isArray(record["after"])) {
      for (const end of record["after"] as Record<string, unknown>[]) {
        const { stream: named, seq, hash, owner } = end;
        this.#claims.push({
          stream: String(named),
          seq: Number(seq),
          hash: String(hash),
          isSurplus: owner !== undefined,
          at,
        });
      }
    }
  }

  /**
   * A later stream recorded the end of this one. Streams that are completely absent may have been deleted by retention.
   */
  #checkClaim(stream: string, seq: number, hash: string, at: AuditProblem): void {
    const state = this.#streams.get(stream)?.at(-1);
    if (state === undefined) return;
    const named = { ...at, stream, seq };
    if (state.lastSeq < seq) {
      const message = `the stream ends with record ${state.lastSeq}, but according to a later stream it ended with record ${seq}`;
      this.#report({ ...named, kind: "truncated", message });
    } else if ((state.recent.get(seq) ?? hash) !== hash && this.#signed?.isRecoveredCopy(stream, seq) !== true) {
      this.#report({
        ...named,
        kind: "broken",
        message: `record ${seq} differs from the one that a later stream recorded`,
      });
    }
  }

  /** The named streams that are absent although an older one exists. Retention may delete a surplus stream first. */
  #absent(): readonly string[] {
    const present = [...this.#streams.keys()];
    const named = new Set(this.#claims.filter(({ isSurplus }) => !isSurplus).map(({ stream }) => stream));
    return [...named]
      .filter((stream) => !this.#streams.has(stream) && present.some((one) => numberOf(one) < numberOf(stream)))
      .sort();
  }

  /** A torn line is no problem if the next record says that a crash caused it. */
  #settleFragment(explainedBytes: number): void {
    const fragment = this.#fragment;
    this.#fragment = undefined;
    if (fragment !== undefined && this.#fragmentBytes > explainedBytes) this.#report(fragment);
  }

  #report(one: AuditProblem): void {
    this.#problemCount++;
    if (this.#problems.length >= KEPT_PROBLEMS) return;
    const { file, line, kind, stream, seq, message } = one;
    this.#problems.push({ file, line, kind, stream, seq, message });
  }
}

/** Yields the file to be read, and returns the number of its last whole line and the length of what follows it. */
function* eachLine(file: string, onLine: (file: string, line: number, bytes: Buffer) => void) {
  let line = 0;
  const splitter = new LineSplitter((lines) => {
    for (const bytes of wholeLines(lines)) onLine(file, ++line, bytes.subarray(0, -1));
  });
  yield [file, splitter] as const;
  return { line, tornBytes: splitter.rest.length };
}

function problem(
  parts: Pick<AuditProblem, "file" | "line" | "kind" | "message"> & Partial<AuditProblem>,
): AuditProblem {
  return { stream: "", seq: 0, ...parts };
}
