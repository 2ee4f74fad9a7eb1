/** Finds whether the password that a past read of a static role has returned is still valid. */
import type { RowReader } from "@strongroom/logical";
import { digestOf, type ExposedKind, type SecretValue, seenSince } from "../../common/exposures.ts";
import { ACCOUNTS, type AccountRow } from "../account-row.ts";
import { STATIC_ROLES } from "./role-row.ts";

export const EXPOSED_PASSWORD: ExposedKind = {
  prefix: "static-cred/",
  current: (storage, name) => valuesOf(accountOf(storage, name)),
  seen(storage, name, read) {
    const account = accountOf(storage, name);
    return seenSince(account?.rotatedMs ?? 0, read, valuesOf(account));
  },
  rotatePath: (_storage, name) => `rotate-role/${name}`,
};

function accountOf(storage: RowReader, name: string): AccountRow | undefined {
  const role = STATIC_ROLES.read(storage, name);
  return role && ACCOUNTS.read(storage, role.accountId);
}

function valuesOf(account: AccountRow | undefined): readonly SecretValue[] {
  return account?.password ? [{ key: "password", digest: digestOf(account.password) }] : [];
}
