/**
 * The checks that need the cluster's keys and heads. Signatures and heads show that records are the original ones.
 * Heads also show what must be present: for a node's segments all that has not expired, and for a device's files what
 * the device has received.
 */
import { readdirSync } from "node:fs";
import { basename, dirname } from "node:path";
import { ConfirmedRuns } from "./confirmed-runs.ts";
import { signedExpiries } from "./signing/expiry-marker.ts";
import type { AuditHeads, AuditPublicKey, DeviceMark, RecordMark, StreamHeads } from "./signing/heads.ts";
import { signatureCheck } from "./signing/signature.ts";
import type { ParsedLink } from "./stream/chain.ts";
import { segmentsOf } from "./stream/names.ts";
import type { AuditProblem, SignedReport, VerifyOptions } from "./verify-report.ts";

type Place = Pick<AuditProblem, "file" | "line">;

/** The records of one stream in the node's segments, or in the files of a device. */
interface Extent {
  first: Place & { readonly seq: number; readonly time: string };
  last: Place & { readonly seq: number };
  /** The first record that claims to be in a device's own form. */
  altered?: Place & { readonly seq: number };
}

interface Seen {
  own?: Extent;
  copy?: Extent;
  readonly runs: ConfirmedRuns;
  /** The first record that contradicts a signature or a head. */
  refuted?: Place & { readonly seq: number; readonly reason: string };
}

/** A statement in a record of the stream `by`, which counts only if that record is confirmed. */
export interface Statement {
  readonly by: { readonly stream: string; readonly seq: number };
  readonly stream: string;
  readonly seq: number;
}

/** A record is written a moment after the time that it states. */
const ROTATION_MARGIN_MS = 250;
const NOWHERE: Place = { file: "", line: 0 };

export class SignedCheck {
  readonly #options: VerifyOptions;
  readonly #heads: ReadonlyMap<string, StreamHeads>;
  readonly #check: ReturnType<typeof signatureCheck>;
  readonly #seen = new Map<string, Seen>();
  readonly #keys: readonly AuditPublicKey[];
  /** Says for each file whether it is a node's segment. */
  readonly #files = new Map<string, boolean>();
  #signatures = 0;

  /** Throws a `RangeError` if the options name a node or a device that the heads do not know. */
  constructor(heads: AuditHeads, options: VerifyOptions) {
    this.#options = options;
    this.#heads = new Map(heads.streams.map((entry) => [entry.stream, entry]));
    this.#keys = heads.keys;
    this.#check = signatureCheck(heads.keys);
    const unknown = options.nodes?.find((name) => !heads.streams.some(({ node }) => node === name));
    if (unknown !== undefined) throw new RangeError(`the heads have no stream of a node named ${unknown}`);
    const { device: path } = options;
    if (path !== undefined && !heads.streams.some(({ devices }) => devices.some((mark) => isAt(mark, path)))) {
      throw new RangeError(`the heads have no device at ${path}`);
    }
  }

  /** Takes every record, also repeated ones. `hash` is that of the line in the node's own stream. */
  record(text: string, record: Readonly<Record<string, unknown>>, link: ParsedLink, hash: string, at: Place): void {
    const { stream, seq } = link;
    const seen = this.#extend(link, String(record["time"]), at);
    const known = this.#heads.get(stream);
    const matches = (mark: RecordMark | undefined): boolean => mark?.seq === seq && mark.hash === hash;
    const differs = (mark: RecordMark | undefined): boolean => mark?.seq === seq && mark.hash !== hash;
    // After a power failure, a device can have other records than the node beyond the head.
    const isOwn = this.#files.get(at.file) === true;
    const endDiffers = differs(known?.end) && (isOwn || known?.end?.recovered !== true);
    if (differs(known?.head) || endDiffers || (!isOwn && known?.devices.some(differs) === true)) {
      refute(seen, at, seq, `record ${seq} differs from the one that the cluster knows`);
    } else if (matches(known?.head) || matches(known?.end)) {
      seen.runs.confirm(seq);
    }
    if (record["type"] !== "stream" || record["event"] !== "signed" || link.original !== undefined) return;
    const verdict = this.#check(text, record, link);
    if (verdict === "valid") {
      this.#signatures++;
      seen.runs.confirm(seq);
    } else {
      const fault = verdict === "invalid" ? "does not match" : "is not by a key of this cluster";
      refute(seen, at, seq, `the signature in record ${seq} ${fault}`);
    }
  }

