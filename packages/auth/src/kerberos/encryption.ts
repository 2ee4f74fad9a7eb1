/** Decryption for the AES encryption types of Kerberos: RFC 3962 with SHA-1, and RFC 8009 with SHA-2. */
import { createCipheriv, createDecipheriv, createHmac, timingSafeEqual } from "node:crypto";

export interface Key {
  /** The number of the encryption type. */
  readonly type: number;
  readonly bytes: Uint8Array;
}

interface Profile {
  readonly keyBytes: number;
  readonly hash: "sha1" | "sha256" | "sha384";
  readonly macBytes: number;
}

const PROFILES: ReadonlyMap<number, Profile> = new Map([
  [17, { keyBytes: 16, hash: "sha1", macBytes: 12 }],
  [18, { keyBytes: 32, hash: "sha1", macBytes: 12 }],
  [19, { keyBytes: 16, hash: "sha256", macBytes: 16 }],
  [20, { keyBytes: 32, hash: "sha384", macBytes: 24 }],
]);

/** RFC 4120 §7.5.1. */
const USAGE = { ticket: 2, authenticator: 11 } as const;
const PURPOSE = { encryption: 0xaa, integrity: 0x55 } as const;
const BLOCK = 16;
const ZERO_IV = Buffer.alloc(BLOCK);

export function isSupported({ type, bytes }: Key): boolean {
  return PROFILES.get(type)?.keyBytes === bytes.length;
}

/** Undefined unless `sealed` was encrypted with this key for this usage. */
export function decrypt(key: Key, usage: keyof typeof USAGE, sealed: Uint8Array): Uint8Array | undefined {
  const profile = PROFILES.get(key.type);
  if (profile === undefined || !isSupported(key) || sealed.length <= BLOCK + profile.macBytes) return undefined;
  const { hash, keyBytes, macBytes } = profile;
  const derive = (purpose: number, length: number): Buffer => {
    const label = Buffer.of(0, 0, 0, USAGE[usage], purpose);
    return hash === "sha1" ? deriveByAes(key, label) : deriveByHmac(key, label, { hash, length });
  };
  const ciphertext = sealed.subarray(0, -macBytes);
  const plaintext = decryptWithStealing(derive(PURPOSE.encryption, keyBytes), ciphertext);
  const covered = hash === "sha1" ? plaintext : Buffer.concat([ZERO_IV, ciphertext]);
  const mac = createHmac(hash, derive(PURPOSE.integrity, macBytes)).update(covered).digest();
  // The first block is a random confounder.
  return timingSafeEqual(mac.subarray(0, macBytes), sealed.subarray(-macBytes)) ? plaintext.subarray(BLOCK) : undefined;
}

/** RFC 3961 §5.1: each block is the encryption of the one before, which is CBC over zeros. */
function deriveByAes({ bytes }: Key, label: Buffer): Buffer {
  return createCipheriv(cipherOf(bytes), bytes, foldToBlock(label)).update(Buffer.alloc(bytes.length));
}

/** RFC 8009 §3. */
function deriveByHmac(key: Key, label: Buffer, { hash, length }: { hash: string; length: number }): Buffer {
  const input = Buffer.concat([Buffer.of(0, 0, 0, 1), label, Buffer.alloc(5)]);
  input.writeUInt32BE(length * 8, input.length - 4);
  return createHmac(hash, key.bytes).update(input).digest().subarray(0, length);
}

/** The n-fold of RFC 3961 §5.1 for five bytes: 16 copies, each rotated by 13 more bits, added in ones' complement. */
function foldToBlock(label: Buffer): Buffer {
  let copy = BigInt(label.readUIntBE(0, 5));
  let copies = 0n;
  for (let i = 0; i < BLOCK; i++) {
    copies = (copies << 40n) | copy;
    copy = BigInt.asUintN(40, (copy >> 13n) | (copy << 27n));
  }
  const sum = copies % (2n ** 128n - 1n);
  return Buffer.from(sum.toString(16).padStart(2 * BLOCK, "0"), "hex");
}

/** CBC with ciphertext stealing (RFC 3962 §5): the last two blocks are swapped, and the last is cut short. */
function decryptWithStealing(key: Buffer, ciphertext: Uint8Array): Buffer {
  const cbc = (blocks: Uint8Array): Buffer =>
    createDecipheriv(cipherOf(key), key, ZERO_IV).setAutoPadding(false).update(blocks);
  const short = ciphertext.subarray(-(ciphertext.length % BLOCK || BLOCK));
  const head = ciphertext.subarray(0, -short.length - BLOCK);
  const last = ciphertext.subarray(head.length, head.length + BLOCK);
  const stolen = cbc(last).subarray(short.length);
  return cbc(Buffer.concat([head, short, stolen, last])).subarray(0, ciphertext.length);
}

function cipherOf(key: Uint8Array): string {
  return `aes-${key.length * 8}-cbc`;
}
