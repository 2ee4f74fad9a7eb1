/** Finds whether the password that a past read of a static role has returned is still valid, and which one is. */

import { valueDigest } from "@strongroom/json/digest";
import type { RowReader, SecretVersion } from "@strongroom/logical";
import { digestOf, type ExposedKind, type SecretValue, seenSince } from "../../common/exposures.ts";
import { ACCOUNTS, type AccountRow } from "../account-row.ts";
import { STATIC_ROLES } from "./role-row.ts";

export const EXPOSED_PASSWORD: ExposedKind = {
  prefix: "static-cred/",
  folders: [STATIC_ROLES.folder],
  current: ({ storage, name }) => versionsOf(accountOf(storage, name)).map(valuesOf),
  seen({ storage, name }, read) {
    const versions = versionsOf(accountOf(storage, name));
    return versions.flatMap((version) => seenSince(version?.rotatedMs ?? 0, read, valuesOf(version)));
  },
  rotatePath: (_storage, name) => `rotate-role/${name}`,
};

export function currentPassword(storage: RowReader, name: string): SecretVersion | undefined {
  const account = accountOf(storage, name);
  const { username, password, rotatedMs: timeMs } = versionsOf(account).at(account?.pending?.isServed ? -1 : 0) ?? {};
  return password ? { username: username || undefined, timeMs, digest: valueDigest(password) } : undefined;
}

function accountOf(storage: RowReader, name: string): AccountRow | undefined {
  const role = STATIC_ROLES.read(storage, name);
  return role && ACCOUNTS.read(storage, role.accountId);
}

/** Returns the account, and the account as it will be if clients have got its pending password. */
function versionsOf(account: AccountRow | undefined): readonly (AccountRow | undefined)[] {
  const pending = account?.pending;
  if (account === undefined || pending?.servedMs === undefined) return [account];
  return [account, { ...account, password: pending.password, rotatedMs: pending.servedMs }];
}

function valuesOf(account: AccountRow | undefined): readonly SecretValue[] {
  return account?.password ? [{ key: "password", digest: digestOf(account.password) }] : [];
}
