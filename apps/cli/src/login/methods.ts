/** The methods of `strongroom login -method=TYPE`, besides a token. */
import { LOGIN_TYPES } from "@strongroom/delivery/logins";
import type { LoginMethod } from "./login-method.ts";

const { token: _, ...WITH_CREDENTIALS } = LOGIN_TYPES;

/** The arguments of each method, for the command's help. Only this command can open a browser. */
export const LOGIN_USAGES: Readonly<Record<string, string>> = Object.fromEntries(
  Object.entries({ ...WITH_CREDENTIALS, oidc: { usage: "[role=NAME] [port=8250] [skip_browser=true]" } })
    .map(([type, { usage }]) => [type, usage] as const)
    .sort(([a], [b]) => (a < b ? -1 : 1)),
);

/** Returns undefined for an unknown type. */
export async function loadLoginMethod(type: string): Promise<LoginMethod | undefined> {
  if (type === "oidc") return (await import("./oidc.ts")).oidcLogin;
  if (type === "okta") return (await import("./okta.ts")).oktaLogin;
  return Object.hasOwn(LOGIN_USAGES, type) ? (await import("./credential-login.ts")).credentialLogin : undefined;
}
