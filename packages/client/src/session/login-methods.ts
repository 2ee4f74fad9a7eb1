/** The login methods for the option `auth`. */
import { readFile, realpath, rm } from "node:fs/promises";
import { asError } from "@strongroom/runtime";
import { ClientOptionsError } from "../errors.ts";
import type { JsonObject, LoginMethod, LoginTools } from "../types.ts";

/** A credential, a file that contains it, or a function that returns it. Each login reads it again. */
export type SecretSource = string | SecretFile | (() => string | Promise<string>);

interface SecretFile {
  readonly file: string;
  /**
   * Removes the file after reading it. Later logins use the same credential until the file is there again.
   * With `target`, a symbolic link stays and the file that it names is removed.
   */
  readonly remove?: boolean | "target" | undefined;
}

interface Mounted {
  /** The method's path below `auth/`. Default: the method's name. */
  readonly mount?: string | undefined;
}

interface PasswordOptions extends Mounted {
  readonly username: string;
  readonly password: SecretSource;
}

interface AppRoleOptions extends Mounted {
  readonly roleId: SecretSource;
  readonly secretId?: SecretSource | undefined;
  /** `secretId` is a wrapping token that was created at this path, such as `auth/approle/role/app/secret-id`. */
  readonly wrappedBy?: string | undefined;
}

export interface LoginMethods {
  approle(options: AppRoleOptions): LoginMethod;
  /** Logs in as a Kubernetes service account. By default, `jwt` is the token of the pod's service account. */
  kubernetes(options: Mounted & { readonly role: string; readonly jwt?: SecretSource }): LoginMethod;
  jwt(options: Mounted & { readonly role?: string; readonly jwt: SecretSource }): LoginMethod;
  /** Logs in with the client's `clientCert`. `name` selects one certificate role. */
  cert(options?: Mounted & { readonly name?: string }): LoginMethod;
  userpass(options: PasswordOptions): LoginMethod;
  ldap(options: PasswordOptions): LoginMethod;
  /** Renews an existing token, and reads `source` again when the token ends. */
  token(source: SecretSource): LoginMethod;
}

const SERVICE_ACCOUNT_TOKEN = { file: "/var/run/secrets/kubernetes.io/serviceaccount/token" };

/**
 * ```ts
 * const client = await StrongroomClient.connect({ auth: auth.kubernetes({ role: "billing" }) });
 * ```
 */
export const auth: LoginMethods = {
  approle({ mount = "approle", roleId, secretId, wrappedBy }) {
    const unwrapped = wrappedBy === undefined ? undefined : unwrapper(wrappedBy);
    return post(`${mount}/login`, async (tools) => ({
      role_id: await read(roleId),
      secret_id: secretId && (await (unwrapped ? unwrapped(await read(secretId), tools) : read(secretId))),
    }));
  },
  kubernetes({ mount = "kubernetes", role, jwt = SERVICE_ACCOUNT_TOKEN }) {
    return auth.jwt({ mount, role, jwt });
  },
  jwt({ mount = "jwt", role, jwt }) {
    return post(`${mount}/login`, async () => ({ role, jwt: await read(jwt) }));
  },
  cert({ mount = "cert", name } = {}) {
    return post(`${mount}/login`, async () => ({ name }));
  },
  userpass({ mount = "userpass", username, password }) {
    return post(`${mount}/login/${username}`, async () => ({ password: await read(password) }));
  },
  ldap({ mount = "ldap", username, password }) {
    return auth.userpass({ mount, username, password });
  },
  token(source) {
    return Object.assign(async () => ({ token: await read(source) }), { followsFile: typeof source === "object" });
  },
};

function post(path: string, data: (tools: LoginTools | undefined) => Promise<JsonObject>): LoginMethod {
  return async (tools) => ({ path: `auth/${path.replace("//login", "/login")}`, data: await data(tools) });
}

/** A wrapping token works once, so its secret ID is remembered for later logins. */
function unwrapper(creationPath: string): (wrappingToken: string, tools: LoginTools | undefined) => Promise<unknown> {
  let last: { readonly wrappingToken: string; readonly secretId: unknown } | undefined;
  return async (wrappingToken, tools) => {
    if (tools === undefined) throw new ClientOptionsError("only a client can unwrap a secret ID");
    if (last?.wrappingToken !== wrappingToken) {
      last = { wrappingToken, secretId: (await tools.unwrap(wrappingToken, creationPath))["secret_id"] };
    }
    return last.secretId;
  };
}

/** The contents of the files that were removed after reading. */
const removed = new WeakMap<SecretFile, string>();

async function read(source: SecretSource | undefined): Promise<string> {
  if (source === undefined) throw new ClientOptionsError("a credential of the login method is undefined");
  if (typeof source === "string") return source;
  if (typeof source === "function") return source();
  try {
    const text = (await readFile(source.file, "utf8")).replace(/\r?\n$/, "");
    if (text === "") throw new Error(`${source.file} is empty`);
    if (source.remove) {
      removed.set(source, text);
      // A file on a read-only volume cannot be removed, which must not prevent the login.
      await rm(source.remove === "target" ? await realpath(source.file) : source.file).catch(() => undefined);
    }
    return text;
  } catch (cause) {
    const text = removed.get(source);
    if (text !== undefined) return text;
    throw new ClientOptionsError(`the login credential cannot be read: ${asError(cause).message}`, { cause });
  }
}
