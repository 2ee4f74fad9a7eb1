/** Logins with a password that another system verifies: lockout, refusals and renewal. */
import { setTimeout as sleep } from "node:timers/promises";
import {
  type AuthResponse,
  type Backend,
  type HeldLogin,
  type ImportedLogin,
  invalid,
  type JsonNode,
  type LogicalRequest,
  type LogicalResponse,
  NEEDS_PREPARE,
  type PrepareContext,
  type RequestContext,
  type RowReader,
  refused,
  type SingleRow,
  type TokenGrant,
  type VaultLogin,
} from "@strongroom/logical";
import { Lockout, lockedNames, unlock } from "@strongroom/logical/lockout";
import { fromUtf8 } from "@strongroom/runtime";
import { isStale } from "./config-row.ts";
import { normalUsername } from "./external-names.ts";
import { passwordOf } from "./password-field.ts";
import { withSamePolicies } from "./token-settings.ts";

/** Stored with the token's lease, so that a renewal fails once the account is disabled or its password has changed. */
export type Credentials = { readonly username: string; readonly password: string };

/** Hides whether the other system has hashed a password, which it does only for users that exist. */
const MIN_REFUSAL_MS = 100;

interface PasswordMethod<Config extends object, Prepared> {
  readonly config: SingleRow<Config>;
  /** Asks the other system again, for a renewal. */
  reverify(context: PrepareContext, credentials: Credentials): Promise<Prepared>;
  /** Returns undefined if the other system has refused the user. */
  responseOf(storage: RowReader, prepared: Prepared, remoteAddress?: string): AuthResponse | undefined;
  refusalOf(prepared: Prepared): string;
  /** Replaces `lockoutOf` for a system that says whether the user exists. */
  lockoutOf?(context: RequestContext, prepared: Prepared): Lockout;
}

export interface PasswordLogin {
  readonly handler: (context: RequestContext, request: LogicalRequest) => LogicalResponse;
  readonly hooks: Pick<Backend, "lockedNames" | "importedLogin" | "prepareRenewal" | "renewLogin" | "unlock">;
}

/** Returns the handler of a login that its path has prepared, and the hooks of the backend that belong to it. */
export function passwordLogin<Config extends object, Prepared extends { config: Config; credentials: Credentials }>(
  method: PasswordMethod<Config, Prepared>,
): PasswordLogin {
  return {
    handler(context, { remoteAddress }) {
      if (isStale(method.config, context)) return NEEDS_PREPARE;
      const prepared = context.prepared as Prepared;
      const lockout = method.lockoutOf?.(context, prepared) ?? lockoutOf(context, prepared.credentials.username);
      const granted = method.responseOf(context.storage, prepared, remoteAddress);
      // Guesses that ran in parallel are refused here, once the name is locked out.
      lockout.check();
      if (granted === undefined) lockout.failed(context.storage);
      else lockout.succeeded(context.storage);
      return granted ?? { kind: "refusal", error: invalid(method.refusalOf(prepared)) };
    },
    hooks: {
      importedLogin,
      prepareRenewal: (context, { internal }) => method.reverify(context, internal as Credentials),
      renewLogin: (context, login) =>
        isStale(method.config, context)
          ? NEEDS_PREPARE
          : concludeRenewal(login, method.responseOf(context.storage, context.prepared as Prepared)?.grant),
      lockedNames,
      unlock(context, name) {
        unlock(context.storage, name);
        // Failures are counted by lower-case name.
        lockoutOf(context, name).succeeded(context.storage);
      },
    },
  };
}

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

/** `grant` is the result of a login now. Throws `LogicalError` if there is none, or if it has other policies. */
function concludeRenewal(login: HeldLogin, grant: TokenGrant | undefined): TokenGrant {
  if (grant === undefined) throw refused("the user's password is no longer accepted, not renewing");
  return withSamePolicies(login, grant);
}

/** Vault stores the password with the token's lease too. */
function importedLogin(_storage: unknown, { metadata, data }: VaultLogin): ImportedLogin {
  const credentials: Credentials = { username: metadata.get("username") ?? "", password: data.text("password") };
  return { internal: credentials.username && credentials.password ? credentials : undefined };
}
