/** File headers of a tar archive (POSIX.1-2024, pax, "ustar interchange format"). */
import { assert } from "./assert.ts";
import { utf8 } from "./bytes.ts";

export const TAR_BLOCK_BYTES = 512;

/** The size field: octal digits, or from 8 GiB on a binary number as GNU tar writes it. */
const SIZE = { start: 124, end: 136 } as const;
const CHECKSUM = { start: 148, end: 156 } as const;
const MAX_OCTAL_SIZE = 8 ** 11 - 1;
const BINARY = 0x80;

export interface TarFile {
  /** ASCII, at most 100 characters. */
  readonly name: string;
  readonly bytes: number;
}

/** Encodes the header for a regular file that only its owner can read. */
export function encodeTarHeader({ name, bytes }: TarFile, modifiedMs: number): Uint8Array {
  const header = new Uint8Array(TAR_BLOCK_BYTES);
  const write = (at: number, text: string): void => header.set(utf8(text), at);
  const octal = (value: number, digits: number): string => `${value.toString(8).padStart(digits, "0")}\0`;
  assert(name.length <= 100, "a tar file's name has its length");
  write(0, name);
  write(100, octal(0o600, 7));
  write(108, octal(0, 7));
  write(116, octal(0, 7));
  if (bytes <= MAX_OCTAL_SIZE) {
    write(SIZE.start, octal(bytes, 11));
  } else {
    header[SIZE.start] = BINARY;
    new DataView(header.buffer).setBigUint64(SIZE.end - 8, BigInt(bytes));
  }
  write(136, octal(Math.floor(modifiedMs / 1000), 11));
  write(156, "0");
  write(257, "ustar\0");
  write(263, "00");
  write(CHECKSUM.start, `${octal(checksum(header), 6)} `);
  return header;
}

/** `undefined` if it is not a header, such as the zeros at the end of an archive. */
export function decodeTarHeader(header: Uint8Array): TarFile | undefined {
  const expected = Number.parseInt(text(header, CHECKSUM.start, CHECKSUM.end), 8);
  if (expected !== checksum(header)) return undefined;
  const binary = header[SIZE.start] === BINARY;
  const view = new DataView(header.buffer, header.byteOffset, TAR_BLOCK_BYTES);
  const bytes = binary
    ? Number(view.getBigUint64(SIZE.end - 8))
    : Number.parseInt(text(header, SIZE.start, SIZE.end) || "0", 8);
  return Number.isSafeInteger(bytes) ? { name: text(header, 0, 100), bytes } : undefined;
}

/** Length of the zeros that fill a file's last block. */
export function tarPadding(bytes: number): number {
  return (TAR_BLOCK_BYTES - (bytes % TAR_BLOCK_BYTES)) % TAR_BLOCK_BYTES;
}

/** The sum of all bytes, with the checksum field itself counted as spaces. */
function checksum(header: Uint8Array): number {
  let sum = 0;
  for (const [at, byte] of header.entries()) sum += at >= CHECKSUM.start && at < CHECKSUM.end ? 0x20 : byte;
  return sum;
}

function text(header: Uint8Array, start: number, end: number): string {
  return Buffer.from(header.subarray(start, end)).toString("latin1").replace(/\0.*/s, "").trim();
}
