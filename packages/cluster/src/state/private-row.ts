import { ByteReader, ShortInputError } from "@strongroom/runtime";
import { REPLACE_NODE, ReplicaFatalError } from "./errors.ts";

/** Decodes a row of the replica that begins with its version. Throws `ReplicaFatalError`, which begins with `subject`. */
export function decodePrivateRow<T>(
  bytes: Uint8Array,
  { version, subject }: { readonly version: number; readonly subject: string },
  read: (reader: ByteReader) => T,
): T {
  try {
    const reader = new ByteReader(bytes);
    if (reader.u8() !== version) throw new ShortInputError("it is of an unknown version");
    const value = read(reader);
    if (reader.remaining !== 0) throw new ShortInputError("bytes follow its end");
    return value;
  } catch (cause) {
    // Text that is not UTF-8 gives a TypeError.
    if (!(cause instanceof ShortInputError || cause instanceof TypeError)) throw cause;
    throw new ReplicaFatalError(`${subject} is damaged, or a newer server wrote it. ${REPLACE_NODE}`, { cause });
  }
}

/** Decodes a value of a command that begins with its version. Undefined if it is malformed or has another version. */
export function decodeIfValid<T>(bytes: Uint8Array, version: number, read: (reader: ByteReader) => T): T | undefined {
  try {
    const reader = new ByteReader(bytes);
    if (reader.u8() !== version) return undefined;
    const value = read(reader);
    return reader.remaining === 0 ? value : undefined;
  } catch (error) {
    if (error instanceof ShortInputError || error instanceof TypeError) return undefined;
    throw error;
  }
}
