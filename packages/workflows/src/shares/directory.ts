/** The people and groups of a namespace. */
import { type Api, read } from "../api.ts";
import type { Recipient } from "./share.ts";

interface Group {
  readonly member_entity_ids: readonly string[] | null;
  readonly member_group_ids: readonly string[] | null;
  readonly temporary_members?: Readonly<Record<string, string>>;
}

/** Returns the IDs of all that a share reaches, through any depth of groups. */
export async function membersOf(
  api: Api,
  { kind, id }: Recipient,
): Promise<{ readonly people: ReadonlySet<string>; readonly groups: ReadonlySet<string> }> {
  const people = new Set(kind === "person" ? [id] : []);
  const groups = new Set(kind === "group" ? [id] : []);
  for (const each of groups) {
    const group = await read<Group>(api, `identity/group/id/${each}`);
    for (const member of [...(group?.member_entity_ids ?? []), ...Object.keys(group?.temporary_members ?? {})])
      people.add(member);
    for (const member of group?.member_group_ids ?? []) groups.add(member);
  }
  return { people, groups };
}

/** Returns the name of a user's logins, such as `userpass-mia` for the mount `auth/userpass/`. */
export function loginName(mount: string, user: string): string {
  return `${mount.replace(/^auth\//, "").replaceAll("/", "-")}${user}`.toLowerCase();
}
