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
