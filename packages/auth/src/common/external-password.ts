/** Logins with a password that another system verifies: lockout, refusals and renewal. */
import { setTimeout as sleep } from "node:timers/promises";
import {
  type AuthResponse,
  type Backend,
  type HeldLogin,
  type JsonNode,
  LogicalError,
  type LogicalResponse,
  type MovedLogin,
  type PrepareContext,
  type RequestContext,
  refused,
  type TokenGrant,
  type VaultLogin,
} from "@strongroom/logical";
import { fromUtf8 } from "@strongroom/runtime";
import { normalUsername } from "./external-names.ts";
import { Lockout, lockedNames, unlock } from "./lockout.ts";
import { passwordOf } from "./password-field.ts";
import { hasPolicies } from "./token-settings.ts";

/** Stored with the token's lease, so that a renewal fails once the account is disabled or its password has changed. */
export type Credentials = { readonly username: string; readonly password: string };

/** Hides whether the other system has hashed a password, which it does only for users that exist. */
const MIN_REFUSAL_MS = 100;

/** Failures are counted by lower-case name. */
export const LOCKOUT_HOOKS: Pick<Backend, "lockedNames" | "unlock"> = {
  lockedNames,
  unlock: (context, name) => {
    unlock(context.storage, name);
    lockoutOf(context, name).succeeded(context.storage);
  },
};

/** Returns the name and the password of a login. Throws `LogicalError` if one is missing or invalid. */
export function credentialsOf(username: string | undefined, password: JsonNode | undefined): Credentials {
  return { username: normalUsername(username), password: fromUtf8(passwordOf(password)) };
}

/** Returns the lockout of a user at a system that does not say whether the user exists. */
export function lockoutOf(context: PrepareContext | RequestContext, username: string): Lockout {
  return new Lockout(context, username.toLowerCase(), "unconfirmed");
}

/** The result of `verify`; not before `MIN_REFUSAL_MS` if it has no user. */
export async function delayRefusal<T extends { readonly user: unknown }>(verify: () => Promise<T>): Promise<T> {
  const earliest = sleep(MIN_REFUSAL_MS);
  const verdict = await verify();
  if (verdict.user === undefined) await earliest;
  return verdict;
}

/** Counts the attempt and answers it. Guesses that ran in parallel are refused here, once the name is locked out. */
export function concludeLogin(
  { storage }: RequestContext,
  lockout: Lockout,
  { granted, refusal }: { readonly granted: AuthResponse | undefined; readonly refusal: string },
): LogicalResponse {
  lockout.check();
  if (granted === undefined) {
    lockout.failed(storage);
    return { kind: "refusal", error: new LogicalError("invalid_request", refusal) };
  }
  lockout.succeeded(storage);
  return granted;
}

/** `grant` is the result of a login now. Throws `LogicalError` if there is none, or if it has other policies. */
export function concludeRenewal(login: HeldLogin, grant: TokenGrant | undefined): TokenGrant {
  if (grant !== undefined && hasPolicies(login.policies, grant)) return grant;
  const reason = grant === undefined ? "the user's password is no longer accepted" : "policies have changed";
  throw refused(`${reason}, not renewing`);
}

/** Vault stores the password with the token's lease too. */
export function movedPasswordLogin(_storage: unknown, { metadata, data }: VaultLogin): MovedLogin {
  const credentials: Credentials = { username: metadata.get("username") ?? "", password: data.text("password") };
  return { internal: credentials.username && credentials.password ? credentials : undefined };
}
