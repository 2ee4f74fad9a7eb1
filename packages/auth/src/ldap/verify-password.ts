/** Verifies a user's password by a bind, and reads the user's name and groups. */
import {
  type Directory,
  DirectoryError,
  type DirectoryWait,
  type Entry,
  textValues,
  withDirectory,
} from "@strongroom/ldap";
import type { Credentials } from "../common/external-password.ts";
import { findGroups } from "./group-search.ts";
import type { LdapConfig, LdapSettings } from "./settings.ts";
import { bindNameOf, bindSearchAccount, findUser, hasSearchAccount, spellingOf } from "./user-search.ts";

/** The subject of a lockout. */
interface Account {
  readonly name: string;
  /** True if a search has found the user. */
  readonly exists: true | "unconfirmed";
}

export interface Verdict {
  readonly account: Account;
  /** Undefined if the login is refused. */
  readonly user: { readonly aliasName: string; readonly groups: readonly string[] } | undefined;
}

/** `beforeBind` may throw, so that guesses at a locked account do not reach the directory. Throws `DirectoryError`. */
export function verifyPassword(
  config: LdapConfig,
  { username, password }: Credentials,
  { wait, beforeBind }: { readonly wait: DirectoryWait; readonly beforeBind?: (account: Account) => void },
): Promise<Verdict> {
  const { settings } = config;
  return withDirectory(settings, wait, async (directory) => {
    const searchesFirst = settings.discoverdn || hasSearchAccount(settings);
    await bindSearchAccount(directory, config);
    const found = searchesFirst ? await findUser(directory, settings, username) : undefined;
    // All names that find one entry share its lockout.
    const name = (found && textValues(found, settings.userattr)[0]) || username;
    const account: Account = { name: name.toLowerCase(), exists: found === undefined ? "unconfirmed" : true };
    const refused = { account, user: undefined };
    beforeBind?.(account);
    if (searchesFirst && found === undefined) {
      // An unknown name costs as many round trips as a wrong password.
      await directory.accepts({ dn: `cn=strongroom-unknown-user,${settings.userdn}`, password: "none" });
      return refused;
    }
    if (!(await directory.accepts({ dn: found?.dn ?? bindNameOf(settings, username), password }))) return refused;
    const entry = found ?? (await findBoundUser(directory, settings, { username, password }));
    if (entry === undefined) return refused;
    await bindSearchAccount(directory, config);
    const spelling = spellingOf(textValues(entry, settings.userattr), username);
    const groups = await findGroups(directory, settings, { dn: entry.dn, username: spelling ?? username });
    return { account, user: { aliasName: aliasNameOf(settings, entry, spelling ?? username.toLowerCase()), groups } };
  });
}

/** The filter may find another entry than the one that was bound, so the password must fit that entry too. */
async function findBoundUser(
  directory: Directory,
  settings: LdapSettings,
  { username, password }: Credentials,
): Promise<Entry | undefined> {
  const entry = await findUser(directory, settings, username);
  if (entry === undefined || entry.dn.toLowerCase() === bindNameOf(settings, username).toLowerCase()) return entry;
  return (await directory.accepts({ dn: entry.dn, password })) ? entry : undefined;
}

function aliasNameOf(settings: LdapSettings, entry: Entry, username: string): string {
  if (settings.username_as_alias) return settings.case_sensitive_names ? username : username.toLowerCase();
  const [name = ""] = textValues(entry, settings.userattr);
  if (name !== "") return name;
  throw new DirectoryError(`the user has no readable ${settings.userattr}: change userattr, or set username_as_alias`);
}
