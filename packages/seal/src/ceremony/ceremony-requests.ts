/** The encoding of requests between members. docs/formats/barrier.md has the bytes. */
import { type ByteReader, type ByteWriter, utf8 } from "@strongroom/runtime";
import { SealedMessageError } from "../errors.ts";
import type { PgpKey } from "../pgp.ts";
import type { CeremonySelector } from "./ceremony-journal.ts";
import type { CeremonyRequest, GivenShare, RekeyOptions, TokenEncoding } from "./ceremony-messages.ts";
import type { CeremonyKind } from "./ceremony-view.ts";
import { readProof, writeProof } from "./member-proof.ts";
import { copy, decodeMessage, oneOf, readText, startMessage } from "./message-codec.ts";

/** The kinds of requests without fields. */
const BARE_KIND = {
  begin: 1,
  status: 3,
  "rekey-status": 9,
  "rekey-cancel": 10,
  "rekey-key": 11,
  "rekey-restart-verification": 13,
  "root-cancel": 17,
  "root-key": 18,
  running: 21,
} as const;
const KIND = {
  ...BARE_KIND,
  prove: 5,
  deliver: 6,
  stage: 7,
  "rekey-begin": 8,
  "rekey-share": 12,
  "client-share": 14,
  withdraw: 15,
  "root-begin": 16,
  "root-share": 19,
  look: 20,
  "migration-share": 23,
  "try-seal": 24,
  "keep-answer": 25,
  "find-answer": 26,
} as const;
const TYPES = Object.keys(KIND) as (keyof typeof KIND)[];
/** A `rekey-begin` with PGP keys or labels. */
const REKEY_BEGIN_WITH = 22;
/** In the order of their codes. */
const PHASES = ["approve", "verify"] as const;
const KINDS: readonly CeremonyKind[] = ["unseal", "rekey", "generate-root"];
/** Longer than any address, label, id or fingerprint. */
const TEXT_BYTES_MAX = 256;

export function encodeRequest(request: CeremonyRequest): Uint8Array {
  if (request.type === "rekey-begin") return encodeRekeyBegin(request);
  const writer = startMessage(KIND[request.type]);
  if (isBare(request.type)) return writer.finish();
  switch (request.type) {
    case "rekey-share":
    case "client-share":
    case "migration-share":
    case "root-share":
      if (request.type === "rekey-share") writer.u8(PHASES.indexOf(request.phase));
      writer.bytes(request.nonce);
      writeProof(writer, request.proof);
      writer.bytes(request.sealedShare);
      if (request.type === "client-share" || request.type === "migration-share") writer.bytes(utf8(request.client));
      break;
    case "withdraw":
      writer.bytes(utf8(request.client));
      break;
    case "prove":
      writer.bytes(request.nonce).bytes(request.barrierId);
      break;
    case "deliver":
    case "stage":
      writer.bytes(request.nonce).bytes(request.sealedRootKey);
      break;
    case "try-seal":
      writer.bytes(request.record);
      break;
    case "keep-answer":
      writer.bytes(request.id).bytes(utf8(request.owner)).bytes(request.sealed);
      break;
    case "find-answer":
      writer.bytes(request.id);
      break;
    case "root-begin":
      writeEncoding(writer, request.encoding);
      break;
    case "look":
      writeSelector(writer, request.selector);
      writer.u32(request.after).u32(request.waitMs);
      break;
  }
  return writer.finish();
}

/** Decodes a request. Throws `SealedMessageError` for an invalid request. */
export function decodeRequest(bytes: Uint8Array): CeremonyRequest {
  return decodeMessage(bytes, readRequest);
}

