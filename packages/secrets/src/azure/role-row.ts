/** A stored role: `roles/NAME`. Its settings have the names of the API. */

import type { AzureApplication } from "@strongroom/cloud/engines";
import { NamedRows, type SettingsOf } from "@strongroom/logical";
import type { Pausable } from "../common/cloud-objects.ts";

export const ROLE_SETTINGS = {
  application_object_id: {
    type: "string",
    description: "The object ID of an existing application, to which each lease adds a password.",
  },
  persist_app: {
    type: "bool",
    description: "Whether all leases share one application, which lives as long as the role.",
  },
  permanently_delete: { type: "bool", description: "Whether a deleted application also leaves the deleted items." },
  sign_in_audience: {
    type: "string",
    choices: ["AzureADMyOrg", "AzureADMultipleOrgs", "AzureADandPersonalMicrosoftAccount", "PersonalMicrosoftAccount"],
    description: "The accounts that new applications accept, such as AzureADMyOrg.",
  },
  tags: { type: "comma-string-slice", description: "The tags of new applications." },
  ttl: { type: "duration", description: "The lifetime of a lease; 0 for the mount's." },
  max_ttl: { type: "duration", description: "The lifetime of a lease with all renewals; 0 for the mount's." },
  explicit_max_ttl: {
    type: "duration",
    description: "The time after which Azure itself ends a password, and the lease ends too (default 10 years).",
  },
} as const;

/** A service principal that the engine has created. */
export type Principal = AzureApplication & {
  readonly mark: string;
  readonly principalId: string;
  /** The names that an old server has given its role assignments, by `assignmentId`. */
  readonly assignmentNames?: Readonly<Record<string, string>>;
};

export interface RoleSettings extends SettingsOf<typeof ROLE_SETTINGS> {
  readonly azure_roles: readonly Readonly<Record<"role_id" | "role_name" | "scope", string>>[];
  readonly azure_groups: readonly Readonly<Record<"group_name" | "object_id", string>>[];
}

export interface RoleRow extends RoleSettings, Pausable {
  /** The application of `application_object_id`. */
  readonly existing?: AzureApplication;
  /** The principal of `persist_app`. */
  readonly persisted?: Principal;
}

export const ROLES: NamedRows<RoleRow> = new NamedRows({ folder: "roles/", noun: "role", format: 1 });
