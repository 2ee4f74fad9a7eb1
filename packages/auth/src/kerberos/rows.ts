/** The settings and group mappings of a kerberos mount. */
import type { SettingsOf, SingleRow } from "@strongroom/logical";
import { configRow } from "../common/config-row.ts";
import type { MappingKind } from "../common/mappings.ts";
import { groupMappings } from "../ldap/rows.ts";
import type { LdapConfig } from "../ldap/settings.ts";

export const KERBEROS_FIELDS = {
  keytab: {
    type: "string",
    secret: true,
    size: "large",
    default: "",
    description: "The keytab of the service in base64. It is never shown.",
  },
  service_account: { type: "string", default: "", description: "The principal in the keytab, such as HTTP/HOST." },
  remove_instance_name: { type: "bool", default: false, description: "Look up NAME/INSTANCE as NAME." },
  add_group_aliases: { type: "bool", default: false, description: "Make users members of external identity groups." },
} as const;

export type KerberosSettings = SettingsOf<typeof KERBEROS_FIELDS>;

export const CONFIG: SingleRow<KerberosSettings> = configRow("config");

export const LDAP_CONFIG: SingleRow<LdapConfig> = configRow("config/ldap");

export const GROUPS: MappingKind = groupMappings(LDAP_CONFIG);
