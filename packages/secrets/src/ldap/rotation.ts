/** Rotates the passwords of accounts: on request, when they are due, and at the end of a loan. */
import { acceptsOnlyOld, setPassword } from "@strongroom/ldap";
import {
  boundedWait,
  type EngineTransactions,
  type JobKind,
  type LogicalStorage,
  type Rotatable,
  type RotationContext,
  type RowReader,
  rootRotated,
  rotatePassword,
  type Wait,
} from "@strongroom/logical";
import { ACCOUNTS, type AccountRow, ROOT, rotated } from "./account-row.ts";
import { CONFIG } from "./config-row.ts";
import { newPassword } from "./passwords.ts";
import {
  asRoot,
  changeAsRoot,
  type RootSession,
  type RootSource,
  requireManagedDn,
  requireRootDn,
} from "./root-session.ts";
import { announceRotation, staticRoleOf } from "./static/role-row.ts";

/** Asked in the transaction that claims the account. If it returns false, nothing happens. */
type IsWanted = (account: AccountRow, storage: RowReader) => boolean;

/** Generates a password for the account, and sets it with `rotateTo`. Throws `LogicalError` if either step fails. */
export async function rotate(context: EngineTransactions, id: string, isWanted: IsWanted = () => true): Promise<void> {
  const password = await newPassword(context, await context.read((storage) => CONFIG.require(storage)));
  await rotateTo(context, { id, password, isWanted });
}

/**
 * Sets the given password in the directory, and stores it. Throws `LogicalError` if the directory does not confirm the
 * change, or if another rotation of the account takes too long.
 */
export function rotateTo(
  context: RotationContext & RootSource,
  { id, ...rotation }: { readonly id: string; readonly password: string; readonly isWanted: IsWanted },
): Promise<void> {
  const dnOf = (session: RootSession, account: AccountRow): Promise<string> =>
    id === ROOT ? requireRootDn(session) : requireManagedDn(session, account);
  const accepts = (account: AccountRow, password: string, wait: Wait): Promise<boolean> =>
    asRoot(context, wait, async (session) => session.directory.accepts({ dn: await dnOf(session, account), password }));
  const serve = (storage: LogicalStorage, account: AccountRow, choice: { isPending: boolean; nowMs: number }): void => {
    const { pending } = account;
    if (pending === undefined || (pending.isServed ?? false) === choice.isPending) return;
    ACCOUNTS.write(storage, id, {
      ...account,
      pending: { servedMs: choice.nowMs, ...pending, isServed: choice.isPending },
    });
    announceRotation(storage, account, choice.nowMs);
  };
  let entry: { readonly config: RootSession["config"]; readonly dn: string } | undefined;
  const target: Rotatable<AccountRow> = {
    read: (storage) => ACCOUNTS.read(storage, id),
    stateOf: ({ pending }) => ({ pending: pending?.password, busyUntilMs: pending?.busyUntilMs ?? 0 }),
    hold: (storage, { pending: open, ...account }, { pending: password, busyUntilMs }) =>
      ACCOUNTS.write(
        storage,
        id,
        password === undefined ? account : { ...account, pending: { ...open, password, busyUntilMs } },
      ),
    confirm: (storage, account, done) => {
      ACCOUNTS.write(storage, id, rotated(account, done));
      if (!account.pending?.isServed) announceRotation(storage, account, done.nowMs);
      if (id === ROOT) rootRotated(storage, { nowMs: done.nowMs, oldSecret: account.password });
    },
    set: (account, password, wait) =>
      changeAsRoot(context, wait, async (session) => {
        entry = { config: session.config, dn: await dnOf(session, account) };
        await setPassword(session.directory, { schema: entry.config.schema, dn: entry.dn, password });
      }),
    isLate: async ({ password: old }, password, wait) =>
      entry !== undefined && old !== "" && acceptsOnlyOld(entry.config, { dn: entry.dn, password, old }, wait),
    accepts,
    // The engine binds with either password of its own account.
    meanwhile: id === ROOT ? "current" : { isInForce: accepts, serve },
  };
  return rotatePassword(context, target, rotation);
}

/** Rotations that are due, and those whose node has died. */
export const accountJob: JobKind = {
  rows: ACCOUNTS.folder,
  subject: (storage, id) => {
    const account = ACCOUNTS.read(storage, id);
    if (account === undefined) return undefined;
    const role = staticRoleOf(account);
    return { paths: [account.owner], rotatedAt: role && `rotate-role/${role}` };
  },
  plan: (storage, id) => {
    const atMs = dueMs(ACCOUNTS.read(storage, id));
    return atMs < Infinity ? { dueMs: atMs } : undefined;
  },
  run: (context, id) => rotateIfUp(context, id, (account) => dueMs(account) <= context.nowMs()),
};

/** Works like `rotate`, for a job. A directory that is down then costs no writes, and leaves no rotation open. */
export async function rotateIfUp(context: EngineTransactions, id: string, isWanted: IsWanted): Promise<void> {
  await asRoot(context, boundedWait(context.signal), () => Promise.resolve());
  await rotate(context, id, isWanted);
}

function dueMs(account: AccountRow | undefined): number {
  if (account?.paused) return Infinity;
  return account?.pending?.busyUntilMs ?? account?.dueMs ?? Infinity;
}
