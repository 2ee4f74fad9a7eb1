/** Stored accounts, and their index by key. An account belongs to the directory that created it. */
import { createHash, createPublicKey, type KeyObject } from "node:crypto";
import type { LogicalStorage } from "@strongroom/logical";
import { encodeRow, readRow } from "../../common/json-row.ts";
import { endOfDay } from "./expiry.ts";
import { isId } from "./ids.ts";
import { thumbprintOf } from "./jws.ts";

export interface Account {
  readonly id: string;
  /** Below the mount, such as `roles/web/acme/`. */
  readonly directory: string;
  /** PEM. */
  readonly publicKey: string;
  /** `deactivated` by its client, `revoked` by an operator. */
  readonly status: "valid" | "deactivated" | "revoked";
  readonly contact: readonly string[];
  readonly createdMs: number;
  /** The end of its last order or certificate. A tidy operation deletes the account some time later. */
  readonly usedUntilMs: number;
  /** The key of its external account binding, or "". */
  readonly bindingId: string;
}

export const ACCOUNTS = "acme/accounts/";

export function readAccount(storage: LogicalStorage, id: string): Account | undefined {
  return isId(id) ? readRow<Account>(storage, ACCOUNTS + id) : undefined;
}

export function findAccount(storage: LogicalStorage, directory: string, key: KeyObject): Account | undefined {
  const entry = readRow<Pick<Account, "id">>(storage, indexPath(directory, key));
  return entry && readAccount(storage, entry.id);
}

export function writeAccount(storage: LogicalStorage, account: Account): void {
  storage.put(ACCOUNTS + account.id, encodeRow(account));
  storage.put(indexPath(account.directory, keyOf(account)), encodeRow({ id: account.id }));
}

/** Rounds up to days, because a write conflicts with the account's other requests. */
export function keepAccount(storage: LogicalStorage, account: Account, untilMs: number): void {
  if (untilMs > account.usedUntilMs) writeAccount(storage, { ...account, usedUntilMs: endOfDay(untilMs) });
}

export function deleteAccount(storage: LogicalStorage, account: Account): void {
  storage.delete(ACCOUNTS + account.id);
  storage.delete(indexPath(account.directory, keyOf(account)));
}

export function keyOf({ publicKey }: Account): KeyObject {
  return createPublicKey(publicKey);
}

export function pemOf(key: KeyObject): string {
  return key.export({ type: "spki", format: "pem" }).toString();
}

function indexPath(directory: string, key: KeyObject): string {
  return `acme/keys/${createHash("sha256")
    .update(directory + thumbprintOf(key))
    .digest("hex")}`;
}
