/** A mark: the leader's signed word on how far its timeline is complete. `docs/formats/timelines.md` has every byte. */
import type { ByteReader, ByteWriter } from "@strongroom/runtime";
import { indexDigits, type LogPosition, readPosition, writePosition } from "../log/log-position.ts";
import { compactTime } from "../store/backup-name.ts";
import type { BackupStore } from "../store/backup-store.ts";
import type { ClockHistory, ClockReading, ClockSpan } from "./clock-history.ts";
import {
  decodeSignedFile,
  encodeSignedFile,
  FileDamagedError,
  MAX_SIGNED_FILE_BYTES,
  type Signed,
  type Signer,
} from "./signed-file.ts";
import { readWhole } from "./small-files.ts";
import { memberAt, type OwnedRecord, readOwnedRecord, writeOwnedRecord } from "./timeline-record.ts";

export interface Mark {
  /** The end of the archive. */
  readonly position: LogPosition;
  /** No write after `position` was acknowledged before this log time. */
  readonly completeMs: number;
  /** The cluster has stopped, and can have written more only if it was started again. */
  readonly isClosing: boolean;
  readonly clock: ClockHistory;
}

/** A mark repeats its timeline's record, so a store that loses the record does not turn a copy into an original. */
export type OwnedMark = Mark & OwnedRecord;

/** A shipper writes a mark's file this often. */
export const MARK_EVERY_MS = 60_000;

const CONTEXT = "strongroom mark 1";
const NAME = /^(\d{16})-[\dT.]{19}Z(?:\.stopped)?\.mark$/;
const SPAN_KINDS = ["shown", "unseen", "unknown"] as const satisfies readonly ClockSpan["kind"][];

/** The folder with the marks of `owner`. */
export function markFolder(store: BackupStore, owner: string): BackupStore {
  return store.folder(`marks-${owner}`);
}

/** The names sort like the marks. */
export function markFileName({ position, completeMs, isClosing }: Mark): string {
  return `${indexDigits(position.index)}-${compactTime(completeMs)}${isClosing ? ".stopped" : ""}.mark`;
}

/** Orders marks by their index first, because the log time of an idle node can fall at its restart. */
export function compareMarks(a: Mark, b: Mark): number {
  return a.position.index - b.position.index || a.completeMs - b.completeMs || +a.isClosing - +b.isClosing;
}

/** Returns the names of the marks in `folder`, the newest first. */
export async function listMarks(folder: BackupStore, signal: AbortSignal): Promise<string[]> {
  const names: string[] = [];
  for await (const name of folder.namesAfter("", signal)) if (NAME.test(name)) names.push(name);
  return names.sort().reverse();
}

/** Throws `FileDamagedError` and `BackupStoreError`. */
export async function readMark(folder: BackupStore, name: string, signal: AbortSignal): Promise<Signed<OwnedMark>> {
  const mark = decodeMark(await readWhole(folder, { name, maxBytes: MAX_SIGNED_FILE_BYTES }, signal));
  if (markFileName(mark) !== name) throw new FileDamagedError("it is not the mark that its name says");
  return mark;
}

export function encodeMark(mark: OwnedMark, signer: Signer): Uint8Array {
  const write = (writer: ByteWriter): void => {
    const writeReading = ({ logMs, wallMs }: ClockReading) => writer.u48(logMs).u48(wallMs);
    writeOwnedRecord(writer, mark);
    writePosition(writer, mark.position).u48(mark.completeMs).u8(+mark.isClosing);
    writeReading(mark.clock.last).u8(mark.clock.spans.length);
    for (const { kind, from, to } of mark.clock.spans) {
      writer.u8(SPAN_KINDS.indexOf(kind));
      writeReading(from);
      writeReading(to);
    }
  };
  return encodeSignedFile(CONTEXT, write, signer);
}

/** Does not check the MAC. Throws `FileDamagedError`. */
export function decodeMark(file: Uint8Array): Signed<OwnedMark> {
  return decodeSignedFile(file, CONTEXT, (reader: ByteReader) => {
    const reading = (): ClockReading => ({ logMs: reader.u48(), wallMs: reader.u48() });
    const span = (): ClockSpan => ({ kind: memberAt(SPAN_KINDS, reader.u8()), from: reading(), to: reading() });
    return {
      ...readOwnedRecord(reader),
      position: readPosition(reader),
      completeMs: reader.u48(),
      isClosing: reader.u8() === 1,
      clock: { last: reading(), spans: Array.from({ length: reader.u8() }, span) },
    };
  });
}
