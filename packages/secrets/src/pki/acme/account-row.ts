/** Stored accounts, and their index by key. An account belongs to the directory that created it. */
import { createPublicKey, hash, type KeyObject } from "node:crypto";
import { JsonRow, type LogicalStorage, NamedRows } from "@strongroom/logical";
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
  /** For an account of another server: the digest of its key, status and contacts when it was last imported. */
  readonly importedDigest?: string;
}

export const ACCOUNTS: NamedRows<Account> = new NamedRows({
  folder: "acme/accounts/",
  noun: "account",
  format: 1,
  isName: isId,
});

const INDEX = new JsonRow<Pick<Account, "id">>("the row of an account's key", { format: 1 });

export function findAccount(storage: LogicalStorage, directory: string, key: KeyObject): Account | undefined {
  const entry = INDEX.read(storage, indexPath(directory, key));
  return entry && ACCOUNTS.read(storage, entry.id);
}

export function writeAccount(storage: LogicalStorage, account: Account): void {
  ACCOUNTS.write(storage, account.id, account);
  INDEX.write(storage, indexPath(account.directory, keyOf(account)), { id: account.id });
}

/** Rounds up to days, because a write conflicts with the account's other requests. */
export function keepAccount(storage: LogicalStorage, account: Account, untilMs: number): void {
  if (untilMs > account.usedUntilMs) writeAccount(storage, { ...account, usedUntilMs: endOfDay(untilMs) });
}

export function deleteAccount(storage: LogicalStorage, account: Account): void {
  ACCOUNTS.delete(storage, account.id);
  storage.delete(indexPath(account.directory, keyOf(account)));
}

export function keyOf({ publicKey }: Account): KeyObject {
  return createPublicKey(publicKey);
}

export function pemOf(key: KeyObject): string {
  return key.export({ type: "spki", format: "pem" }).toString();
}

function indexPath(directory: string, key: KeyObject): string {
  return `acme/keys/${hash("sha256", directory + thumbprintOf(key))}`;
}
