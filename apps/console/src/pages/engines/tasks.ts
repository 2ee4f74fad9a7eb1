/** The everyday uses of each kind of mount. Their forms are generated like all others; this only names them. */

export interface Task {
  readonly title: string;
  /** The endpoint below the mount. */
  readonly pattern: string;
  readonly operation: "read" | "update";
  /** The path below the mount that lists the values of the endpoint's parameter. */
  readonly names: string;
}

function get(title: string, pattern: string, names: string): Task {
  return { title, pattern, operation: "read", names };
}

function post(title: string, pattern: string, names: string): Task {
  return { title, pattern, operation: "update", names };
}

export const TASKS: Readonly<Record<string, readonly Task[]>> = {
  approle: [
    get("Get a role ID", "role/{role_name}/role-id", "role"),
    post("Create a secret ID", "role/{role_name}/secret-id", "role"),
  ],
  aws: [get("Get credentials", "creds/{name}", "roles")],
  azure: [get("Get credentials", "creds/{name}", "roles")],
  database: [
    get("Get a database user", "creds/{name}", "roles"),
    get("Get a static password", "static-creds/{name}", "static-roles"),
  ],
  gcp: [
    get("Impersonate an account", "impersonated-account/{name}/token", "impersonated-account"),
    get("Get a roleset's token", "roleset/{name}/token", "roleset"),
    get("Get a roleset's key", "roleset/{name}/key", "roleset"),
    get("Get a static account's token", "static-account/{name}/token", "static-account"),
    get("Get a static account's key", "static-account/{name}/key", "static-account"),
  ],
  kubernetes: [post("Get a token", "creds/{name}", "roles")],
  ldap: [
    get("Get an account", "creds/{name}", "role"),
    get("Get a static password", "static-cred/{name}", "static-role"),
  ],
  pki: [post("Issue a certificate", "issue/{role}", "roles"), post("Sign a request", "sign/{role}", "roles")],
  rabbitmq: [get("Get a user", "creds/{name}", "roles")],
  ssh: [post("Sign a key", "sign/{role}", "roles")],
  totp: [get("Get a code", "code/{name}", "keys")],
  transit: [post("Encrypt", "encrypt/{name}", "keys"), post("Decrypt", "decrypt/{name}", "keys")],
};
