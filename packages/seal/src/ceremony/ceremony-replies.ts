/** The encoding of replies between members. docs/formats/barrier.md has the bytes. */
import { type ByteReader, type ByteWriter, fromUtf8, utf8 } from "@strongroom/runtime";
import { SealedMessageError } from "../errors.ts";
import {
  type CeremonyCounts,
  type CeremonyReply,
  REFUSALS,
  type RekeyOutcome,
  type RekeyStatus,
} from "./ceremony-messages.ts";
import type { CeremonyView } from "./ceremony-view.ts";
import { readProof, writeProof } from "./member-proof.ts";
import { copy, decodeMessage, oneOf, readText, startMessage } from "./message-codec.ts";

const KIND = {
  begun: 1,
  counts: 2,
  taken: 3,
  complete: 4,
  proof: 5,
  done: 6,
  refused: 7,
  rekey: 8,
  "rekey-taken": 9,
  views: 10,
  answer: 12,
} as const;
/** A `complete` with the result of a migration, for members that asked for one. */
const MIGRATED = 11;
/** In the order of their codes. */
const OUTCOMES: readonly RekeyOutcome[] = ["collecting", "made", "committed", "unknown"];
const FINGERPRINT_BYTES_MAX = 128;
const MIGRATION_BYTES_MAX = 4096;

export function encodeReply(reply: CeremonyReply): Uint8Array {
  const isMigration = reply.type === "complete" && reply.migration !== undefined;
  const writer = startMessage(isMigration ? MIGRATED : KIND[reply.type]);
  switch (reply.type) {
    case "done":
      break;
    case "begun":
      writer.bytes(reply.nonce).bytes(reply.barrierId).bytes(reply.publicKey);
      break;
    case "counts":
      writeCounts(writer, reply.counts);
      break;
    case "taken":
      writeCounts(writer, reply.counts);
      writer.u8(reply.index).u8(reply.duplicate ? 1 : 0);
      break;
    case "complete":
      writeCounts(writer, reply.counts);
      writer.u8(reply.index);
      for (const ids of [reply.opened, reply.failed]) {
        writer.u16(ids.length);
        for (const id of ids) writer.u64(id);
      }
      if (reply.migration !== undefined) writer.bytes(utf8(reply.migration));
      break;
    case "proof":
      writer.u8(reply.open ? 1 : 0);
      writeProof(writer, reply.proof);
      break;
    case "rekey":
      writeRekeyStatus(writer, reply.status);
      writePgp(writer, reply.status, []);
      break;
    case "rekey-taken":
      writeRekeyStatus(writer, reply.status);
      writer.u8(OUTCOMES.indexOf(reply.outcome)).bytes(reply.sealedShares);
      writePgp(writer, reply.status, reply.pgpShares);
      break;
    case "views":
      writer.bytes(utf8(JSON.stringify(reply.views)));
      break;
    case "answer":
      writer.bytes(reply.sealed);
      break;
    case "refused":
      writer.u8(REFUSALS.indexOf(reply.reason));
      break;
  }
  return writer.finish();
}

/** Decodes a reply. Throws `SealedMessageError` for an invalid reply. */
export function decodeReply(bytes: Uint8Array): CeremonyReply {
  return decodeMessage(bytes, readReply);
}

