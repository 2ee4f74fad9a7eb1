/** The settings of a directory with users and groups, for the methods ldap and kerberos. */

import { CONNECTION_FIELDS, checkAttributeName, escapeFilterValue, isFilter } from "@strongroom/ldap";
import { invalid, invalidField, type SettingsOf, warningsOf } from "@strongroom/logical";
import { Budget } from "@strongroom/runtime";
import type { TokenSettings } from "../common/token-settings.ts";

const SEARCH_FIELDS = {
  binddn: { type: "string", default: "", description: "The account that searches for users and groups." },
  bindpass: { type: "string", secret: true, shownBy: "binddn", default: "", description: "The password of binddn." },
  discoverdn: { type: "bool", default: false, description: "Search for users anonymously." },
  userdn: { type: "string", default: "", description: "The entry that contains the users." },
  userattr: {
    type: "string",
    meaning: "lower-case",
    default: "cn",
    description: "The attribute with a user's unique name.",
  },
  userfilter: {
    type: "string",
    meaning: "trimmed",
    size: "medium",
    default: "({{.UserAttr}}={{.Username}})",
    description: "The filter that finds a user, with {{.UserAttr}} and {{.Username}}.",
  },
  upndomain: { type: "string", default: "", description: "Users are known to Active Directory as NAME@upndomain." },
  enable_samaccountname_login: {
    type: "bool",
    default: false,
    description: "With upndomain, also find users by sAMAccountName.",
  },
  groupdn: { type: "string", default: "", description: "The entry that contains the groups." },
  groupattr: { type: "string", default: "cn", description: "The attribute with the names of groups." },
  groupfilter: {
    type: "string",
    meaning: "trimmed",
    size: "medium",
    default: "(|(memberUid={{.Username}})(member={{.UserDN}})(uniqueMember={{.UserDN}}))",
    description: "The filter that finds a user's groups, with {{.UserDN}} and {{.Username}}.",
  },
  anonymous_group_search: { type: "bool", default: false, description: "Search for groups anonymously." },
  use_token_groups: { type: "bool", default: false, description: "Read groups from tokenGroups of Active Directory." },
  use_pre111_group_cn_behavior: {
    type: "bool",
    default: false,
    description: "Shorten a group's DN to its CN only if CN is in upper case.",
  },
  username_as_alias: { type: "bool", default: false, description: "Name aliases by the login, not by userattr." },
  case_sensitive_names: { type: "bool", default: false, description: "Names in users/ and groups/ keep their case." },
  deny_null_bind: {
    type: "bool",
    default: true,
    lacking: "no-effect",
    description: "Empty passwords are always refused.",
  },
} as const;

export const LDAP_FIELDS: typeof CONNECTION_FIELDS & typeof SEARCH_FIELDS = { ...CONNECTION_FIELDS, ...SEARCH_FIELDS };

export type LdapSettings = SettingsOf<typeof LDAP_FIELDS>;

export interface LdapConfig {
  readonly settings: LdapSettings;
  readonly token: TokenSettings;
  /** The settings of `rotate-root`, which only the method ldap has. */
  readonly rotation?: Readonly<Record<"password_policy" | "rotation_url" | "schema", string>>;
  /** A new `bindpass` that the directory may have received. Until `busyUntilMs` a node may still be sending it. */
  readonly pending?: { readonly password: string; readonly busyUntilMs: number } | undefined;
}

interface FilterValues {
  readonly userfilter: { readonly UserAttr: string; readonly Username: string };
  readonly groupfilter: { readonly UserDN: string; readonly Username: string };
}

/** Returns warnings. Throws `LogicalError` for refused settings. Parses a filter only if it differs from that of `before`. */
export async function checkLdapSettings(settings: LdapSettings, before: LdapSettings): Promise<readonly string[]> {
  checkAttributeName(settings, "userattr");
  checkAttributeName(settings, "groupattr");
  const member = { UserDN: "cn=a", Username: "a" };
  // An unknown placeholder fails in Vault too, but a function or a condition works there.
  const groupfilter = settings.groupfilter.replace(/\{\{\s*\.(?!UserDN\b)\w+\s*\}\}/g, "a");
  const filters = [
    ["userfilter", renderFilter(settings, "userfilter", { UserAttr: "cn", Username: "a" })],
    ["groupfilter", renderFilter({ ...settings, groupfilter }, "groupfilter", member)],
  ] as const;
  for (const [name, filter] of filters) {
    if (filter === "" || settings[name] === before[name] || (await isFilter(filter))) continue;
    throw invalidField(`invalid ${name}: it is not an LDAP search filter (RFC 4515)`);
  }
  return warningsOf("The search for groups", () => renderFilter(settings, "groupfilter", member));
}

const FILTER_LIMITS = { steps: 10_000, bytes: 256 * 1024 };

/** The filter with its placeholders replaced by escaped values. Throws `LogicalError` for other placeholders. */
export function renderFilter<K extends keyof FilterValues>(
  settings: LdapSettings,
  name: K,
  values: FilterValues[K],
): string {
  const known = new Map<string, string>(Object.entries(values));
  const budget = new Budget(FILTER_LIMITS, (reason) => invalid(`cannot render ${name}: ${reason}`));
  return settings[name].replace(/\{\{(?:\s*\.(\w+)\s*\}\})?/g, (_placeholder, field: string = "") => {
    const value = known.get(field);
    budget.spend(1, value?.length);
    if (value !== undefined) return escapeFilterValue(value);
    const placeholders = [...known.keys()].map((key) => `{{.${key}}}`).join(" and ");
    throw invalidField(`invalid ${name}: its placeholders are ${placeholders}`);
  });
}
