/** Decides whether a token belongs to a client, by the names that records and token entries have. */
import { tokenIdOf } from "../record/token-id.ts";

/** The names of one client. A token belongs to it if the token or one of its creators has one of them. */
export interface ClientNames {
  /** Token ids and accessors. */
  readonly tokens: readonly string[];
  readonly entityIds: readonly string[];
  /** Paths from the root namespace. */
  readonly roles: readonly string[];
  /** Each namespace can have the same display name, and the same name of a role. */
  readonly displayNames: readonly string[];
  /** Names of roles without their paths. `mount` is the start of the display names of their logins, or empty. */
  readonly roleNames: readonly { readonly name: string; readonly mount: string }[];
  /** The only namespace in which `displayNames` and `roleNames` count. Missing: they count in all. */
  readonly namespaceId?: string | undefined;
}

/** The names of one token and of its creators. */
export interface Principal extends Pick<ClientNames, "tokens" | "entityIds" | "roles" | "displayNames"> {
  /** The name of its role, if it has no lineage with the role's path. */
  readonly roleName: string;
  readonly namespaceId: string;
}

export const NO_NAMES: ClientNames = { tokens: [], entityIds: [], roles: [], displayNames: [], roleNames: [] };

/** Takes a name for every kind of name that it can be. `prefix` is the path of the namespace that a role is in. */
export function literalNames(name: string, prefix = ""): ClientNames {
  return {
    tokens: [tokenIdOf(name) ?? name],
    entityIds: [name],
    roles: [prefix + name],
    displayNames: [name],
    roleNames: [{ name, mount: "" }],
  };
}

export function isNamed(names: ClientNames, principal: Principal): boolean {
  const shares = (kind: "tokens" | "entityIds" | "roles" | "displayNames"): boolean =>
    principal[kind].some((name) => names[kind].includes(name));
  if (shares("tokens") || shares("entityIds") || shares("roles")) return true;
  if (names.namespaceId !== undefined && names.namespaceId !== principal.namespaceId) return false;
  const hasRole = ({ name, mount }: ClientNames["roleNames"][number]): boolean =>
    mount === ""
      ? name === principal.roleName || principal.roles.some((role) => role.endsWith(`/${name}`))
      : name === principal.roleName && principal.displayNames.some((own) => `${own}-`.startsWith(`${mount}-`));
  return shares("displayNames") || names.roleNames.some(hasRole);
}

/**
 * Returns the role that an auth method has put into a token's metadata, or empty. The metadata of a token from
 * `auth/token/create` is its creator's choice, and proves nothing.
 */
export function roleNameOf(displayName: string, metadata: Readonly<Record<string, string>> = {}): string {
  if (`${displayName}-`.startsWith("token-")) return "";
  return metadata["role_name"] ?? metadata["role"] ?? metadata["cert_name"] ?? "";
}
