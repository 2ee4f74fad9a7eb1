/** The login methods for the option `auth`. */
import { readFile, realpath, rm } from "node:fs/promises";
import { asError, decodeText, trimAround } from "@strongroom/runtime";
import { ClientOptionsError } from "../errors.ts";
import type { JsonObject, LoginMethod, LoginTools } from "../types.ts";
import type { AwsProofOptions } from "./aws-proof.ts";
import type { AzureProofOptions, GcpProofOptions } from "./cloud-proofs.ts";

/** A credential, a file that contains it, or a function that returns it. Each login reads it again. */
export type SecretSource = string | SecretFile | (() => string | Promise<string>);

/** A file that contains a credential. */
interface SecretFile {
  /** The file's path. */
  readonly file: string;
  /**
   * Removes the file after reading it. Later logins use the same credential until the file is there again.
   * With `target`, a symbolic link stays and the file that it names is removed.
   */
  readonly remove?: boolean | "target" | undefined;
}

/** The option that every login method takes. */
interface Mounted {
  /** The method's path below `auth/`. Default: the method's name. */
  readonly mount?: string | undefined;
}

/** The credentials for the methods that take a password. */
interface PasswordOptions extends Mounted {
  /** The name to log in with. */
  readonly username: string;
  /** The user's password. */
  readonly password: SecretSource;
}

/** The credentials for `auth.approle`. */
interface AppRoleOptions extends Mounted {
  /** The role ID, which selects the role. */
  readonly roleId: SecretSource;
  /** The secret ID, unless the role needs none. */
  readonly secretId?: SecretSource | undefined;
  /** `secretId` is a wrapping token that was created at this path, such as `auth/approle/role/app/secret-id`. */
  readonly wrappedBy?: string | undefined;
}

/** The role and the proof for `auth.aws`. */
interface AwsOptions extends Mounted, AwsProofOptions {
  /** The role to log in with. Default: the name of the IAM user or role. */
  readonly role?: string | undefined;
}

/** The role and the proof for `auth.gcp`. */
interface GcpOptions extends Mounted, GcpProofOptions {
  /** The JSON key file of a service account, whose key signs the JWT. */
  readonly credentials?: SecretSource | undefined;
  /** A JWT that the caller has obtained. */
  readonly jwt?: SecretSource | undefined;
}

/** The role and the proof for `auth.azure`. */
interface AzureOptions extends Mounted, AzureProofOptions {
  /** The role to log in with. */
  readonly role: string;
  /** A token that Entra ID exchanges, such as a pod's. Default: the file in `AZURE_FEDERATED_TOKEN_FILE`, if that is set. */
  readonly federatedToken?: SecretSource | undefined;
  /** An access token that the caller has obtained. */
  readonly jwt?: SecretSource | undefined;
  /** With `resourceGroupName`, the place of a managed identity whose token names no resource. */
  readonly subscriptionId?: string | undefined;
  /** The resource group of that managed identity. */
  readonly resourceGroupName?: string | undefined;
}

/** The functions of `auth`. Each returns a value for the option of that name. */
export interface LoginMethods {
  /** Logs in with a role ID and a secret ID. */
  approle(options: AppRoleOptions): LoginMethod;
  /** Logs in as a Kubernetes service account. By default, `jwt` is the token of the pod's service account. */
  kubernetes(options: Mounted & { readonly role: string; readonly jwt?: SecretSource }): LoginMethod;
  /** Logs in with a JSON Web Token. Without `role`, the method's default role applies. */
  jwt(options: Mounted & { readonly role?: string; readonly jwt: SecretSource }): LoginMethod;
  /** Logs in as an IAM user or role of AWS. The first login loads the SDK of AWS, which finds the credentials. */
  aws(options?: AwsOptions): LoginMethod;
  /** Logs in as a workload of Google Cloud. By default, it shows the identity token of its machine. */
  gcp(options: GcpOptions): LoginMethod;
  /** Logs in as a workload of Azure. By default, it shows a token of its managed identity. */
  azure(options: AzureOptions): LoginMethod;
  /** Logs in with a token of GitHub. */
  github(options: Mounted & { readonly token: SecretSource }): LoginMethod;
  /** Logs in with the client's `clientCert`. `name` selects one certificate role. */
  cert(options?: Mounted & { readonly name?: string }): LoginMethod;
  /** Logs in with a password that the cluster stores. */
  userpass(options: PasswordOptions): LoginMethod;
  /** Logs in with the password of a directory's user. */
  ldap(options: PasswordOptions): LoginMethod;
  /** Logs in with the password of a user of Okta. */
  okta(options: PasswordOptions): LoginMethod;
  /** Logs in with a password that a RADIUS server checks. */
  radius(options: PasswordOptions): LoginMethod;
  /** Renews an existing token, and reads `source` again when the token ends. */
  token(source: SecretSource): LoginMethod;
}

const SERVICE_ACCOUNT_TOKEN = { file: "/var/run/secrets/kubernetes.io/serviceaccount/token" };

/**
 * The usual login methods, which `LoginMethods` lists.
 *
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
  aws({ mount = "aws", role = "", ...options } = {}) {
    return post(`${trimAround(mount, "/")}/login`, async () => ({
      role,
      ...(await (await import("./aws-proof.ts")).awsProof(options)),
    }));
  },
  gcp({ mount = "gcp", jwt, credentials, ...options }) {
    const obtain = async (): Promise<string> =>
      (await import("./cloud-proofs.ts")).gcpJwt(options, credentials ? await read(credentials) : undefined);
    return auth.jwt({ mount, role: options.role, jwt: jwt ?? obtain });
  },
  azure({ mount = "azure", role, jwt, subscriptionId, resourceGroupName, ...options }) {
    const file = (options.environment ?? process.env)["AZURE_FEDERATED_TOKEN_FILE"];
    const federated = options.federatedToken ?? (file ? { file } : undefined);
    return post(`${mount}/login`, async () => ({
      role,
      ...(jwt
        ? { jwt: await read(jwt) }
        : await (await import("./cloud-proofs.ts")).azureProof(options, federated && (await read(federated)))),
      ...(subscriptionId && { subscription_id: subscriptionId }),
      ...(resourceGroupName && { resource_group_name: resourceGroupName }),
    }));
  },
  github({ mount = "github", token }) {
    return post(`${mount}/login`, async () => ({ token: await read(token) }));
  },
  cert({ mount = "cert", name } = {}) {
    return post(`${mount}/login`, async () => ({ name }));
  },
  userpass: withPassword("userpass"),
  ldap: withPassword("ldap"),
  okta: withPassword("okta"),
  radius: withPassword("radius"),
  token(source) {
    return Object.assign(async () => ({ token: await read(source) }), { followsFile: typeof source === "object" });
  },
};

function withPassword(method: string): LoginMethods["userpass"] {
  return ({ mount = method, username, password }) =>
    post(`${mount}/login/${username}`, async () => ({ password: await read(password) }));
}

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
    const text = decodeText(await readFile(source.file)).replace(/\r?\n$/, "");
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
