/** The options and the result of a verification. */
import type { AuditHeads } from "./signing/heads.ts";

export interface VerifyOptions {
  /** The cluster's keys and heads, exported before the files were copied. Without them only the chains are checked. */
  readonly heads?: AuditHeads | undefined;
  /** Nodes whose records must be among the files. Other nodes are checked if the files have one of their streams. */
  readonly nodes?: readonly string[] | undefined;
  /** The path of the device that wrote the files, if their names do not show it. */
  readonly device?: string | undefined;
  /** The files are an excerpt, so records that the heads name may be absent. */
  readonly partial?: boolean | undefined;
}

export interface SignedReport {
  /** The number of valid signatures. */
  readonly signatures: number;
  /** The number of records that no signature or head confirms. */
  readonly unsigned: number;
  /** The number of records that retention has deleted, according to the signed markers beside the segments. */
  readonly expired: number;
  /** Nodes that have heads, but no records in the files. */
  readonly uncheckedNodes: readonly string[];
}

export interface VerifiedStream {
  readonly stream: string;
  readonly firstSeq: number;
  readonly lastSeq: number;
  /** SHA-256 of the last record. */
  readonly head: string;
  /** `closed` or `recovered`, as the last record says. `open`: there is no last record, so the tail may be missing. */
  readonly end: "closed" | "recovered" | "open";
}

export interface AuditProblem {
  /** Empty if a whole stream is missing. */
  readonly file: string;
  /** The number of the line, from 1, or 0 for the file as a whole. */
  readonly line: number;
  /**
   * `unreadable`: not a record. `broken`: the previous record was changed or replaced. `missing`: numbers are skipped.
   * `order`: a number is repeated. `torn`: an incomplete last line. `truncated`: the stream continued beyond this
   * point. `forged`: a signature or a head contradicts the records.
   */
  readonly kind: "unreadable" | "broken" | "missing" | "order" | "torn" | "truncated" | "forged";
  readonly stream: string;
  readonly seq: number;
  readonly message: string;
}

export interface VerifyReport {
  readonly records: number;
  /** Identical repeated records, which a device received again after a crash. */
  readonly repeated: number;
  /** Records that a device received in another form. Their position is checked, but not their content. */
  readonly altered: number;
  /** Records that were deleted before a device had received them, as the stream itself says. */
  readonly dropped: number;
  /** Streams that a later one names and that are absent although older ones exist: deleted, or in a missing file. */
  readonly absent: readonly string[];
  readonly streams: readonly VerifiedStream[];
  /** The problems that were found, at most a hundred. `problemCount` has the total. */
  readonly problems: readonly AuditProblem[];
  readonly problemCount: number;
  /** Present if the cluster's keys and heads were given. */
  readonly signed?: SignedReport;
}
