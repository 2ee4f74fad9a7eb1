/** `role/NAME`: the templates that create and delete an entry for each client. */
import { NamedRows, type SettingsOf } from "@strongroom/logical";

export const ROLE_FIELDS = {
  creation_ldif: {
    type: "string",
    size: "large",
    default: "",
    description: "LDIF template that creates a user; may be base64.",
  },
  deletion_ldif: {
    type: "string",
    size: "large",
    default: "",
    description: "LDIF template that deletes the user; may be base64.",
  },
  rollback_ldif: {
    type: "string",
    size: "large",
    default: "",
    description: "LDIF template that undoes a creation that failed midway.",
  },
  username_template: { type: "string", default: "", description: "Template for the names of users." },
  default_ttl: { type: "duration", default: 0, description: "TTL of the leases (0: the mount's)." },
  max_ttl: { type: "duration", default: 0, description: "Longest lifetime with renewals (0: the mount's)." },
} as const;

export type RoleRow = SettingsOf<typeof ROLE_FIELDS> & { readonly verify_login?: true };

export const ROLES: NamedRows<RoleRow> = new NamedRows({ folder: "role/", noun: "role", format: 1, cached: true });
