/** The keys with which the source has encrypted its rows, by term. They stay in this process's memory. */
import { RowError } from "./errors.ts";
import { gcmOpen } from "./gcm.ts";
import { StoredJson } from "./stored-json.ts";

const HEADER_BYTES = 5;

export class Keyring {
  readonly #keys: ReadonlyMap<number, Buffer>;

  private constructor(keys: ReadonlyMap<number, Buffer>) {
    this.#keys = keys;
  }

  /** Opens the keyring's own row. Returns undefined if `rootKey` is not its key. Throws `RowError`. */
  static open(rootKey: Uint8Array, path: string, value: Buffer): Keyring | undefined {
    const plaintext = openRow(rootKey, path, value);
    if (plaintext === undefined) return undefined;
    const keys = StoredJson.parse(plaintext.toString()).objects("Keys");
    plaintext.fill(0);
    return new Keyring(new Map(keys.map((key) => [key.integer("Term"), key.bytes("Value")])));
  }

  /** `path` is the whole path of the row. Throws `RowError`. */
  decrypt(path: string, value: Buffer): Buffer {
    const key = value.length < HEADER_BYTES ? undefined : this.#keys.get(value.readUInt32BE(0));
    const plaintext = key && openRow(key, path, value);
    if (plaintext === undefined) throw new RowError("the snapshot's keys do not open it");
    return plaintext;
  }

  wipe(): void {
    for (const key of this.#keys.values()) key.fill(0);
  }
}

/** A row is its term in four bytes, a version, and the ciphertext. Version 2 binds it to its path. */
function openRow(key: Uint8Array, path: string, value: Buffer): Buffer | undefined {
  const version = value[HEADER_BYTES - 1];
  if (version !== 1 && version !== 2) return undefined;
  return gcmOpen(key, value.subarray(HEADER_BYTES), version === 2 ? path : "");
}
