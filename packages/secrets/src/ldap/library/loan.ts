/** The borrower and the lease of a check-out. */
import { hash } from "node:crypto";
import {
  type Caller,
  type LeaseGrant,
  type LogicalRequest,
  type RequestContext,
  type RevokeContext,
  type RowReader,
  refused,
} from "@strongroom/logical";
import { present, toHex } from "@strongroom/runtime";
import { ACCOUNTS, type Loan } from "../account-row.ts";
import { CONFIG } from "../config-row.ts";
import { newPassword } from "../passwords.ts";
import type { RootSource } from "../root-session.ts";
import { rotateTo } from "../rotation.ts";
import { type Member, SETS } from "./set-row.ts";

type Borrower = Pick<Caller, "entityId" | "tokenHash">;

export type LoanLease = {
  readonly kind: "loan";
  readonly set: string;
  readonly accountId: string;
  readonly loanId: string;
  /** The duration that the client requested, or 0. */
  readonly ttlSeconds: number;
  readonly server?: string;
};

/** Stores a new loan of the account, and returns what its lease stores. A moved loan may have no known borrower. */
export function lend(
  context: RequestContext,
  { id: accountId, account }: Member,
  { set, borrower, move }: { set: string; borrower: Borrower | undefined; move?: string },
): LoanLease {
  const { storage, entropy } = context;
  const nextPassword = newPassword(context, CONFIG.require(storage));
  const names = { entityId: borrower?.entityId ?? "", tokenDigest: borrower ? hash("sha256", borrower.tokenHash) : "" };
  const loan = { id: toHex(entropy.bytes(16)), ...names, nextPassword, ...(move !== undefined && { move }) };
  ACCOUNTS.write(storage, accountId, { ...account, loan });
  return { kind: "loan", set, accountId, loanId: loan.id, ttlSeconds: 0 };
}

export function isBorrower({ caller }: LogicalRequest, loan: Loan): boolean {
  const { entityId, tokenHash } = present(caller, "the library needs a token");
  return hash("sha256", tokenHash) === loan.tokenDigest || (entityId !== "" && entityId === loan.entityId);
}

/** Returns the grant for a check-out and for its renewal. Throws `LogicalError` once the account is checked in. */
export function loanGrant(storage: RowReader, lease: LoanLease): LeaseGrant {
  if (!isLent(storage, lease)) {
    throw refused("the account is already checked in: call check-out to regain it");
  }
  const { ttl, max_ttl: maxTtlSeconds } = SETS.require(storage, lease.set).settings;
  const ttlSeconds = Math.min(lease.ttlSeconds || ttl, ttl || Infinity);
  return { ttlSeconds, maxTtlSeconds, renewable: true, internal: lease };
}

/** False once the client has checked the account in: it may have another borrower by now. */
export function isLent(storage: RowReader, { accountId, loanId }: LoanLease): boolean {
  return ACCOUNTS.read(storage, accountId)?.loan?.id === loanId;
}

/** Checks in an account that is lent. Throws `LogicalError` if the directory does not have it. */
export async function revokeLoan(context: RevokeContext & RootSource, { accountId, loanId }: LoanLease): Promise<true> {
  const { nextPassword } = present(ACCOUNTS.read(context.storage, accountId)?.loan, "the account is lent");
  await rotateTo(
    { ...context, nowMs: () => context.nowMs },
    { id: accountId, password: nextPassword, isWanted: (account) => account.loan?.id === loanId },
  );
  return true;
}
