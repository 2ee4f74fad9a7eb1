/** The rows of an ldap mount. */
import { ConfigRow } from "../common/config-row.ts";
import type { MappingKind } from "../common/mappings.ts";
import type { LdapConfig } from "./settings.ts";

export const CONFIG: ConfigRow<LdapConfig> = new ConfigRow("config");

export const GROUPS: MappingKind = groupMappings(CONFIG);

export const USERS: MappingKind = { ...GROUPS, noun: "user", hasGroups: true };

export function groupMappings(config: ConfigRow<LdapConfig>): MappingKind {
  return { noun: "group", isCaseSensitive: (storage) => config.read(storage)?.settings.case_sensitive_names === true };
}
