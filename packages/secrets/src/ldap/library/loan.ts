/** The borrower and the lease of a check-out. */
import { createHash } from "node:crypto";
import type { LeaseGrant, LogicalRequest, RevokeContext } from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import { refused } from "../../common/refused.ts";
import { type Loan, readAccount } from "../account-row.ts";
import type { Reading } from "../config-row.ts";
import { rotateTo } from "../rotation.ts";
import { SETS } from "./set-row.ts";

export type LoanLease = {
  readonly kind: "loan";
  readonly set: string;
  readonly accountId: string;
  readonly loanId: string;
  /** The duration that the client requested, or 0. */
  readonly ttlSeconds: number;
};

export function borrowerOf({ caller }: LogicalRequest): Pick<Loan, "entityId" | "tokenDigest"> {
  const { entityId, tokenHash } = present(caller, "the library needs a token");
  return { entityId, tokenDigest: createHash("sha256").update(tokenHash).digest("hex") };
}

export function isBorrower(request: LogicalRequest, loan: Loan): boolean {
  const { entityId, tokenDigest } = borrowerOf(request);
  return tokenDigest === loan.tokenDigest || (entityId !== "" && entityId === loan.entityId);
}

/** For a check-out and for its renewal. Throws `LogicalError` once the account is checked in. */
export function loanGrant(storage: Reading, lease: LoanLease): LeaseGrant {
  if (readAccount(storage, lease.accountId)?.loan?.id !== lease.loanId) {
    throw refused("the account is already checked in: call check-out to regain it");
  }
  const { ttl, max_ttl: maxTtlSeconds } = SETS.require(storage, lease.set).settings;
  const ttlSeconds = Math.min(lease.ttlSeconds || ttl, ttl || Infinity);
  return { ttlSeconds, maxTtlSeconds, renewable: true, internal: lease };
}

/** Checks the account in, unless the client has done so: it may have another borrower by now. */
export async function revokeLoan(context: RevokeContext, { accountId, loanId }: LoanLease): Promise<void> {
  const loan = readAccount(context.storage, accountId)?.loan;
  if (loan?.id !== loanId) return;
  await rotateTo(
    { ...context, nowMs: () => context.nowMs },
    { id: accountId, password: loan.nextPassword, isWanted: (account) => account.loan?.id === loanId },
  );
}