function readReply(kind: number, reader: ByteReader): CeremonyReply {
  switch (kind) {
    case KIND.begun:
      return { type: "begun", nonce: copy(reader), barrierId: copy(reader), publicKey: copy(reader) };
    case KIND.counts:
      return { type: "counts", counts: readCounts(reader) };
    case KIND.taken:
      return { type: "taken", counts: readCounts(reader), index: reader.u8(), duplicate: reader.u8() === 1 };
    case KIND.complete:
      return readComplete(reader);
    case MIGRATED:
      return { ...readComplete(reader), migration: readText(reader, MIGRATION_BYTES_MAX) };
    case KIND.proof:
      return { type: "proof", open: reader.u8() === 1, proof: readProof(reader) };
    case KIND.done:
      return { type: "done" };
    case KIND.rekey: {
      const status = readRekeyStatus(reader);
      const { backup, pgpFingerprints } = readPgp(reader);
      return { type: "rekey", status: { ...status, backup, pgpFingerprints } };
    }
    case KIND["rekey-taken"]: {
      const status = readRekeyStatus(reader);
      const made = { outcome: oneOf(OUTCOMES, reader.u8()), sealedShares: copy(reader) };
      const { backup, pgpFingerprints, pgpShares } = readPgp(reader);
      return { type: "rekey-taken", status: { ...status, backup, pgpFingerprints }, ...made, pgpShares };
    }
    case KIND.views:
      return { type: "views", views: readViews(reader) };
    case KIND.answer:
      return { type: "answer", sealed: copy(reader) };
    case KIND.refused:
      return { type: "refused", reason: oneOf(REFUSALS, reader.u8()) };
    default:
      throw new SealedMessageError();
  }
}

function readComplete(reader: ByteReader): Extract<CeremonyReply, { type: "complete" }> {
  return {
    type: "complete",
    counts: readCounts(reader),
    index: reader.u8(),
    opened: readIds(reader),
    failed: readIds(reader),
  };
}

type PlainRekeyStatus = Omit<RekeyStatus, "backup" | "pgpFingerprints">;

function writeRekeyStatus(writer: ByteWriter, status: PlainRekeyStatus): void {
  const { nonce, shares, threshold, progress, required, verify, verificationNonce, verificationProgress } = status;
  writer
    .bytes(nonce)
    .u8(shares)
    .u8(threshold)
    .u8(progress)
    .u8(required)
    .u8(verify ? 1 : 0);
  writer.bytes(verificationNonce).u8(verificationProgress);
}

function readRekeyStatus(reader: ByteReader): PlainRekeyStatus {
  return {
    nonce: copy(reader),
    shares: reader.u8(),
    threshold: reader.u8(),
    progress: reader.u8(),
    required: reader.u8(),
    verify: reader.u8() === 1,
    verificationNonce: copy(reader),
    verificationProgress: reader.u8(),
  };
}

/** Writes nothing without PGP keys. */
function writePgp(
  writer: ByteWriter,
  { backup, pgpFingerprints }: RekeyStatus,
  pgpShares: readonly Uint8Array[],
): void {
  if (pgpFingerprints.length === 0) return;
  writer.u8(backup ? 1 : 0).u8(pgpFingerprints.length);
  for (const fingerprint of pgpFingerprints) writer.bytes(utf8(fingerprint));
  writer.u8(pgpShares.length);
  for (const share of pgpShares) writer.bytes(share);
}

function readPgp(reader: ByteReader): Pick<RekeyStatus, "backup" | "pgpFingerprints"> & { pgpShares: Uint8Array[] } {
  if (reader.remaining === 0) return { backup: false, pgpFingerprints: [], pgpShares: [] };
  return {
    backup: reader.u8() === 1,
    pgpFingerprints: Array.from({ length: reader.u8() }, () => readText(reader, FINGERPRINT_BYTES_MAX)),
    pgpShares: Array.from({ length: reader.u8() }, () => copy(reader)),
  };
}

/** Members trust each other's views: they are shown, and decide nothing. */
function readViews(reader: ByteReader): CeremonyView[] {
  try {
    const views: unknown = JSON.parse(fromUtf8(reader.bytes()));
    if (Array.isArray(views)) return views as CeremonyView[];
  } catch (cause) {
    throw new SealedMessageError({ cause });
  }
  throw new SealedMessageError();
}

function writeCounts(writer: ByteWriter, { progress, threshold, shares }: CeremonyCounts): void {
  writer.u8(progress).u8(threshold).u8(shares);
}

function readCounts(reader: ByteReader): CeremonyCounts {
  return { progress: reader.u8(), threshold: reader.u8(), shares: reader.u8() };
}

function readIds(reader: ByteReader): number[] {
  return Array.from({ length: reader.u16() }, () => reader.u64());
}
