/** PGP keys in requests, and what was encrypted to them in responses. */

import { base64Json, hexJson } from "@strongroom/core/common";
import { invalid, type JsonNode, type JsonValue } from "@strongroom/logical";
import type { SecretBytes } from "@strongroom/runtime";
import { encryptShares, type PgpKey, parsePgpKey } from "@strongroom/seal";

export const PGP_KEYS_FIELD = {
  type: "json",
  size: "large",
  description: "A public PGP key in base64 for each share, which is then returned encrypted to it.",
} as const;

/** The keys of a list that names one for each of `shares` shares, or none. Throws `InvalidPgpKeyError`. */
export async function pgpKeysOf(node: JsonNode | undefined, shares: number): Promise<readonly PgpKey[]> {
  if (node === undefined || node.isNull()) return [];
  const texts = node.kind === "array" ? node.elements().map((element) => element.asString()) : [undefined];
  if (texts.length === 0) return [];
  if (texts.length !== shares) throw invalid(`pgp_keys must name one key for each of the ${shares} shares`);
  const keys: PgpKey[] = [];
  for (const text of texts) {
    if (text === undefined) throw invalid("pgp_keys must be a list of texts in base64");
    keys.push(await parsePgpKey(text));
  }
  return keys;
}

/** The members `keys` and `keys_base64` of a response. */
export function keyMembers(keys: readonly Uint8Array[]): { readonly keys: JsonValue; readonly keys_base64: JsonValue } {
  return { keys: keys.map(hexJson), keys_base64: keys.map(base64Json) };
}

/** Calls `encode` with the shares, encrypted to the PGP keys if there are any. Wipes the shares. */
export async function deliverShares<T>(
  shares: readonly SecretBytes[],
  pgpKeys: readonly PgpKey[],
  encode: (shares: readonly Uint8Array[]) => T,
): Promise<T> {
  try {
    return encode(pgpKeys.length > 0 ? await encryptShares(shares, pgpKeys) : shares.map((share) => share.expose()));
  } finally {
    for (const share of shares) share.wipe();
  }
}
