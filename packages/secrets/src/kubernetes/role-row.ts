/** A stored role: `roles/NAME`. */
import type { LabelSelector } from "@strongroom/cloud/kubernetes";
import { NamedRows } from "@strongroom/logical";
import type { PolicyRules } from "./policy-rules.ts";

/** Exactly one of `serviceAccount`, `boundRole` and `rules` is not empty. */
export interface RoleRow {
  /** `*` allows all. */
  readonly namespaces: readonly string[];
  readonly selector: LabelSelector;
  /** An existing account: only its token is created. */
  readonly serviceAccount: string;
  /** An existing role of Kubernetes, which is bound to a new account. */
  readonly boundRole: string;
  /** The rules of a new role, which is bound to a new account. */
  readonly rules: PolicyRules;
  readonly roleKind: "Role" | "ClusterRole";
  /** "" for the default. */
  readonly nameTemplate: string;
  readonly labels: Readonly<Record<string, string>>;
  readonly annotations: Readonly<Record<string, string>>;
  readonly audiences: readonly string[];
  /** 0: the mount's. */
  readonly ttlSeconds: number;
  readonly maxTtlSeconds: number;
  /** Absent unless the role has an existing account and no TTL, and in a role of 0.7.0 or earlier. */
  readonly usesMountTtl?: boolean;
}

export const ROLES: NamedRows<RoleRow> = new NamedRows({ folder: "roles/", noun: "role", format: 1, cached: true });

/** Whether the tokens of an existing account last as long as the mount's leases. Undefined for a role to which that does not apply. */
export function usesMountTtl(role: RoleRow): boolean | undefined {
  return role.serviceAccount === "" || role.ttlSeconds !== 0 ? undefined : (role.usesMountTtl ?? true);
}
