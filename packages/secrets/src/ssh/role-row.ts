/** A stored role, `roles/NAME`: JSON with the version of its format, and the members that clients see. */
import { NamedRows, type RowReader, refused } from "@strongroom/logical";

/** Signs certificates. */
export interface CaRole {
  readonly key_type: "ca";
  readonly algorithm_signer: string;
  readonly allow_bare_domains: boolean;
  readonly allow_empty_principals: boolean;
  readonly allow_host_certificates: boolean;
  readonly allow_subdomains: boolean;
  readonly allow_user_certificates: boolean;
  readonly allow_user_key_ids: boolean;
  readonly allowed_critical_options: string;
  readonly allowed_domains: string;
  readonly allowed_domains_template: boolean;
  readonly allowed_extensions: string;
  readonly allowed_user_key_lengths: Readonly<Record<string, readonly number[]>>;
  readonly allowed_users: string;
  readonly allowed_users_template: boolean;
  readonly default_critical_options: Readonly<Record<string, string>>;
  readonly default_extensions: Readonly<Record<string, string>>;
  readonly default_extensions_template: boolean;
  readonly default_user: string;
  readonly default_user_template: boolean;
  /** Resolved for each request: an id, a name or `default`. */
  readonly issuer_ref: string;
  readonly key_id_format: string;
  /** Seconds, like all durations; 0 for the mount's. */
  readonly max_ttl: number;
  readonly not_before_duration: number;
  readonly ttl: number;
  /** Absent if the role signs no user certificates or has a `ttl`, and in a role of 0.7.0 or earlier. */
  readonly use_mount_ttl?: boolean;
}

/** Issues one-time passwords. */
export interface OtpRole {
  readonly key_type: "otp";
  readonly allowed_users: string;
  readonly cidr_list: string;
  readonly default_user: string;
  readonly exclude_cidr_list: string;
  readonly port: number;
}

export type Role = CaRole | OtpRole;

export const ROLES: NamedRows<Role> = new NamedRows({ folder: "roles/", noun: "role", format: 1, cached: true });

/** Reads a role. Throws `LogicalError` if there is no such role, or if it is for something else. */
export function requireRole<Kind extends Role["key_type"]>(
  storage: RowReader,
  name: string,
  kind: Kind,
): Extract<Role, { readonly key_type: Kind }> {
  const role = ROLES.require(storage, name);
  if (role.key_type === kind) return role as Extract<Role, { readonly key_type: Kind }>;
  const use = role.key_type === "ca" ? "signs keys with sign/ and issue/" : "issues one-time passwords with creds/";
  throw refused(`role key type '${role.key_type}' not allowed here: the role ${use}`);
}

/** Whether user certificates last as long as the mount's leases. Undefined for a role to which that does not apply. */
export function usesMountTtl(role: Role): boolean | undefined {
  if (role.key_type !== "ca" || !role.allow_user_certificates || role.ttl !== 0) return undefined;
  return role.use_mount_ttl ?? true;
}

export function portOf({ port }: OtpRole): number {
  if (port < 1 || port > 65_535) throw refused("the role's port must be from 1 to 65535");
  return port;
}
