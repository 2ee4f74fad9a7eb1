/** A password that a write of a user gives. One that differs from the stored one ends the user's other logins. */
import type { JsonNode, PrepareContext, RequestContext } from "@strongroom/logical";
import { givenHash, passwordOf } from "../common/password-field.ts";
import { USERS, type UserRow } from "./user-row.ts";

export interface NewPassword {
  readonly hash: string;
  /** The stored hash that it was compared with. */
  readonly comparedWith: string | undefined;
  readonly isSame: boolean;
}

interface Given {
  readonly name: string;
  readonly password: JsonNode | undefined;
  readonly hash: string | undefined;
}

/** Undefined if neither is given. A given hash counts as the same password only if it is the stored one. */
export async function preparePassword(
  { kdf, storage }: PrepareContext,
  given: Given,
): Promise<NewPassword | undefined> {
  const hash = await givenHash(kdf, given.password, given.hash);
  if (hash === undefined) return undefined;
  const comparedWith = USERS.read(storage, given.name)?.passwordHash;
  if (given.password === undefined || !comparedWith) return { hash, comparedWith, isSame: hash === comparedWith };
  const bytes = passwordOf(given.password);
  try {
    return { hash, comparedWith, isSame: await kdf.verify(bytes, comparedWith) };
  } finally {
    bytes.fill(0);
  }
}

/** True if another request has set the password since the comparison. */
export function isOutdated({ comparedWith }: NewPassword, user: UserRow | undefined): boolean {
  return comparedWith !== user?.passwordHash;
}

export function endOtherLogins(context: RequestContext, name: string): void {
  context.endOtherLogins?.(`users/${name}`);
}
