/** The methods of `strongroom login -method=TYPE`, besides a token. */
import type { LoginMethod } from "./login-method.ts";

/** The arguments of each method, for the command's help. */
export const LOGIN_USAGES: Readonly<Record<string, string>> = {
  approle: "role_id=ID [secret_id=-]",
  aws: "[role=NAME] [region=REGION] [header_value=ID]",
  azure: "role=NAME [resource=URL] [client_id=ID]",
  cert: "-client-cert=FILE -client-key=FILE [name=ROLE]",
  gcp: "role=NAME [service_account=EMAIL]",
  github: "[token=-]",
  jwt: "[role=NAME] [jwt=@FILE]",
  kubernetes: "role=NAME [token_path=FILE | jwt=-]",
  ldap: "username=NAME [password=-]",
  oidc: "[role=NAME] [port=8250] [skip_browser=true]",
  okta: "username=NAME [password=-] [totp=CODE]",
  radius: "username=NAME [password=-]",
  userpass: "username=NAME [password=-]",
};

/** Returns undefined for an unknown type. */
export async function loadLoginMethod(type: string): Promise<LoginMethod | undefined> {
  if (type === "oidc") return (await import("./oidc.ts")).oidcLogin;
  if (type === "okta") return (await import("./okta.ts")).oktaLogin;
  return Object.hasOwn(LOGIN_USAGES, type) ? (await import("./credential-login.ts")).credentialLogin : undefined;
}
