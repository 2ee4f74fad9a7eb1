/** Finds the names of a user's groups. */
import { type Directory, parseDn, textValues } from "@strongroom/ldap";
import { type LdapSettings, renderFilter } from "./settings.ts";

interface Member {
  readonly dn: string;
  readonly username: string;
}

/** May leave the connection anonymous. */
export async function findGroups(
  directory: Directory,
  settings: LdapSettings,
  member: Member,
): Promise<readonly string[]> {
  if (settings.anonymous_group_search) await directory.bind();
  const found = await (settings.use_token_groups ? bySids(directory, member) : byFilter(directory, settings, member));
  return [...new Set(found.map((value) => commonName(settings, value)))].filter((name) => name !== "");
}

async function byFilter(directory: Directory, settings: LdapSettings, member: Member): Promise<readonly string[]> {
  const { groupdn, groupfilter, groupattr } = settings;
  if (groupdn === "" || groupfilter === "") return [];
  const filter = renderFilter(settings, "groupfilter", { UserDN: member.dn, Username: member.username });
  const entries = await directory.search({ base: groupdn, filter, attributes: [groupattr] });
  return entries.flatMap((entry) => {
    const values = textValues(entry, groupattr);
    // A user without memberOf must not count as a member of a group that is named like the user.
    return values.length > 0 || entry.dn === member.dn ? values : [entry.dn];
  });
}

/** Active Directory lists all security groups of a user in `tokenGroups`, including nested ones. */
async function bySids(directory: Directory, { dn }: Member): Promise<readonly string[]> {
  const user = await directory.read(dn, ["tokenGroups"]);
  const groups: string[] = [];
  for (const sid of user?.attributes.get("tokengroups") ?? []) {
    const group = await directory.read(`<SID=${sid.toString("hex")}>`);
    if (group !== undefined) groups.push(group.dn);
  }
  return groups;
}

/** The first CN of a distinguished name. Any other value is a name already. */
function commonName({ use_pre111_group_cn_behavior: exact }: LdapSettings, value: string): string {
  return parseDn(value)?.find(({ type }) => (exact ? type : type.toUpperCase()) === "CN")?.value ?? value;
}
