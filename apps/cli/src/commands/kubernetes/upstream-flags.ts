/** The flags with which a long-running command of this group reaches Strongroom and logs in. */
import { MACHINE_LOGINS } from "@strongroom/delivery/logins";
import type { LoginSettings, ServerSettings } from "@strongroom/kubernetes/upstream";
import { LocalError } from "../../errors.ts";
import { CONNECTION_FLAGS, isTrue } from "../../http/connection.ts";
import type { Context } from "../../input/context.ts";
import { fromEnvironment } from "../../input/environment.ts";
import type { FlagsOf, FlagValues } from "../../input/flags.ts";

type ServerFlags = FlagsOf<"address", "list"> &
  FlagsOf<"tls-skip-verify", "switch"> &
  FlagsOf<"vault-namespace" | "ca-cert" | "client-cert" | "client-key" | "tls-server-name", "string">;

type LoginFlags = FlagsOf<
  "method" | "auth-mount" | "role" | "jwt-file" | "role-id-file" | "secret-id-file" | "token-file",
  "string"
>;

/** The methods that a pod can use, the usual one first. */
export const POD_LOGINS: readonly string[] = [...new Set(["kubernetes", ...MACHINE_LOGINS, "token"])];

export const SERVER_FLAGS: ServerFlags = {
  address: {
    kind: "list",
    value: "URL",
    help: "Address of Strongroom. Give it once for each node, and requests fail over between them.",
    variable: "VAULT_ADDR",
  },
  "vault-namespace": { kind: "string", value: "PATH", help: "Namespace in Strongroom.", variable: "VAULT_NAMESPACE" },
  "ca-cert": CONNECTION_FLAGS["ca-cert"],
  "client-cert": CONNECTION_FLAGS["client-cert"],
  "client-key": CONNECTION_FLAGS["client-key"],
  "tls-server-name": CONNECTION_FLAGS["tls-server-name"],
  "tls-skip-verify": CONNECTION_FLAGS["tls-skip-verify"],
};

/** The first of `methods` is the default. */
export function loginFlags(methods: readonly string[]): LoginFlags {
  const help = `How to log in: ${methods.join(", ")}.`;
  return {
    method: { kind: "string", value: "METHOD", values: methods, help, default: methods[0] ?? "" },
    "auth-mount": { kind: "string", value: "PATH", help: "Path of the auth method.", default: "the method's name" },
    role: { kind: "string", value: "NAME", help: "Role to log in to, for the methods that name one." },
    "jwt-file": { kind: "string", value: "FILE", help: "File with the JWT to log in with." },
    "role-id-file": { kind: "string", value: "FILE", help: "File with the role ID, for approle." },
    "secret-id-file": { kind: "string", value: "FILE", help: "File with the secret ID, for approle." },
    "token-file": { kind: "string", value: "FILE", help: "File with a token, which is renewed, for the method token." },
  };
}

export function serverSettings({ environment }: Context, flags: FlagValues<ServerFlags>): ServerSettings {
  const given = (flag: string | undefined, variable: string): string | undefined =>
    (flag ?? fromEnvironment(environment, variable)) || undefined;
  const address = fromEnvironment(environment, "ADDR");
  return {
    addresses: (flags.address.length === 0 && address ? [address] : flags.address).flatMap((list) => list.split(",")),
    namespace: given(flags["vault-namespace"], "NAMESPACE"),
    caPath: given(flags["ca-cert"], "CACERT"),
    clientCertFile: given(flags["client-cert"], "CLIENT_CERT"),
    clientKeyFile: given(flags["client-key"], "CLIENT_KEY"),
    serverName: given(flags["tls-server-name"], "TLS_SERVER_NAME"),
    skipVerify: flags["tls-skip-verify"] || isTrue(fromEnvironment(environment, "SKIP_VERIFY")),
  };
}

/** Throws `LocalError`. */
export function loginSettings(declared: LoginFlags, flags: FlagValues<LoginFlags>): LoginSettings {
  const { values = [], default: usual } = declared.method;
  const method = POD_LOGINS.find((one) => one === (flags.method ?? usual));
  if (method === undefined) throw new LocalError(`Invalid login method: use ${values.join(", ")}.`);
  return {
    method,
    mount: flags["auth-mount"] || undefined,
    role: flags.role || undefined,
    jwtFile: flags["jwt-file"] || undefined,
    roleIdFile: flags["role-id-file"] || undefined,
    secretIdFile: flags["secret-id-file"] || undefined,
    tokenFile: flags["token-file"] || undefined,
  };
}
