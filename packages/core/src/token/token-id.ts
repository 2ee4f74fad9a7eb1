/** Token ids in Vault's format: `hvs.` for stored tokens, `hvb.` for those that contain their own entry. */
import { type Entropy, fromUtf8, utf8 } from "@strongroom/runtime";
import { randomBase62 } from "../common/base62.ts";

const RANDOM_CHARACTERS = 24;
const SERVICE_PREFIX = utf8("hvs.");
/** Length of the ids of stored tokens. */
export const SERVICE_TOKEN_CHARACTERS: number = SERVICE_PREFIX.length + RANDOM_CHARACTERS;
export const BATCH_PREFIX = "hvb.";
const [LONG_FORM_CHARACTERS_MIN, LONG_FORM_CHARACTERS_MAX] = [64, 512];

/** 24 characters of base 62: 142 bits. The caller owns the bytes and may wipe them. */
export function randomServiceId(entropy: Entropy): Uint8Array {
  const id = new Uint8Array(SERVICE_TOKEN_CHARACTERS);
  id.set(SERVICE_PREFIX);
  const random = randomBase62(entropy, RANDOM_CHARACTERS);
  id.set(random, SERVICE_PREFIX.length);
  random.fill(0);
  return id;
}

export function randomAccessor(entropy: Entropy): string {
  return fromUtf8(randomBase62(entropy, RANDOM_CHARACTERS));
}

export function isBatchId(id: Uint8Array): boolean {
  for (let i = 0; i < BATCH_PREFIX.length; i++) if (id[i] !== BATCH_PREFIX.charCodeAt(i)) return false;
  return true;
}

/**
 * Returns the id under which a token is stored. Vault's clients hold a longer form: `hvs.` and, in base64url, a protobuf
 * message whose field 3 has that id as its field 1. The rest are counters of replication and a MAC over them. Vault also
 * accepts the stored id by itself, so the MAC protects nothing here.
 */
export function storedId(id: Uint8Array): Uint8Array {
  if (id.length < LONG_FORM_CHARACTERS_MIN || id.length > LONG_FORM_CHARACTERS_MAX || !isServiceId(id)) return id;
  const text = Buffer.from(id.buffer, id.byteOffset, id.length).toString("latin1", SERVICE_PREFIX.length);
  const signed = Buffer.from(text, "base64url");
  // The decoder skips what it does not know.
  const token = signed.toString("base64url") === text ? bytesField(signed, 3) : undefined;
  const stored = token && bytesField(token, 1);
  return stored !== undefined && isServiceId(stored) ? stored : id;
}

function isServiceId(id: Uint8Array): boolean {
  return SERVICE_PREFIX.every((byte, at) => id[at] === byte);
}

/** Finds a field in a protobuf message of varints and bytes. Returns undefined for any other input. */
function bytesField(message: Uint8Array, wanted: number): Uint8Array | undefined {
  let at = 0;
  const varint = (): number => {
    let value = 0;
    for (let scale = 1; at < message.length; scale *= 128) {
      const byte = message[at++] as number;
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) return value;
    }
    return Number.NaN;
  };
  let found: Uint8Array | undefined;
  while (at < message.length) {
    const [tag, value] = [varint(), varint()];
    if (tag % 8 === 0 && !Number.isNaN(value)) continue;
    if (tag % 8 !== 2 || !(value <= message.length - at)) return undefined;
    if (tag === wanted * 8 + 2) found = message.subarray(at, at + value);
    at += value;
  }
  return found;
}
