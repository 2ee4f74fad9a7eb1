/** The hooks with which an auth method shows its roles and their policies to reviews of access. */
import {
  type Backend,
  canonicalPolicyName,
  type HeldLogin,
  type ImportedLogin,
  type Internal,
  type LogicalStorage,
  type LoginRole,
  type NamedRows,
  type PastLogin,
  refused,
  type TokenGrant,
} from "@strongroom/logical";
import { grantOf, type TokenSettings } from "./token-settings.ts";

export type RoleHooks = Required<Pick<Backend, "loginRoles" | "loginRole" | "rolesOfLogin">>;

/**
 * `folder` is the roles' path in the API, such as `role/`. `nameOf` returns the role of a login, if it is known. `more` adds
 * what only some methods know.
 */
export function roleHooks<Row extends { readonly token: TokenSettings }>(
  rows: NamedRows<Row>,
  folder: string,
  nameOf: (login: PastLogin, storage: LogicalStorage) => Promise<string | undefined> | string | undefined,
  more: (row: Row, name: string) => Partial<LoginRole> = () => ({}),
): RoleHooks {
  const roleOf = (name: string, row: Row): LoginRole => ({
    ...loginRole(folder + name, row.token),
    ...more(row, name),
  });
  return {
    loginRoles: async (storage) => (await rows.all(storage)).map(([name, row]) => roleOf(name, row)),
    loginRole(storage, path) {
      const name = path.slice(folder.length);
      const row = rows.read(storage, name);
      return row && roleOf(name, row);
    },
    async rolesOfLogin(storage, login) {
      const name = await nameOf(login, storage);
      return name === undefined ? [] : [folder + name];
    },
  };
}

/** A role whose tokens have the policies of `settings`, and `added`. */
export function loginRole(path: string, settings: TokenSettings, added: readonly string[] = []): LoginRole {
  const { policies, noDefaultPolicy, aliasCustomMetadata } = settings;
  return { path, policies: [...policies, ...added], noDefaultPolicy, aliasCustomMetadata };
}

/**
 * Renews a token with the settings that its role has now. Throws `LogicalError` if there are none, or if they lack one of the
 * `rolePolicies` that the login has recorded. A login of 0.7.0 has recorded none.
 */
export function renewedBy(
  role: string,
  token: TokenSettings | undefined,
  login: HeldLogin,
  aliasName = "",
): TokenGrant {
  if (token === undefined) throw refused(`role ${role} does not exist during renewal`);
  const { displayName, metadata, internal } = login;
  const kept = new Set(["default", ...token.policies.map(canonicalPolicyName)]);
  const lost = (internal["rolePolicies"] as readonly string[] | undefined)?.find(
    (name) => !kept.has(canonicalPolicyName(name)),
  );
  if (lost !== undefined) {
    throw refused(
      `policies have changed, not renewing: the role's token_policies no longer have ${JSON.stringify(lost)}, so log in again`,
    );
  }
  return grantOf(token, { displayName, aliasName, metadata, internal });
}

/** Describes a login at Vault through the role `name` in `folder`. One without a name cannot be renewed. */
export function movedRoleLogin(folder: string, name: string, internal: () => Internal | undefined): ImportedLogin {
  return name === "" ? { internal: undefined } : { role: name, rolePath: folder + name, internal: internal() };
}