  /** Confirms the streams whose ends are named by confirmed records. `ends` must have matched the records. */
  confirmEnds(ends: readonly Statement[]): void {
    const newestFirst = ends.toSorted((a, b) => Number.parseInt(b.by.stream, 10) - Number.parseInt(a.by.stream, 10));
    for (const { by, stream, seq } of newestFirst) {
      if (this.#confirms(by)) this.#seen.get(stream)?.runs.confirm(seq);
    }
  }

  /** True if the statement is confirmed, or is about a stream without any confirmed record. */
  believes({ by, stream }: Omit<Statement, "seq">): boolean {
    return this.#confirms(by) || this.#seen.get(stream)?.runs.confirmed === 0;
  }

  /** True if only a device's files have the stream, and the node ended it with the record `seq` after a crash. */
  isRecoveredCopy(stream: string, seq: number): boolean {
    const end = this.#heads.get(stream)?.end;
    return end?.recovered === true && end.seq === seq && this.#seen.get(stream)?.own === undefined;
  }

  /** Call it once, after the last record. */
  finish(report: (problem: AuditProblem) => void): SignedReport {
    let unsigned = 0;
    for (const [stream, { own, copy, runs, refuted }] of this.#seen) {
      const { confirmed } = runs;
      const first = Math.min(own?.first.seq ?? Infinity, copy?.first.seq ?? Infinity);
      unsigned += runs.unconfirmed;
      if (own?.altered !== undefined) report(alteredProblem(stream, own.altered));
      if (refuted === undefined) continue;
      const seq = confirmed < refuted.seq ? Math.max(first, confirmed + 1) : refuted.seq;
      const message = `stream ${stream} is not authentic from record ${seq} on: ${refuted.reason}`;
      report({ file: refuted.file, line: refuted.line, kind: "forged", stream, seq, message });
    }
    const expiries = this.#expiries();
    const all = [...this.#heads.values()];
    const unchecked = new Set(all.map(({ node }) => node));
    for (const id of new Set(all.map(({ member }) => member))) {
      const entries = all.filter(({ member }) => member === id);
      const has = (kind: "own" | "copy"): boolean => entries.some(({ stream }) => this.#seen.get(stream)?.[kind]);
      const hasOwn = has("own") || entries.some(({ stream }) => expiries.has(stream));
      const demanded = this.#isDemanded(entries) && !hasOwn && !has("copy");
      const hasSegments = [...this.#files.values()].includes(true);
      if (hasOwn || (demanded && hasSegments)) this.#checkSegments(entries, expiries, report);
      if (has("copy") || (demanded && !hasSegments)) this.#checkCopies(entries, report);
      if (demanded || hasOwn || has("copy")) unchecked.delete(entries[0]?.node ?? "");
    }
    const expired = [...expiries.values()].reduce((sum, seq) => sum + seq, 0);
    return { signatures: this.#signatures, unsigned, expired, uncheckedNodes: [...unchecked].sort() };
  }

  /** Returns the last expired record of each stream, from the markers beside the segments. */
  #expiries(): ReadonlyMap<string, number> {
    const directories = new Set([...this.#files].flatMap(([file, isSegment]) => (isSegment ? [dirname(file)] : [])));
    const names = [...directories].flatMap((directory) => readdirSync(directory));
    const expiries = signedExpiries(names, this.#keys).toSorted((a, b) => a.toSeq - b.toSeq);
    return new Map(expiries.map(({ stream, toSeq }) => [stream, toSeq]));
  }

  #confirms({ stream, seq }: Statement["by"]): boolean {
    return this.#seen.get(stream)?.runs.isConfirmed(seq) === true;
  }

  #extend({ stream, seq, original }: ParsedLink, time: string, { file, line }: Place): Seen {
    const isSegment = this.#files.getOrInsertComputed(file, () => segmentsOf([basename(file)]).length > 0);
    const seen = this.#seen.getOrInsertComputed(stream, () => ({ runs: new ConfirmedRuns() }));
    seen.runs.add(seq);
    const here = { file, line, seq, time };
    const kind = isSegment ? "own" : "copy";
    const extent = seen[kind] ?? { first: here, last: here };
    seen[kind] = extent;
    if (seq < extent.first.seq) extent.first = here;
    if (seq > extent.last.seq) extent.last = here;
    if (original !== undefined && seq < (extent.altered?.seq ?? Infinity)) extent.altered = here;
    return seen;
  }

  /** True if the options name the node of `entries`, and they belong to the latest member with that name. */
  #isDemanded([entry]: readonly StreamHeads[]): boolean {
    if (entry === undefined || this.#options.nodes?.includes(entry.node) !== true) return false;
    const named = [...this.#heads.values()].filter(({ node }) => node === entry.node);
    return named.reduce((latest, one) => (one.time > latest.time ? one : latest)).member === entry.member;
  }

  #checkSegments(
    entries: readonly StreamHeads[],
    expiries: ReadonlyMap<string, number>,
    report: (problem: AuditProblem) => void,
  ): void {
    if (this.#options.partial === true) return;
    for (const entry of entries) {
      const { stream } = entry;
      const expired = Math.max(entry.expired_seq, expiries.get(stream) ?? 0);
      const extent = this.#seen.get(stream)?.own;
      const due = lastKnown(entry);
      if (extent === undefined) {
        if (due > expired) report(missingProblem(entry, NOWHERE, expired + 1, due));
        continue;
      }
      if (due > 0 && extent.first.seq > expired + 1) {
        report(missingProblem(entry, extent.first, expired + 1, extent.first.seq - 1));
      }
      if (extent.last.seq < due) report(this.#truncated(stream, extent, due));
    }
  }

  #checkCopies(entries: readonly StreamHeads[], report: (problem: AuditProblem) => void): void {
    const devices = this.#devicesOf(entries);
    const starts = entries.flatMap(({ stream }) => this.#seen.get(stream)?.copy?.first.time ?? []);
    const beginMs = starts.length === 0 ? 0 : Math.min(...starts.map(Date.parse)) + ROTATION_MARGIN_MS;
    for (const entry of entries) {
      const { stream } = entry;
      const extent = this.#seen.get(stream)?.copy;
      const marks = entry.devices.filter((mark) => devices.has(deviceId(mark)));
      // The files may be those of any of these devices, so only what all have received is due.
      const received = marks.length < devices.size ? 0 : Math.min(...marks.map(({ seq }) => seq));
      const due = devices.size === 0 ? lastKnown(entry) : received;
      const unaltered = devices.size > 0 && !marks.some(({ alters }) => alters);
      if (unaltered && extent?.altered !== undefined && extent.altered.seq <= due) {
        report(alteredProblem(stream, extent.altered));
      }
      if (this.#options.partial === true) continue;
      if (extent !== undefined) {
        if (extent.last.seq < due) report(this.#truncated(stream, extent, due));
      } else if (devices.size > 0 && due > 0 && !marks.some(({ time }) => Date.parse(time) < beginMs)) {
        report(missingProblem(entry, NOWHERE, 1, due));
      }
    }
  }

  /** A chain that was recomputed without its signatures is shorter too, so the message names the unsigned rest. */
  #truncated(stream: string, { first, last: { file, line, seq } }: Extent, due: number): AuditProblem {
    const unsignedFrom = Math.max(first.seq, (this.#seen.get(stream)?.runs.confirmed ?? 0) + 1);
    const rest = unsignedFrom > seq ? "" : `; it is unsigned from record ${unsignedFrom} on`;
    const message = `records ${seq + 1} to ${due} of stream ${stream} are missing: it was cut or rewritten, or this is an older copy${rest}`;
    return { file, line, kind: "truncated", stream, seq: seq + 1, message };
  }

  /** The devices that can have written the files: the chosen one, or those whose file has such a name, or else all. */
  #devicesOf(entries: readonly StreamHeads[]): ReadonlySet<string> {
    const { device: path } = this.#options;
    const marks = entries.flatMap(({ devices }) => devices).filter((mark) => path === undefined || isAt(mark, path));
    const names = [...this.#files.keys()].map((file) => basename(file));
    const named = marks.filter(({ file }) => file !== "" && names.some((name) => name.startsWith(basename(file))));
    return new Set((named.length > 0 ? named : marks).map(deviceId));
  }
}

function isAt({ device }: DeviceMark, path: string): boolean {
  return device === path || device === `${path}/`;
}

function deviceId({ device, file }: DeviceMark): string {
  return `${device} ${file}`;
}

function lastKnown({ head, end }: StreamHeads): number {
  return Math.max(head?.seq ?? 0, end?.seq ?? 0);
}

function refute(seen: Seen, { file, line }: Place, seq: number, reason: string): void {
  if (seq < (seen.refuted?.seq ?? Infinity)) seen.refuted = { file, line, seq, reason };
}

function alteredProblem(stream: string, { file, line, seq }: Place & { readonly seq: number }): AuditProblem {
  const message = `record ${seq} of stream ${stream} is marked as converted for a device, but the node did not convert it`;
  return { file, line, kind: "forged", stream, seq, message };
}

function missingProblem(
  { stream, node }: StreamHeads,
  { file, line }: Place,
  seq: number,
  toSeq: number,
): AuditProblem {
  const message = `records ${seq} to ${toSeq} of stream ${stream} of node ${node} are missing`;
  return { file, line, kind: "missing", stream, seq, message };
}
