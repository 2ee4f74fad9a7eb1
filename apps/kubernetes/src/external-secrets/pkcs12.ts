/** Reads and writes PKCS #12 (RFC 7292) for templates. Node can use such a file for TLS, but cannot open or make one. */
import { createCipheriv, createDecipheriv, createHash, createHmac, pbkdf2Sync } from "node:crypto";
import { type Budget, type DerElement, type Entropy, element, elementsOf, toHex } from "@strongroom/runtime";
import { FunctionError } from "@strongroom/template";

/** The certificates and the key in PKCS #8, all in DER. The first certificate is that of the key. */
export interface Keystore {
  readonly certificates: readonly Uint8Array[];
  readonly key: Uint8Array | undefined;
}

interface Lock {
  readonly password: string;
  readonly budget: Budget;
}

/** The contents of object identifiers. */
const OID = {
  data: "2a864886f70d010701",
  encryptedData: "2a864886f70d010706",
  keyBag: "2a864886f70d010c0a0101",
  shroudedKeyBag: "2a864886f70d010c0a0102",
  certBag: "2a864886f70d010c0a0103",
  x509Certificate: "2a864886f70d01091601",
  friendlyName: "2a864886f70d010914",
  localKeyId: "2a864886f70d010915",
  javaTrust: "6086480186f966adca7b0101",
  anyKeyUsage: "551d2500",
  pbes2: "2a864886f70d01050d",
  pbkdf2: "2a864886f70d01050c",
  sha1And3Des: "2a864886f70d010c0103",
  hmacSha1: "2a864886f70d0207",
  hmacSha256: "2a864886f70d0209",
  sha256: "608648016503040201",
  aes128: "608648016503040102",
  aes256: "60864801650304012a",
} as const;

const DIGESTS = new Map<string, string>([
  [OID.hmacSha1, "sha1"],
  [OID.hmacSha256, "sha256"],
]);
const KEY_BYTES = new Map<string, number>([
  [OID.aes128, 16],
  [OID.aes256, 32],
]);
const ITERATIONS = 2048;
const STEPS_PER_ITERATION = 4;
/** The purposes of the key derivation (RFC 7292 §B.3). */
const PURPOSE = { key: 1, iv: 2, mac: 3 } as const;

const sequence = (...parts: readonly Uint8Array[]): Uint8Array => element(0x30, ...parts);
const oid = (hex: string): Uint8Array => element(0x06, Buffer.from(hex, "hex"));
const octets = (bytes: Uint8Array): Uint8Array => element(0x04, bytes);
const typed = (hex: string, content: Uint8Array, ...more: readonly Uint8Array[]): Uint8Array =>
  sequence(oid(hex), element(0xa0, content), ...more);
const attribute = (hex: string, value: Uint8Array): Uint8Array => sequence(oid(hex), element(0x31, value));
const utf16 = (text: string): Buffer => Buffer.from(text, "utf16le").swap16();

/** Encrypts the key with AES-256 and authenticates the file with SHA-256. Without a key it is a trust store for Java. */
export function writeKeystore({ certificates, key }: Keystore, lock: Lock, entropy: Entropy): Uint8Array {
  const iterations = element(0x02, Uint8Array.of(ITERATIONS >> 8, ITERATIONS & 0xff));
  const keyId = element(0x31, attribute(OID.localKeyId, octets(Uint8Array.of(1))));
  const bags = certificates.map((der, i) => {
    const trust = [
      attribute(OID.friendlyName, element(0x1e, utf16(`${i}`))),
      attribute(OID.javaTrust, oid(OID.anyKeyUsage)),
    ];
    const attributes = key === undefined ? [element(0x31, ...trust)] : i === 0 ? [keyId] : [];
    return typed(OID.certBag, typed(OID.x509Certificate, octets(der)), ...attributes);
  });
  lock.budget.spend(2 * STEPS_PER_ITERATION * ITERATIONS);
  if (key !== undefined) {
    const [salt, iv] = [entropy.bytes(16), entropy.bytes(16)];
    const cipher = createCipheriv("aes-256-cbc", pbkdf2Sync(lock.password, salt, ITERATIONS, 32, "sha256"), iv);
    const derivation = sequence(octets(salt), iterations, sequence(oid(OID.hmacSha256), element(0x05)));
    const parameters = sequence(sequence(oid(OID.pbkdf2), derivation), sequence(oid(OID.aes256), octets(iv)));
    const encrypted = octets(Buffer.concat([cipher.update(key), cipher.final()]));
    bags.push(typed(OID.shroudedKeyBag, sequence(sequence(oid(OID.pbes2), parameters), encrypted), keyId));
  }
  const safe = sequence(typed(OID.data, octets(sequence(...bags))));
  const salt = entropy.bytes(16);
  const macKey = derive(lock.password, {
    digest: "sha256",
    salt,
    iterations: ITERATIONS,
    purpose: PURPOSE.mac,
    bytes: 32,
  });
  const mac = sequence(
    sequence(oid(OID.sha256), element(0x05)),
    octets(createHmac("sha256", macKey).update(safe).digest()),
  );
  return sequence(
    element(0x02, Uint8Array.of(3)),
    typed(OID.data, octets(safe)),
    sequence(mac, octets(salt), iterations),
  );
}

