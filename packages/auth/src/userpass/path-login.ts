/**
 * `login/:username`: exchanges a username and password for a token. Unknown names cost the same work and get the same
 * response.
 */
import {
  invalid,
  type LogicalRequest,
  NEEDS_PREPARE,
  type NeedResponse,
  type PathDefinition,
  type PrepareContext,
  type RequestContext,
} from "@strongroom/logical";
import { bridgeTo } from "@strongroom/logical/bridge";
import { Lockout } from "@strongroom/logical/lockout";
import { loginPath } from "../common/login-path.ts";
import { nameOf } from "../common/names.ts";
import { PASSWORD_FIELD, passwordOf } from "../common/password-field.ts";
import { grantOf, loginSettings } from "../common/token-settings.ts";
import { type Verdict, verdictOfOldServer } from "./bridge.ts";
import { USERS, type UserRow } from "./user-row.ts";

/** The hash that the password was compared with, and the result. */
export interface Compared {
  readonly hash: string | undefined;
  readonly right: boolean;
  /** Replaces the result if the old server was asked. */
  readonly verdict: Verdict | undefined;
}

export const pathLogin: PathDefinition = loginPath({
  pattern: "login/:username",
  caseless: true,
  fields: { username: { type: "string", description: "The user's name." }, password: PASSWORD_FIELD },
  prepare: (context, request, fields) => {
    const password = passwordOf(fields.get("password"));
    return compare(context, request, nameOf(fields.get("username"), "username"), password);
  },
  handler: (context, { remoteAddress }, fields) => {
    const name = nameOf(fields.get("username"), "username");
    const user = verifiedUser(context, name, context.prepared as Compared);
    if (user === undefined) return { kind: "refusal", error: invalid("invalid username or password") };
    if ("kind" in user) return user;
    const metadata = new Map([["username", name]]);
    const who = { displayName: name, aliasName: name, metadata, internal: { name }, rolePath: `users/${name}` };
    return { kind: "auth", grant: grantOf(loginSettings(user.token, [], remoteAddress), who) };
  },
  synopsis: "Log in with a password.",
  description: "Too many failed logins in a row lock the user out for a while.",
});

/** Wipes `password`. Throws `LogicalError` for a locked-out name before any hashing. */
export async function compare(
  context: PrepareContext,
  request: LogicalRequest,
  name: string,
  password: Uint8Array,
): Promise<Compared> {
  try {
    const user = USERS.read(context.storage, name);
    new Lockout(context, name, user !== undefined).check();
    const right = await context.kdf.verify(password, user?.passwordHash ?? "");
    const verdict = user && (await verdictOfOldServer(context, request, { name, user, password, matches: right }));
    return { hash: user?.passwordHash, right, verdict };
  } finally {
    password.fill(0);
  }
}

/** Returns undefined for a wrong password, which it counts towards the lockout. */
export function verifiedUser(
  context: RequestContext,
  name: string,
  { hash, right, verdict }: Compared,
): UserRow | NeedResponse | undefined {
  const user = USERS.read(context.storage, name);
  if (user?.passwordHash !== hash) return NEEDS_PREPARE;
  if (verdict !== undefined && bridgeTo(context, user?.imported?.from) === undefined) return NEEDS_PREPARE;
  const lockout = new Lockout(context, name, user !== undefined);
  lockout.check();
  if (user !== undefined && verdict?.change) USERS.write(context.storage, name, { ...user, ...verdict.change });
  if (user === undefined || !(verdict?.right ?? right)) {
    lockout.failed(context.storage);
    return undefined;
  }
  lockout.succeeded(context.storage);
  return user;
}
