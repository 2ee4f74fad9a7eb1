/** Changes the members of a group by name, and checks what a former member still reaches and knows. */
import { type Api, read, SharingError, write } from "../api.ts";
import type { Folder } from "./folder.ts";
import { type HolderBody, type Recipient, recipientOf } from "./share.ts";

export interface Member extends Recipient {
  readonly state: HolderBody["state"];
  /** A time in RFC 3339, or empty. */
  readonly end: string;
}

export interface ChangedMember extends Recipient {
  /** False if the membership was as asked already. */
  readonly changed: boolean;
}

export interface Removal {
  readonly groupId: string;
  readonly group: string;
  readonly members: readonly ChangedMember[];
  /** The folders that the group reaches by its shares and policies. */
  readonly folders: readonly Folder[];
  /** Sentences on what the group gives beside those folders. */
  readonly unchecked: readonly string[];
}

interface ChangeBody {
  readonly id: string;
  readonly name: string;
  readonly added: readonly (HolderBody & { readonly changed: boolean })[];
  readonly removed: ChangeBody["added"];
  readonly expire_time: string;
  readonly folders?: readonly { readonly path: string; readonly mount: string; readonly has_versions: boolean }[];
  readonly unlisted_folders?: number;
  readonly policies?: readonly string[];
}

/** `group` is a name or an ID. Throws `SharingError` if there is none. */
export async function listMembers(api: Api, group: string): Promise<readonly Member[]> {
  const data = await read<{ members: readonly (HolderBody & { expire_time: string })[] }>(api, pathOf(group));
  if (data === undefined) throw new SharingError(`No group of this namespace is named ${JSON.stringify(group)}.`);
  return data.members.map((each) => ({ ...recipientOf(each), state: each.state, end: each.expire_time }));
}

/** `ttl` is a duration, or a number of seconds. */
export async function addMembers(
  api: Api,
  group: string,
  { names, ttl }: { readonly names: readonly string[]; readonly ttl?: string | number | undefined },
): Promise<{ readonly group: string; readonly members: readonly ChangedMember[]; readonly end: string }> {
  const data = await change(api, group, { add: names, ...(ttl !== undefined && { ttl }) });
  return { group: data.name, members: changedOf(data.added), end: data.expire_time };
}

export async function removeMembers(api: Api, group: string, names: readonly string[]): Promise<Removal> {
  const {
    id,
    name,
    removed,
    folders = [],
    unlisted_folders: count = 0,
    policies = [],
  } = await change(api, group, {
    remove: names,
  });
  const unlisted = `Not checked: ${count} ${count === 1 ? "folder" : "folders"} of the group, whose shares this token may not list.`;
  const beyond = `Not checked: all but whole KV folders in the group's policies: ${policies.join(", ")}.`;
  return {
    groupId: id,
    group: name,
    members: changedOf(removed),
    folders: folders.map(({ path, mount, has_versions: hasVersions }) => ({ path, mount, hasVersions })),
    unchecked: [...(count > 0 ? [unlisted] : []), ...(policies.length > 0 ? [beyond] : [])],
  };
}

async function change(api: Api, group: string, body: object): Promise<ChangeBody> {
  const { data } = await write<ChangeBody>(api, pathOf(group), body);
  if (data === undefined) throw new SharingError("The server has not said which members it has changed.");
  return data;
}

function changedOf(all: ChangeBody["added"]): readonly ChangedMember[] {
  return all.map((each) => ({ ...recipientOf(each), changed: each.changed }));
}

function pathOf(group: string): string {
  return `identity/group-members/${group}`;
}
