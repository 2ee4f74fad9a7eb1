/**
 * Rotates the password of an account. A node first commits the new password as pending, which also claims the account.
 * Then it sets the password, and commits it as current. If the node dies in between, the claim lapses and the next
 * rotation sets the same password. The directory therefore never has a password that is not stored.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { DirectoryError } from "@strongroom/ldap";
import { boundedWait, type EngineTransactions, WAIT_LIMIT_MS, type Wait } from "@strongroom/logical";
import { type AccountRow, busyError, isBusy, ROOT, readAccount, writeAccount } from "./account-row.ts";
import { requireConfig } from "./config-row.ts";
import { newPassword, setPassword } from "./passwords.ts";
import { asRoot, type RootSession, requireDn, requireRootDn } from "./root-session.ts";
import { announceRotation } from "./static/role-row.ts";

/** By then the claiming node has closed its connection, and the directory has finished. */
const CLAIM_MS = WAIT_LIMIT_MS + 15_000;
/** A rotation waits this long for another one of the same account. */
const PATIENCE_MS = 5000;
const POLL_MS = 50;

type Transactions = Pick<EngineTransactions, "read" | "write" | "nowMs"> & { readonly signal: AbortSignal | undefined };

interface Rotation {
  readonly id: string;
  readonly password: string;
  /** Asked in the transaction that claims the account. If false, nothing happens. */
  isWanted(account: AccountRow): boolean;
}

interface Claim {
  readonly id: string;
  /** As it was before: `pending` is that of an interrupted rotation. */
  readonly account: AccountRow;
  readonly password: string;
  readonly busyUntilMs: number;
}

/** Throws `LogicalError`. */
export async function rotate(
  context: EngineTransactions,
  id: string,
  isWanted: Rotation["isWanted"] = () => true,
): Promise<void> {
  const password = await newPassword(context, await context.read(requireConfig));
  await rotateTo(context, { id, password, isWanted });
}

/** Throws `LogicalError`. */
export async function rotateTo(context: Transactions, rotation: Rotation): Promise<void> {
  const wait = boundedWait(context.signal);
  const claim = await claimAccount(context, rotation, wait);
  if (claim === undefined) return;
  let rejection: DirectoryError | undefined;
  try {
    rejection = await asRoot(context, wait, (session) => offerPassword(session, claim));
  } catch (error) {
    const uncertain = error instanceof DirectoryError && error.uncertain;
    const { pending } = claim.account;
    if (!uncertain) await settle(context, claim, (account) => ({ ...account, ...(pending && { pending }) }));
    throw error;
  }
  await settle(context, claim, (account) =>
    rejection === undefined ? rotated(account, claim, context.nowMs()) : account,
  );
  if (rejection !== undefined) throw rejection;
}

async function claimAccount(context: Transactions, rotation: Rotation, { signal }: Wait): Promise<Claim | undefined> {
  const { id } = rotation;
  for (let waitedMs = 0; waitedMs < PATIENCE_MS && !signal.aborted; waitedMs += POLL_MS) {
    const claim = await context.write((storage) => {
      const account = readAccount(storage, id);
      if (account === undefined || !rotation.isWanted(account)) return undefined;
      if (isBusy(account, context.nowMs())) return "busy";
      const pending = {
        password: account.pending?.password ?? rotation.password,
        busyUntilMs: context.nowMs() + CLAIM_MS,
      };
      writeAccount(storage, id, { ...account, pending });
      return { id, account, ...pending };
    });
    if (claim !== "busy") return claim;
    await sleep(POLL_MS);
  }
  throw busyError();
}

/** Returns the directory's rejection if it certainly does not have the password. */
async function offerPassword(
  session: RootSession,
  { id, account, password }: Claim,
): Promise<DirectoryError | undefined> {
  const dn = await (id === ROOT ? requireRootDn(session) : requireDn(session, account));
  try {
    await setPassword(session, { dn, password });
    return undefined;
  } catch (error) {
    if (!(error instanceof DirectoryError) || error.uncertain) throw error;
    // A directory with a password history rejects the password that the interrupted rotation has set.
    return account.pending !== undefined && (await session.directory.accepts({ dn, password })) ? undefined : error;
  }
}

/** Ends the claim, unless it has lapsed and another node has taken over. `change` receives the account without it. */
function settle(context: Transactions, claim: Claim, change: (account: AccountRow) => AccountRow): Promise<void> {
  return context.write((storage) => {
    const stored = readAccount(storage, claim.id);
    if (stored?.pending?.busyUntilMs !== claim.busyUntilMs) return;
    const { pending: _claim, ...account } = stored;
    const changed = change(account);
    writeAccount(storage, claim.id, changed);
    if (changed.password !== account.password) announceRotation(storage, changed, context.nowMs());
  });
}

function rotated(
  { loan: _loan, dueMs: _dueMs, ...account }: AccountRow,
  { password }: Claim,
  nowMs: number,
): AccountRow {
  return {
    ...account,
    password,
    lastPassword: account.password,
    rotatedMs: nowMs,
    ...(account.periodSeconds !== undefined && { dueMs: nowMs + account.periodSeconds * 1000 }),
  };
}
