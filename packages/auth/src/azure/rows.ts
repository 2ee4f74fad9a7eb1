/** The rows of an azure mount. Their settings have the names of the API. */
import type { RotationState } from "@strongroom/cloud/engines";
import type { AzureAccess } from "@strongroom/cloud/providers";
import { NamedRows, type SettingsOf, type SingleRow } from "@strongroom/logical";
import { configRow } from "../common/config-row.ts";
import type { TokenSettings } from "../common/token-settings.ts";

export const LOGIN_FIELDS = {
  resource: { type: "string", description: "The audience of the tokens, such as https://management.azure.com/." },
  max_retries: { type: "int", default: 3, description: "Repetitions of a throttled or failed call; -1 for none." },
  retry_delay: { type: "duration", default: 4, description: "The pause before the first repetition." },
  max_retry_delay: { type: "duration", default: 60, description: "The longest pause before a repetition." },
  root_password_ttl: {
    type: "duration",
    restricts: false,
    description: "The lifetime of the secret that rotate-root creates (default 4380h).",
  },
} as const;

export type AzureConfig = AzureAccess & RotationState & SettingsOf<typeof LOGIN_FIELDS>;

export const BOUND_FIELDS = {
  bound_service_principal_ids: { type: "comma-string-slice", description: "Object IDs of principals, or * for all." },
  bound_group_ids: {
    type: "comma-string-slice",
    description: "Object IDs of groups, of which the principal must be in one, or * for no such bound.",
  },
  bound_subscription_ids: { type: "comma-string-slice", description: "The subscriptions that the resource may be in." },
  bound_resource_groups: { type: "comma-string-slice", description: "The groups that the resource may be in." },
  bound_locations: { type: "comma-string-slice", description: "The locations that the resource may be in." },
  bound_scale_sets: { type: "comma-string-slice", description: "The scale sets that the machine may be in." },
} as const;

export type AzureRole = SettingsOf<typeof BOUND_FIELDS> & { readonly token: TokenSettings };

export const CONFIG: SingleRow<AzureConfig> = configRow("config");

export const ROLES: NamedRows<AzureRole> = new NamedRows({ folder: "role/", noun: "role", version: 1, cached: true });

/** True if a login must ask Resource Manager about its resource. */
export function bindsResource(role: AzureRole): boolean {
  const bounds = [role.bound_subscription_ids, role.bound_resource_groups, role.bound_locations, role.bound_scale_sets];
  return bounds.some(({ length }) => length > 0);
}

/** True if a list of principals or groups excludes any. */
export function restricts(ids: readonly string[]): boolean {
  return ids.length > 0 && !ids.includes("*");
}
