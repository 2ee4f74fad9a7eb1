/** Finds whether the password that a past read of a static role has returned is still valid, and which one is. */
import type { RowReader, SecretVersion } from "@strongroom/logical";
import { valueDigest } from "@strongroom/runtime/node";
import { digestOf, type ExposedKind, type SecretValue, seenSince } from "../../common/exposures.ts";
import { ACCOUNTS, type AccountRow } from "../account-row.ts";
import { STATIC_ROLES } from "./role-row.ts";

export const EXPOSED_PASSWORD: ExposedKind = {
  prefix: "static-cred/",
  current: ({ storage, name }) => [valuesOf(accountOf(storage, name))],
  seen({ storage, name }, read) {
    const account = accountOf(storage, name);
    return seenSince(account?.rotatedMs ?? 0, read, valuesOf(account));
  },
  rotatePath: (_storage, name) => `rotate-role/${name}`,
};

export function currentPassword(storage: RowReader, name: string): SecretVersion | undefined {
  const { username, password, rotatedMs: timeMs } = accountOf(storage, name) ?? {};
  return password ? { username: username || undefined, timeMs, digest: valueDigest(password) } : undefined;
}

function accountOf(storage: RowReader, name: string): AccountRow | undefined {
  const role = STATIC_ROLES.read(storage, name);
  return role && ACCOUNTS.read(storage, role.accountId);
}

function valuesOf(account: AccountRow | undefined): readonly SecretValue[] {
  return account?.password ? [{ key: "password", digest: digestOf(account.password) }] : [];
}
