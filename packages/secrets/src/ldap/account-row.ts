/**
 * `accounts/ID`: an entry of the directory whose password the engine owns. Static roles, library sets and the engine's own
 * bind account all use this row, and so share one way to rotate.
 */
import { createHash } from "node:crypto";
import {
  type LogicalStorage,
  NamedRows,
  type RequestContext,
  type RowReader,
  refused,
  rotationBusyError,
} from "@strongroom/logical";

/** The id of `binddn`. */
export const ROOT = "root";

export interface AccountName {
  readonly username: string;
  /** If empty, the entry is searched for by `username` at each rotation, so that it may move. */
  readonly dn: string;
}

export interface AccountRow extends AccountName {
  /** The path of the role, set or configuration that manages the account. */
  readonly owner: string;
  /** Empty until the first rotation. */
  readonly password: string;
  readonly lastPassword: string;
  readonly rotatedMs?: number;
  /** Absent if the account has no schedule. */
  readonly periodSeconds?: number;
  /** When the leader rotates the password. */
  readonly dueMs?: number;
  /** No rotation begins, and an account of a library is not lent. */
  readonly paused?: true;
  /** The password of a rotation that the other server has not finished. It becomes `pending` when the pause ends. */
  readonly pendingPassword?: string;
  readonly pending?: PendingPassword;
  /** Present while an account of a library is checked out. A rotation ends it. */
  readonly loan?: Loan;
}

/** A password that the directory may have received. */
interface PendingPassword {
  readonly password: string;
  /** Until then a node may still be sending it. */
  readonly busyUntilMs: number;
  /** Clients get it, because a bind with it has succeeded. */
  readonly isServed?: boolean;
  /** When clients first got it. That counts as the time of the rotation. */
  readonly servedMs?: number;
}

export interface Loan {
  /** Tells the lease of this check-out from those of earlier ones. */
  readonly id: string;
  readonly entityId: string;
  readonly tokenDigest: string;
  /** For the end of the lease, where no password policy is available. */
  readonly nextPassword: string;
  /** The ID of the complete move that has brought it. */
  readonly move?: string;
}

/** Derives an account's id from the name that the directory returned, so that two spellings of an entry have one id. */
export function accountId(dn: string): string {
  return createHash("sha256").update(dn.toLowerCase()).digest("hex");
}

export const ACCOUNTS: NamedRows<AccountRow> = new NamedRows({
  folder: "accounts/",
  noun: "account",
  format: 2,
  older: { 1: (stored) => stored as AccountRow },
  cached: true,
});

/** Reads an account. Throws `LogicalError` if there is none. */
export function requireAccount(storage: RowReader, id: string): AccountRow {
  const account = ACCOUNTS.read(storage, id);
  if (account === undefined) throw refused("the account is no longer managed");
  return account;
}

/**
 * Stores a new account. Throws `LogicalError` if the entry has an owner already: two would overwrite each other's
 * passwords.
 */
export function addAccount(
  storage: LogicalStorage,
  id: string,
  account: Omit<AccountRow, "password" | "lastPassword"> & { readonly password?: string },
): void {
  const owner = ACCOUNTS.read(storage, id)?.owner;
  if (owner !== undefined) throw refused(`${JSON.stringify(account.username)} is already managed by ${owner}`);
  ACCOUNTS.write(storage, id, { password: "", ...account, lastPassword: "" });
}

/** The entry keeps its password. Throws `LogicalError` while the account is checked out or being rotated. */
export function removeAccount({ storage, nowMs }: Pick<RequestContext, "storage" | "nowMs">, id: string): void {
  const account = ACCOUNTS.read(storage, id);
  if (account === undefined) return;
  // Before the cut-over an imported loan is only a copy, which the old server may have ended.
  if (account.loan !== undefined && !(account.paused && account.loan.move !== undefined)) {
    throw refused(`${JSON.stringify(account.username)} can't be deleted because it is currently checked out`);
  }
  if ((account.pending?.busyUntilMs ?? 0) > nowMs) throw rotationBusyError();
  ACCOUNTS.delete(storage, id);
}

/** True if the directory has received no password from the engine. */
export function isUntouched(account: AccountRow | undefined): boolean {
  return account?.password === "" && account.pending === undefined;
}

/** Returns the account with its new password, which ends a loan and begins the next period. */
export function rotated(
  { loan: _loan, dueMs: _dueMs, pending, ...account }: AccountRow,
  { password, nowMs }: { readonly password: string; readonly nowMs: number },
): AccountRow {
  const due = account.periodSeconds !== undefined && { dueMs: nowMs + account.periodSeconds * 1000 };
  return { ...account, password, lastPassword: account.password, rotatedMs: pending?.servedMs ?? nowMs, ...due };
}
