/** Finds the entry of a user. */
import { type Directory, type Entry, escapeDnValue } from "@strongroom/ldap";
import { type LdapConfig, type LdapSettings, renderFilter } from "./settings.ts";

export function hasSearchAccount({ binddn, bindpass }: LdapSettings): boolean {
  return binddn !== "" && bindpass !== "";
}

/** Binds as the search account, with either password of a rotation. Without one the connection keeps its identity. */
export async function bindSearchAccount(directory: Directory, { settings, pending }: LdapConfig): Promise<void> {
  if (!hasSearchAccount(settings)) return;
  const { binddn: dn, bindpass: password } = settings;
  if (pending === undefined) await directory.bind({ dn, password });
  else if (!(await directory.accepts({ dn, password }))) await directory.bind({ dn, password: pending.password });
}

/** The name to bind with if users are not searched for first. */
export function bindNameOf({ upndomain, userattr, userdn }: LdapSettings, username: string): string {
  return upndomain === "" ? `${userattr}=${escapeDnValue(username)},${userdn}` : `${username}@${upndomain}`;
}

/** Undefined unless exactly one entry matches `userfilter`. */
export async function findUser(
  directory: Directory,
  settings: LdapSettings,
  username: string,
): Promise<Entry | undefined> {
  const filter = userFilter(settings, username);
  const entries = await directory.search({ base: settings.userdn, filter, attributes: [settings.userattr] });
  return entries.length === 1 ? entries[0] : undefined;
}

/** The name as the directory spells it. Active Directory ignores accents as well as case. */
export function spellingOf(names: readonly string[], username: string): string | undefined {
  return names.find((name) => name.localeCompare(username, "en", { sensitivity: "base" }) === 0);
}

function userFilter(settings: LdapSettings, username: string): string {
  const by = (attribute: string, value: string): string =>
    renderFilter(settings, "userfilter", { UserAttr: attribute, Username: value });
  if (settings.upndomain === "") return by(settings.userattr, username);
  const byPrincipal = by("userPrincipalName", bindNameOf(settings, username));
  return settings.enable_samaccountname_login ? `(|${byPrincipal}${by("sAMAccountName", username)})` : byPrincipal;
}
