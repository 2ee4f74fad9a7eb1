/** The private keys of a mount. */
import { createPrivateKey, type KeyObject } from "node:crypto";
import type { LogicalStorage, RowReader } from "@strongroom/logical";
import { assert, concatBytes, equalBytes, present } from "@strongroom/runtime";
import { type PublicKey, pkcs8Of, publicKeyOf } from "@strongroom/x509";
import { KEYS } from "./directory.ts";

const FORMAT = 1;

export interface StoredKey extends PublicKey {
  readonly id: string;
  readonly privateKey: KeyObject;
}

export function readKey(storage: RowReader, id: string): StoredKey {
  const key = storage.decoded(KEYS.rowPath(id), (row) => {
    assert(row[0] === FORMAT, "a key of a pki mount has an unknown format");
    const der = Buffer.from(row.buffer, row.byteOffset + 1, row.length - 1);
    const privateKey = createPrivateKey({ key: der, format: "der", type: "pkcs8" });
    return { ...publicKeyOf(privateKey), id, privateKey };
  });
  return present(key, "a listed key has a row");
}

/** The id of the private key that belongs to a public key. */
export async function findKeyId(storage: LogicalStorage, spki: Uint8Array): Promise<string | undefined> {
  for (const { id } of KEYS.read(storage).entries) {
    if (equalBytes(readKey(storage, id).spki, spki)) return id;
    await storage.pacer.step();
  }
  return undefined;
}

export function writeKey(storage: LogicalStorage, id: string, key: KeyObject): void {
  const der = pkcs8Of(key);
  const row = concatBytes([Uint8Array.of(FORMAT), der]);
  storage.put(KEYS.rowPath(id), row);
  der.fill(0);
  row.fill(0);
}
