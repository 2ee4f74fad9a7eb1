/** The frame of records and marks: a payload with its MAC and a checksum. `docs/formats/timelines.md` has every byte. */
import { crc32 } from "node:zlib";
import { ByteReader, ByteWriter, equalBytes, ShortInputError, StrongroomError, utf8 } from "@strongroom/runtime";

export interface Signature {
  readonly keyId: number;
  /** The input of the MAC. */
  readonly message: Uint8Array;
  readonly mac: Uint8Array;
}

export interface Signer {
  /** Signs with a key that the keyring has at every position, and in every timeline. */
  sign(message: Uint8Array): Omit<Signature, "message">;
}

export type Signed<T> = T & { readonly signature: Signature };

/** A segment, a mark or a record is not whole, or is not what its name says. */
export class FileDamagedError extends StrongroomError {
  readonly code = "snapshot_damaged";
}

export const MAX_SIGNED_FILE_BYTES = 4096;

const MAGIC = Uint8Array.of(...utf8("SRSIGN"), 0, 1);
const CRC_BYTES = 4;

/** `context` begins the signed message, so a file of one kind never passes for another. */
export function encodeSignedFile(context: string, write: (writer: ByteWriter) => void, signer: Signer): Uint8Array {
  const content = new ByteWriter().raw(utf8(context)).u8(0);
  write(content);
  const message = content.finish();
  const { keyId, mac } = signer.sign(message);
  const writer = new ByteWriter().raw(MAGIC).u32(keyId).bytes(mac).bytes(message);
  return writer.u32(crc32(writer.view())).finish();
}

/** Checks the form and the checksum, but not the MAC. Throws `FileDamagedError`. */
export function decodeSignedFile<T>(file: Uint8Array, context: string, read: (reader: ByteReader) => T): Signed<T> {
  return decodeChecked(file, (reader) => {
    if (!equalBytes(reader.raw(MAGIC.length), MAGIC)) throw new FileDamagedError("it has an unknown format");
    const signature = { keyId: reader.u32(), mac: reader.bytes(), message: reader.bytes() };
    const [content, prefix] = [new ByteReader(signature.message), utf8(`${context}\0`)];
    if (!equalBytes(content.raw(prefix.length), prefix)) throw new FileDamagedError("it is a file of another kind");
    const value = read(content);
    if (content.remaining > 0 || reader.remaining > 0) throw new ShortInputError("bytes follow its end");
    return { ...value, signature };
  });
}

/** Reads the bytes before the CRC-32 that ends a file. Throws `FileDamagedError`, also for a `ShortInputError` of `read`. */
export function decodeChecked<T>(file: Uint8Array, read: (reader: ByteReader) => T): T {
  const content = file.subarray(0, -CRC_BYTES);
  if (file.length <= CRC_BYTES || new ByteReader(file, content.length).u32() !== crc32(content)) {
    throw new FileDamagedError("it is cut or damaged");
  }
  try {
    return read(new ByteReader(content));
  } catch (cause) {
    throw cause instanceof ShortInputError ? new FileDamagedError("it is malformed", { cause }) : cause;
  }
}
