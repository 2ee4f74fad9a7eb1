/** Takes a certificate apart and verifies its signature with Node's own parser for keys. */
import { createPublicKey, type KeyObject, verify } from "node:crypto";
import { assert } from "@strongroom/runtime";
import { WireReader } from "../wire.ts";

export interface ReadCertificate {
  readonly kind: "host" | "user";
  readonly serial: string;
  readonly keyId: string;
  readonly principals: readonly string[];
  readonly seconds: readonly [from: number, to: number];
  readonly criticalOptions: Readonly<Record<string, string>>;
  readonly extensions: Readonly<Record<string, string>>;
}

/** For Ed25519 keys and CAs. */
export function readCertificate(text: string): ReadCertificate {
  const bytes = Buffer.from(text.split(" ")[1] ?? "", "base64");
  const reader = new WireReader(bytes);
  assert(reader.text() === "ssh-ed25519-cert-v01@openssh.com", "the certificate is for an Ed25519 key");
  reader.bytes();
  reader.bytes();
  const serial = Buffer.from(reader.raw(8)).readBigUInt64BE().toString(16);
  const kind = reader.u32() === 1 ? "user" : "host";
  const keyId = reader.text();
  const principals = strings(reader.bytes());
  const times = [reader.raw(8), reader.raw(8)].map((time) => Number(Buffer.from(time).readBigUInt64BE()));
  const [criticalOptions, extensions] = [options(reader.bytes()), options(reader.bytes())];
  assert(reader.bytes().length === 0, "reserved");
  const ca = new WireReader(reader.bytes());
  ca.bytes();
  const signed = bytes.subarray(0, bytes.length - reader.remaining);
  const signature = new WireReader(reader.bytes());
  signature.bytes();
  assert(reader.remaining === 0, "the signature ends the certificate");
  assert(verify(null, signed, ed25519(ca.bytes()), signature.bytes()), "the CA signed the certificate");
  return { kind, serial, keyId, principals, seconds: [times[0] ?? 0, times[1] ?? 0], criticalOptions, extensions };
}

function ed25519(key: Uint8Array): KeyObject {
  return createPublicKey({
    format: "jwk",
    key: { kty: "OKP", crv: "Ed25519", x: Buffer.from(key).toString("base64url") },
  });
}

function strings(bytes: Uint8Array): string[] {
  const reader = new WireReader(bytes);
  const found: string[] = [];
  while (reader.remaining > 0) found.push(reader.text());
  return found;
}

function options(bytes: Uint8Array): Record<string, string> {
  const reader = new WireReader(bytes);
  const found: Record<string, string> = {};
  while (reader.remaining > 0) {
    const name = reader.text();
    const value = reader.bytes();
    found[name] = value.length === 0 ? "" : new WireReader(value).text();
  }
  return found;
}
