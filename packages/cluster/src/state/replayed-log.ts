/**
 * The signatures of the archived files that a restore rests on: the last replayed segment, which covers the entry chain since
 * the snapshot, and the records and marks that have led to it. A restore has no keys, so a private row keeps them for the
 * first unsealing.
 */
import { ByteWriter } from "@strongroom/runtime";
import { KEY_KIND } from "@strongroom/storage";
import { decodePrivateRow } from "./private-row.ts";

/** Local, like the origin. */
export const REPLAYED_LOG_KEY: Uint8Array = Uint8Array.of(KEY_KIND.replica, 0x81);

export interface LogSignature {
  readonly keyId: number;
  /** The input of the MAC. */
  readonly message: Uint8Array;
  readonly mac: Uint8Array;
}

const FORMAT = { version: 1, subject: "The row with the signature of the replayed log" };

export function encodeLogSignatures(signatures: readonly LogSignature[]): Uint8Array {
  const writer = new ByteWriter(256).u8(FORMAT.version);
  for (const { keyId, message, mac } of signatures) writer.u32(keyId).bytes(message).bytes(mac);
  return writer.finish();
}

/** Throws `ReplicaFatalError` if the row is unreadable. */
export function decodeLogSignatures(bytes: Uint8Array): LogSignature[] {
  return decodePrivateRow(bytes, FORMAT, (reader) => {
    const signatures: LogSignature[] = [];
    while (reader.remaining > 0) signatures.push({ keyId: reader.u32(), message: reader.bytes(), mac: reader.bytes() });
    return signatures;
  });
}
