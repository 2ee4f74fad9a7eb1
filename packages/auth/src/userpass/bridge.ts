/**
 * The passwords of imported users, which only the old server knows until their first login here. A learned password is
 * checked there again after each comparison, because nothing else shows that it was changed there.
 */
import type { LogicalRequest, PrepareContext } from "@strongroom/logical";
import {
  type Bridge,
  type BridgeHooks,
  bridgeTo,
  countCheck,
  OldServer,
  OldServerError,
  revocationPath,
} from "@strongroom/logical/bridge";
import { fromUtf8, Networks } from "@strongroom/runtime";
import { USERS, type UserRow } from "./user-row.ts";

const NOT_LEARNED = "this password is not known here yet, and the old server could not check it";
const REFUSED = "it refuses the login: the user may be locked out or disabled there, or bound to other addresses";

interface PasswordLogin {
  readonly name: string;
  readonly user: UserRow;
  readonly password: Uint8Array;
  /** True if the password matches the user's hash. */
  readonly matches: boolean;
}

/** The old server's verdict on a password. */
export interface Verdict {
  readonly right: boolean;
  /** Replaces these members of the user. */
  readonly change: Pick<UserRow, "passwordHash" | "imported"> | undefined;
}

/** Returns undefined if the user's hash decides. Throws `OldServerError` only for a password that was not learned. */
export async function verdictOfOldServer(
  context: PrepareContext,
  { remoteAddress }: LogicalRequest,
  login: PasswordLogin,
): Promise<Verdict | undefined> {
  const { name, user, password, matches } = login;
  const bridge = bridgeTo(context, user.imported?.from);
  if (bridge === undefined) return undefined;
  const checkedMs = user.imported?.checkedMs;
  const isLearned = checkedMs !== undefined;
  if (isLearned && matches && checkedMs >= bridge.syncedMs) return undefined;
  if (context.isDisabled?.(name) === true || Networks.parse(user.token.boundCidrs)?.admit(remoteAddress) !== true) {
    return undefined;
  }
  const imported = { from: bridge.source, checkedMs: Math.max(context.nowMs, bridge.syncedMs) };
  const confirmed = { right: true, change: { passwordHash: user.passwordHash, imported } };
  try {
    if ((await countCheck(context, check(context, bridge, login, remoteAddress))) === undefined) {
      return { right: false, change: matches ? forgotten(bridge.source) : undefined };
    }
  } catch (error) {
    if (!(error instanceof OldServerError)) throw error;
    if (!isLearned) throw new OldServerError(error.reason, NOT_LEARNED);
    // A wrong password still counts for the lockout, and a right one waits for no further timeout.
    return matches ? confirmed : undefined;
  }
  return matches ? confirmed : { right: true, change: { passwordHash: await context.kdf.hash(password), imported } };
}

export const USERPASS_BRIDGE: BridgeHooks = {
  rules: (_storage, mount) => [
    { path: `${mount}users/`, capability: "list" },
    { path: revocationPath(mount), capability: "update" },
  ],
  imported: async (storage) =>
    (await USERS.all(storage)).flatMap(([name, { imported }]) => {
      if (imported === undefined || imported.gone) return [];
      const dependence = imported.checkedMs === undefined ? "the password was not learned" : "";
      return [{ path: `users/${name}`, source: imported.from, dependence, aliasName: name }];
    }),
  async sync(sync) {
    // Read before the list, so that a password that is learned in between stays.
    const users = await sync.read((storage) => USERS.all(storage));
    const there = await sync.list("users");
    for (const [name, { imported: before }] of users) {
      if (before?.from !== sync.source) continue;
      const gone = !there.has(name);
      const endsPassword = gone && before.checkedMs !== undefined;
      if (!endsPassword && gone === (before.gone ?? false)) continue;
      await sync.write((storage) => {
        const user = USERS.read(storage, name);
        const isJustLearned = before.checkedMs === undefined && user?.imported?.checkedMs !== undefined;
        if (user?.imported?.from !== sync.source || isJustLearned) return;
        USERS.write(storage, name, { ...user, ...forgotten(sync.source, gone) });
      });
    }
    return [];
  },
};

/** Returns undefined for a wrong password. Throws `OldServerError` if the old server does not tell. */
async function check(
  { signal, logger, mount }: PrepareContext,
  bridge: Bridge,
  { name, password }: PasswordLogin,
  remoteAddress: string,
): Promise<true | undefined> {
  const refusal = await new OldServer(bridge, signal).logIn(
    `${bridge.mount}login/${name}`,
    { body: { password: fromUtf8(password) }, remoteAddress },
    (text) => logger?.warn(text, { mount: mount.path }),
  );
  if (refusal === undefined) return true;
  if (refusal.error.includes("invalid username or password")) return undefined;
  throw new OldServerError(refusal.status === 403 ? REFUSED : `it answered with status ${refusal.status}`);
}

function forgotten(from: string, gone = false): NonNullable<Verdict["change"]> {
  return { passwordHash: "", imported: { from, ...(gone && { gone }) } };
}
