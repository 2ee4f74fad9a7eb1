/** A stored key, `keys/NAME`, and the codes of it that were used, `used/NAME`. */
import {
  type LogicalStorage,
  NamedRows,
  type OneTimeCodeAlgorithm,
  type OneTimeCodeSettings,
} from "@strongroom/logical";

export interface KeyRow {
  /** In base64. */
  readonly secret: string;
  readonly issuer: string;
  readonly accountName: string;
  readonly algorithm: OneTimeCodeAlgorithm;
  readonly digits: number;
  readonly periodSeconds: number;
  /** How many periods before and after the current one are accepted. */
  readonly skew: number;
}

interface UsedRow {
  /** The periods whose codes were used, as far as they can still be accepted. */
  readonly periods: readonly number[];
}

export const KEYS: NamedRows<KeyRow> = new NamedRows({ folder: "keys/", noun: "key", format: 1, cached: true });

export const USED: NamedRows<UsedRow> = new NamedRows({ folder: "used/", noun: "used code", format: 1, cached: true });

/** Stores a key in place of the one with the same name. The used codes of an unchanged secret stay used. */
export function writeKey(storage: LogicalStorage, name: string, key: KeyRow): void {
  if (KEYS.read(storage, name)?.secret !== key.secret) USED.delete(storage, name);
  KEYS.write(storage, name, key);
}

export function deleteKey(storage: LogicalStorage, name: string): void {
  KEYS.delete(storage, name);
  USED.delete(storage, name);
}

export function codeSettings(key: KeyRow): OneTimeCodeSettings {
  return { ...key, secret: Buffer.from(key.secret, "base64") };
}
