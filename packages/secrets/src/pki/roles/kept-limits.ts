/** The limits of a role that a write keeps if it omits them, so that it widens none of them by accident. */
import type { Fields } from "@strongroom/logical";
import type { ROLE_FIELDS } from "./role-fields.ts";
import { DEFAULT_ROLE, type Role } from "./role-row.ts";

type Given = Pick<Fields<typeof ROLE_FIELDS>, "has">;

export const KEPT_LIMITS = [
  "allow_ip_sans",
  "allowed_ip_sans_cidr",
  "allow_localhost",
  "allow_wildcard_certificates",
  "server_flag",
  "client_flag",
  "not_before_bound",
  "not_after_bound",
  "max_ttl",
] as const;

const LOOPBACK = ["127.0.0.0/8", "::1/128"];

/** Returns the role to which a write of the whole role adds its fields. `ttl` is the lifetime that the write names. */
export function resetRole(stored: Role | undefined, { ttl, mountMaxTtl }: Record<"ttl" | "mountMaxTtl", number>): Role {
  if (stored === undefined) return DEFAULT_ROLE;
  const kept = Object.fromEntries(KEPT_LIMITS.map((name) => [name, stored[name]]));
  const maxTtl = stored.max_ttl && Math.max(stored.max_ttl, ttl);
  // A role's maximum replaces the mount's, so a longer one is no limit.
  return { ...DEFAULT_ROLE, ...kept, max_ttl: maxTtl > mountMaxTtl ? 0 : maxTtl };
}

/** Gives `role` its networks. Until a write names a field for addresses, they are those of the other names that it allows. */
export function withNetworks(
  { hasDefaultNetworks: _past, ...role }: Role,
  stored: Role | undefined,
  given: Given,
): Role {
  const isNamed = stored !== undefined && !stored.hasDefaultNetworks;
  // An empty list stands for all addresses, but does not ask for them: it only keeps a role so.
  const keeps = given.has("allowed_ip_sans_cidr")
    ? role.allowed_ip_sans_cidr.length > 0 || (isNamed && stored.allowed_ip_sans_cidr.length === 0)
    : isNamed;
  if (keeps) return role;
  if (given.has("allow_ip_sans")) return { ...role, allowed_ip_sans_cidr: [] };
  return { ...role, allowed_ip_sans_cidr: role.allow_any_name ? [] : LOOPBACK, hasDefaultNetworks: true };
}
