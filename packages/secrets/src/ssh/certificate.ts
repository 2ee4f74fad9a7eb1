/** Certificates of OpenSSH (its PROTOCOL.certkeys): a public key with names, times and options, signed by a CA. */
import { type KeyObject, sign } from "node:crypto";
import { ByteWriter, concatBytes, type Entropy, utf8 } from "@strongroom/runtime";
import { publicKeyOf, type SshPublicKey, textOf } from "./public-key.ts";
import { mpint, string, u32 } from "./wire.ts";

export interface Certificate {
  readonly kind: "host" | "user";
  readonly key: SshPublicKey;
  /** 8 bytes. */
  readonly serial: Uint8Array;
  readonly keyId: string;
  readonly principals: readonly string[];
  /** Whole seconds since 1970. */
  readonly validAfter: number;
  readonly validBefore: number;
  readonly criticalOptions: ReadonlyMap<string, string>;
  readonly extensions: ReadonlyMap<string, string>;
}

/** The algorithm of an RSA key's signatures. Other keys have only one. */
export type RsaAlgorithm = "rsa-sha2-256" | "rsa-sha2-512" | "ssh-rsa";

const KIND = { user: 1, host: 2 } as const;
const NONCE_BYTES = 32;
const RSA_HASH: Readonly<Record<RsaAlgorithm, string>> = {
  "rsa-sha2-256": "sha256",
  "rsa-sha2-512": "sha512",
  "ssh-rsa": "sha1",
};
const ECDSA_HASH: Readonly<Record<string, string>> = {
  "ecdsa-sha2-nistp256": "sha256",
  "ecdsa-sha2-nistp384": "sha384",
  "ecdsa-sha2-nistp521": "sha512",
};

/** The line of a `-cert.pub` file. */
export function signCertificate(
  certificate: Certificate,
  ca: KeyObject,
  { entropy, algorithm }: { readonly entropy: Entropy; readonly algorithm: RsaAlgorithm },
): string {
  const { kind, key, serial, keyId, principals, validAfter, validBefore } = certificate;
  const signer = publicKeyOf(ca);
  const type = `${key.type.replace(/@openssh\.com$/, "")}-cert-v01@openssh.com`;
  const body = concatBytes([
    string(type),
    string(entropy.bytes(NONCE_BYTES)),
    key.fields,
    serial,
    u32(KIND[kind]),
    string(keyId),
    string(concatBytes(principals.map(string))),
    new ByteWriter(16).u64(validAfter).u64(validBefore).view(),
    string(optionBytes(certificate.criticalOptions)),
    string(optionBytes(certificate.extensions)),
    string(""),
    string(signer.blob),
  ]);
  return `${textOf(type, concatBytes([body, string(signature(body, ca, signer, algorithm))]))}\n`;
}

/** Options must be in the order of their names. One without a value, such as `permit-pty`, has an empty text. */
function optionBytes(options: ReadonlyMap<string, string>): Uint8Array {
  const ordered = [...options].map(([name, value]) => [utf8(name), value] as const);
  ordered.sort(([a], [b]) => Buffer.compare(a, b));
  return concatBytes(ordered.flatMap(([name, value]) => [string(name), string(value === "" ? "" : string(value))]));
}

function signature(
  body: Uint8Array,
  ca: KeyObject,
  { type, family }: SshPublicKey,
  algorithm: RsaAlgorithm,
): Uint8Array {
  if (family === "rsa") return concatBytes([string(algorithm), string(sign(RSA_HASH[algorithm], body, ca))]);
  if (family === "ed25519") return concatBytes([string(type), string(sign(null, body, ca))]);
  const both = sign(ECDSA_HASH[type], body, { key: ca, dsaEncoding: "ieee-p1363" });
  const half = both.length / 2;
  return concatBytes([string(type), string(concatBytes([mpint(both.subarray(0, half)), mpint(both.subarray(half))]))]);
}
