/**
 * The signature of the last archived segment that a restore has replayed. A restore has no keys, so a private row keeps
 * it for the first unsealing. It covers the entry chain, and thereby every entry since the snapshot.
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

export function encodeLogSignature({ keyId, message, mac }: LogSignature): Uint8Array {
  return new ByteWriter(256).u8(FORMAT.version).u32(keyId).bytes(message).bytes(mac).finish();
}

/** Throws `ReplicaFatalError` if the row is unreadable. */
export function decodeLogSignature(bytes: Uint8Array): LogSignature {
  return decodePrivateRow(bytes, FORMAT, (reader) => ({
    keyId: reader.u32(),
    message: reader.bytes(),
    mac: reader.bytes(),
  }));
}
