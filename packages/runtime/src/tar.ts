/** File headers of a tar archive (POSIX.1-2024, pax, "ustar interchange format"). */
import { Header } from "tar/core";
import { assert } from "./assert.ts";

export const TAR_BLOCK_BYTES = 512;

export interface TarFile {
  readonly name: string;
  readonly bytes: number;
}

/** Encodes the header for a regular file that only its owner can read. From 8 GiB on, the size is binary, as in GNU tar. */
export function encodeTarHeader({ name, bytes }: TarFile, modifiedMs: number): Uint8Array {
  const block = new Uint8Array(TAR_BLOCK_BYTES);
  const header = new Header({ path: name, size: bytes, mode: 0o600, uid: 0, gid: 0, mtime: new Date(modifiedMs) });
  header.encode(block);
  assert(!header.cut, "a tar file's name fits its header");
  return block;
}

/** `undefined` if it is not a header, such as the zeros at the end of an archive. */
export function decodeTarHeader(block: Uint8Array): TarFile | undefined {
  const { cksumValid, path = "", size } = new Header(block);
  return cksumValid && size !== undefined ? { name: path, bytes: size } : undefined;
}

/** Length of the zeros that fill a file's last block. */
export function tarPadding(bytes: number): number {
  return (TAR_BLOCK_BYTES - (bytes % TAR_BLOCK_BYTES)) % TAR_BLOCK_BYTES;
}
