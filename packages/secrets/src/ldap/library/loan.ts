/** The borrower and the lease of a check-out. */
import { createHash } from "node:crypto";
import {
  type Caller,
  type LeaseGrant,
  type LogicalRequest,
  type RevokeContext,
  type RowReader,
  refused,
} from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import { ACCOUNTS, type Loan } from "../account-row.ts";
import type { RootSource } from "../root-session.ts";
import { rotateTo } from "../rotation.ts";
import { SETS } from "./set-row.ts";

export type LoanLease = {
  readonly kind: "loan";
  readonly set: string;
  readonly accountId: string;
  readonly loanId: string;
  /** The duration that the client requested, or 0. */
  readonly ttlSeconds: number;
  readonly server?: string;
};

export function borrowerOf({ caller }: LogicalRequest): Pick<Loan, "entityId" | "tokenDigest"> {
  return borrowerWith(present(caller, "the library needs a token"));
}

export function borrowerWith({
  entityId,
  tokenHash,
}: Pick<Caller, "entityId" | "tokenHash">): Pick<Loan, "entityId" | "tokenDigest"> {
  return { entityId, tokenDigest: createHash("sha256").update(tokenHash).digest("hex") };
}

export function isBorrower(request: LogicalRequest, loan: Loan): boolean {
  const { entityId, tokenDigest } = borrowerOf(request);
  return tokenDigest === loan.tokenDigest || (entityId !== "" && entityId === loan.entityId);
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