function readRequest(kind: number, reader: ByteReader): CeremonyRequest {
  const type = kind === REKEY_BEGIN_WITH ? "rekey-begin" : TYPES.find((each) => KIND[each] === kind);
  if (isBare(type)) return { type };
  switch (type) {
    case "root-share":
      return { type, ...readShare(reader) };
    case "client-share":
    case "migration-share":
      return { type, ...readShare(reader), client: readText(reader, TEXT_BYTES_MAX) };
    case "try-seal":
      return { type, record: copy(reader) };
    case "keep-answer":
      return { type, id: copy(reader), owner: readText(reader, TEXT_BYTES_MAX), sealed: copy(reader) };
    case "find-answer":
      return { type, id: copy(reader) };
    case "withdraw":
      return { type, client: readText(reader, TEXT_BYTES_MAX) };
    case "prove":
      return { type, nonce: copy(reader), barrierId: copy(reader) };
    case "deliver":
    case "stage":
      return { type, nonce: copy(reader), sealedRootKey: copy(reader) };
    case "rekey-begin":
      if (kind !== REKEY_BEGIN_WITH) return { type, ...readSeal(reader), backup: false, pgpKeys: [], labels: [] };
      return {
        type,
        ...readSeal(reader),
        backup: reader.u8() === 1,
        pgpKeys: Array.from({ length: reader.u8() }, () => readPgpKey(reader)),
        labels: Array.from({ length: reader.u8() }, () => readText(reader, TEXT_BYTES_MAX)),
      };
    case "rekey-share":
      return { type, phase: oneOf(PHASES, reader.u8()), ...readShare(reader) };
    case "root-begin":
      return { type, encoding: readEncoding(reader) };
    case "look":
      return { type, selector: readSelector(reader), after: reader.u32(), waitMs: reader.u32() };
    case undefined:
      throw new SealedMessageError();
  }
}

function isBare(type: string | undefined): type is keyof typeof BARE_KIND {
  return type !== undefined && type in BARE_KIND;
}

function readShare(reader: ByteReader): GivenShare {
  return { nonce: copy(reader), proof: readProof(reader), sealedShare: copy(reader) };
}

function encodeRekeyBegin({ shares, threshold, verify, backup, pgpKeys, labels }: RekeyOptions): Uint8Array {
  const plain = pgpKeys.length === 0 && labels.length === 0;
  const writer = startMessage(plain ? KIND["rekey-begin"] : REKEY_BEGIN_WITH);
  writer
    .u8(shares)
    .u8(threshold)
    .u8(verify ? 1 : 0);
  if (plain) return writer.finish();
  writer.u8(backup ? 1 : 0).u8(pgpKeys.length);
  for (const key of pgpKeys) writePgpKey(writer, key);
  writer.u8(labels.length);
  for (const label of labels) writer.bytes(utf8(label));
  return writer.finish();
}

function readSeal(reader: ByteReader): Pick<RekeyOptions, "shares" | "threshold" | "verify"> {
  return { shares: reader.u8(), threshold: reader.u8(), verify: reader.u8() === 1 };
}

function writePgpKey(writer: ByteWriter, { bytes, fingerprint }: PgpKey): void {
  writer.bytes(bytes).bytes(utf8(fingerprint));
}

function readPgpKey(reader: ByteReader): PgpKey {
  return { bytes: copy(reader), fingerprint: readText(reader, TEXT_BYTES_MAX) };
}

function writeEncoding(writer: ByteWriter, encoding: TokenEncoding): void {
  if (encoding.type === "otp") writer.u8(0).bytes(encoding.otp);
  else writePgpKey(writer.u8(1), encoding.key);
}

function readEncoding(reader: ByteReader): TokenEncoding {
  const type = oneOf(["otp", "pgp"] as const, reader.u8());
  return type === "otp" ? { type, otp: copy(reader) } : { type, key: readPgpKey(reader) };
}

function writeSelector(writer: ByteWriter, selector: CeremonySelector): void {
  if ("id" in selector) writer.u8(0).bytes(utf8(selector.id));
  else writer.u8(1).u8(KINDS.indexOf(selector.kind));
}

function readSelector(reader: ByteReader): CeremonySelector {
  return reader.u8() === 0 ? { id: readText(reader, TEXT_BYTES_MAX) } : { kind: oneOf(KINDS, reader.u8()) };
}
