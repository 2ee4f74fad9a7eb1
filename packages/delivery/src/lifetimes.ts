/** The lifetimes of credentials that have neither a lease nor an X.509 certificate, but state or contain their end. */
import { type Dates, newValidity, type Times } from "./certificates.ts";
import type { Secret } from "./types.ts";

/** The number of strings that a key of each family takes in an SSH certificate (OpenSSH's PROTOCOL.certkeys). */
const SSH_KEY_STRINGS = [
  ["ssh-ed25519-", 1],
  ["ssh-rsa-", 2],
  ["ecdsa-", 2],
  ["sk-ssh-ed25519-", 2],
  ["sk-ecdsa-", 3],
  ["ssh-dss-", 4],
] as const;

/** The seconds for which a response that has just arrived is valid. Undefined if it is a plain secret. */
export function statedTtlSeconds({ data }: Secret, times: Times): number | undefined {
  const { secret_id: secretId, secret_id_ttl: secretIdTtl, secret_id_num_uses: uses } = data;
  if (typeof secretId === "string" && typeof secretIdTtl === "number") {
    // Nothing tells when the uses of a secret ID run out, so one with no other limit is still replaced at each poll.
    return secretIdTtl || (uses === 0 ? Number.POSITIVE_INFINITY : undefined);
  }
  const { token, client_id: clientId, ttl, signed_key: signedKey } = data;
  const isIdentityToken = typeof token === "string" && typeof clientId === "string";
  if (isIdentityToken && typeof ttl === "number" && ttl > 0) return ttl;
  const dates = typeof signedKey === "string" ? sshDates(signedKey) : undefined;
  return dates && newValidity(dates, times).ttlSeconds;
}

function sshDates(line: string): Dates | undefined {
  const [type = "", base64 = ""] = line.trim().split(" ");
  const keyStrings = SSH_KEY_STRINGS.find(([family]) => type.startsWith(family))?.[1];
  if (keyStrings === undefined) return undefined;
  const bytes = Buffer.from(base64, "base64");
  let at = 0;
  const skipStrings = (count: number): void => {
    for (let i = 0; i < count; i++) at += 4 + bytes.readUInt32BE(at);
  };
  try {
    // The type, the nonce and the key; the serial number and the kind; the key's ID and the principals.
    skipStrings(2 + keyStrings);
    at += 8 + 4;
    skipStrings(2);
    return { fromMs: Number(bytes.readBigUInt64BE(at)) * 1000, toMs: Number(bytes.readBigUInt64BE(at + 8)) * 1000 };
  } catch {
    return undefined;
  }
}
