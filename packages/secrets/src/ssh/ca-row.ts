/** The CA's key pair, `config/ca`: format (1) and the private key in PKCS #8. */
import { createPrivateKey, type KeyObject } from "node:crypto";
import type { LogicalStorage } from "@strongroom/logical";
import { assert, concatBytes } from "@strongroom/runtime";
import { refused } from "../common/refused.ts";

const FORMAT = 1;
const PATH = "config/ca";

export function readCa(storage: Pick<LogicalStorage, "decoded">): KeyObject | undefined {
  return storage.decoded(PATH, (row) => {
    assert(row[0] === FORMAT, "the CA of an ssh mount has an unknown format");
    return createPrivateKey({ key: Buffer.from(row.subarray(1)), format: "der", type: "pkcs8" });
  });
}

/** Throws `LogicalError` if there is none. */
export function requireCa(storage: Pick<LogicalStorage, "decoded">): KeyObject {
  const key = readCa(storage);
  if (key === undefined) {
    throw refused("keys haven't been configured yet: write to config/ca");
  }
  return key;
}

export function writeCa(storage: LogicalStorage, key: KeyObject): void {
  storage.put(PATH, concatBytes([Uint8Array.of(FORMAT), key.export({ format: "der", type: "pkcs8" })]));
}

export function deleteCa(storage: LogicalStorage): void {
  storage.delete(PATH);
}