/** Throws `FunctionError` for a damaged file, a wrong password, or a cipher other than AES and 3DES. */
export function readKeystore(file: Uint8Array, lock: Lock): Keystore {
  const certificates: Uint8Array[] = [];
  let key: Uint8Array | undefined;
  for (const info of inside(only(part(only(file), 1, 1, 0).contents))) {
    const content = part(info, 1, 0);
    const isEncrypted = oidOf(info) === OID.encryptedData;
    const bags = isEncrypted ? decrypt(part(content, 1, 1), part(content, 1, 2), lock) : content.contents;
    for (const bag of inside(only(bags))) {
      const value = part(bag, 1, 0);
      if (oidOf(bag) === OID.certBag) certificates.push(part(value, 1, 0).contents);
      if (oidOf(bag) === OID.keyBag) key = value.bytes;
      if (oidOf(bag) === OID.shroudedKeyBag) key = decrypt(part(value, 0), part(value, 1), lock);
    }
  }
  return { certificates, key };
}

function decrypt(algorithm: DerElement, { contents }: DerElement, { password, budget }: Lock): Uint8Array {
  const isLegacy = oidOf(algorithm) === OID.sha1And3Des;
  if (!isLegacy && oidOf(algorithm) !== OID.pbes2) throw unsupported();
  const derivation = isLegacy ? part(algorithm, 1) : part(algorithm, 1, 0, 1);
  const salt = part(derivation, 0).contents;
  const iterations = part(derivation, 1).contents.reduce((sum, byte) => 256 * sum + byte, 0);
  budget.spend(STEPS_PER_ITERATION * iterations);
  let cipher = "des-ede3-cbc";
  let key: Uint8Array;
  let iv: Uint8Array;
  if (isLegacy) {
    key = derive(password, { digest: "sha1", salt, iterations, purpose: PURPOSE.key, bytes: 24 });
    iv = derive(password, { digest: "sha1", salt, iterations, purpose: PURPOSE.iv, bytes: 8 });
  } else {
    const hmac = inside(derivation).find(({ tag }) => tag === 0x30);
    const digest = DIGESTS.get(hmac === undefined ? OID.hmacSha1 : oidOf(hmac));
    const bytes = KEY_BYTES.get(oidOf(part(algorithm, 1, 1)));
    if (digest === undefined || bytes === undefined || iterations === 0) throw unsupported();
    cipher = `aes-${8 * bytes}-cbc`;
    key = pbkdf2Sync(password, salt, iterations, bytes, digest);
    iv = part(algorithm, 1, 1, 1).contents;
  }
  try {
    const decipher = createDecipheriv(cipher, key, iv);
    return Buffer.concat([decipher.update(contents), decipher.final()]);
  } catch {
    throw damaged();
  }
}

interface Derivation {
  readonly digest: "sha1" | "sha256";
  readonly salt: Uint8Array;
  readonly iterations: number;
  readonly purpose: number;
  readonly bytes: number;
}

/** RFC 7292 §B.2, for digests with blocks of 64 bytes. */
function derive(password: string, { digest, salt, iterations, purpose, bytes }: Derivation): Uint8Array {
  const fill = (source: Uint8Array): Buffer =>
    source.length === 0 ? Buffer.alloc(0) : Buffer.alloc(64 * Math.ceil(source.length / 64), source);
  const input = Buffer.concat([fill(salt), fill(utf16(`${password}\0`))]);
  let output: Buffer = Buffer.alloc(0);
  while (output.length < bytes) {
    let block: Buffer = Buffer.concat([Buffer.alloc(64, purpose), input]);
    for (let i = 0; i < iterations; i++) block = createHash(digest).update(block).digest();
    output = Buffer.concat([output, block]);
    const addend = fill(block);
    for (let at = input.length - 1, carry = 0; at >= 0; at--) {
      const sum = (input[at] ?? 0) + (addend[at % 64] ?? 0) + (at % 64 === 63 ? 1 : carry);
      input[at] = sum & 0xff;
      carry = sum >> 8;
    }
  }
  return output.subarray(0, bytes);
}

function only(bytes: Uint8Array): DerElement {
  return required(elementsOf(bytes, 1)?.[0]);
}

function inside(parent: DerElement): readonly DerElement[] {
  return required(elementsOf(parent.contents));
}

/** Descends by the positions of the children. */
function part(parent: DerElement, ...positions: readonly number[]): DerElement {
  return positions.reduce((current, position) => required(inside(current)[position]), parent);
}

function oidOf(parent: DerElement): string {
  return toHex(part(parent, 0).contents);
}

function required<Found>(found: Found | undefined): Found {
  if (found === undefined) throw damaged();
  return found;
}

function damaged(): FunctionError {
  return new FunctionError("the value is not PKCS #12 in DER, or the password is wrong");
}

function unsupported(): FunctionError {
  return new FunctionError("the PKCS #12 file uses a cipher that is not supported, such as RC2: export it with AES");
}
