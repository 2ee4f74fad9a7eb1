/** What the cluster knows of its audit streams, in the form of `sys/audit-heads` and of the file for an auditor. */
import { createPublicKey } from "node:crypto";
import { orUndefined, StrongroomError } from "@strongroom/runtime";

/** The cluster keeps the heads of this number of streams: those that changed last. */
export const MAX_HEADS = 2048;

export interface AuditPublicKey {
  /** The name of the key in signed records. */
  readonly id: string;
  /** An Ed25519 key in PEM. */
  readonly public_key: string;
}

/** A record, by its number and the SHA-256 of its line. */
export interface RecordMark {
  readonly seq: number;
  readonly hash: string;
}

/** The last record of a stream that a device has certainly received. */
export interface DeviceMark extends RecordMark {
  /** The device's path, such as `file/`. */
  readonly device: string;
  /** The `file_path` of a file device, otherwise empty. */
  readonly file: string;
  /** The device had received the node's records from before this time when it received this one. */
  readonly time: string;
  /** True if the device may have received records of the stream in another form. */
  readonly alters: boolean;
}

/** The last record of a finished stream. */
export interface EndMark extends RecordMark {
  /** True if the record was written after a crash. A device can have records that a power failure took from the node. */
  readonly recovered: boolean;
}

export interface StreamHeads {
  readonly stream: string;
  readonly node: string;
  /** `CLUSTER_ID/NODE_ID`. A node that joins again, or is restored, keeps its name but is another member. */
  readonly member: string;
  /** The time of the last change of this entry. */
  readonly time: string;
  /** The latest record that the stream's worker reported. */
  readonly head?: RecordMark;
  /** The last record of a finished stream, as the node found it on its disk. */
  readonly end?: EndMark;
  /** The records up to this one had expired when the cluster learned of the stream. */
  readonly expired_seq: number;
  readonly devices: readonly DeviceMark[];
}

export interface AuditHeads {
  readonly version: 1;
  readonly keys: readonly AuditPublicKey[];
  readonly streams: readonly StreamHeads[];
}

/** A text is not an export of the cluster's keys and heads. */
class HeadsFormatError extends StrongroomError {
  readonly code = "invalid_audit_heads";
}

type Members = Readonly<Record<string, unknown>>;

/** Parses what `strongroom audit heads` wrote. Throws an error with the code `invalid_audit_heads`. */
export function parseHeads(text: string): AuditHeads {
  const parsed: unknown = orUndefined(() => JSON.parse(text));
  if (parsed === undefined) throw new HeadsFormatError("the audit heads are not JSON");
  const { version, keys, streams } = members(parsed);
  if (version !== 1) throw new HeadsFormatError("this is not version 1 of the output of strongroom audit heads");
  if (!isListOf(keys, isKey) || keys.length === 0) throw new HeadsFormatError("the audit heads have no valid key");
  if (!isListOf(streams, isStream)) throw new HeadsFormatError("the audit heads have an invalid stream");
  return parsed as AuditHeads;
}

function members(value: unknown): Members {
  return typeof value === "object" && value !== null ? (value as Members) : {};
}

function isListOf(value: unknown, isValid: (item: Members) => boolean): value is readonly unknown[] {
  return Array.isArray(value) && value.every((item) => isValid(members(item)));
}

function areStrings(...values: readonly unknown[]): boolean {
  return values.every((value) => typeof value === "string");
}

function isKey({ id, public_key }: Members): boolean {
  const key = orUndefined(() => createPublicKey(String(public_key)));
  return areStrings(id, public_key) && key?.asymmetricKeyType === "ed25519";
}

function isMark({ seq, hash }: Members): boolean {
  return Number.isSafeInteger(seq) && areStrings(hash);
}

function isStream({ stream, node, member, time, head, end, expired_seq, devices }: Members): boolean {
  return (
    areStrings(stream, node, member, time) &&
    Number.isSafeInteger(expired_seq) &&
    [head, end].every((mark) => mark === undefined || isMark(members(mark))) &&
    isListOf(devices, (mark) => isMark(mark) && areStrings(mark["device"], mark["file"], mark["time"]))
  );
}
