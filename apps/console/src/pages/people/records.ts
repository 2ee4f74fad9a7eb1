/** Entities and groups as the API returns them, and changes that keep what other clients have changed meanwhile. */
import { backendOf, CATALOGUE } from "@strongroom/catalogue";
import { fieldWords } from "../../api/command-line.ts";
import type { JsonObject } from "../../api/json.ts";
import { ApiError, GatedError, hasStatus, read, write } from "../../api/request.ts";

export interface Alias {
  readonly id: string;
  readonly name: string;
  readonly mount_accessor: string;
  /** Empty if the auth method is disabled. */
  readonly mount_path: string;
  readonly mount_type: string;
  readonly metadata: Readonly<Record<string, string>> | null;
}

export interface Identity {
  readonly id: string;
  readonly name: string;
  readonly policies: readonly string[];
  readonly metadata: Readonly<Record<string, string>> | null;
  readonly creation_time: string;
}

export interface Entity extends Identity {
  readonly disabled: boolean;
  readonly aliases: readonly Alias[];
  readonly direct_group_ids: readonly string[];
  readonly group_ids: readonly string[];
}

export interface Group extends Identity {
  readonly type: "internal" | "external";
  /** Empty if the group has no alias. */
  readonly alias: Partial<Alias>;
  readonly member_entity_ids: readonly string[] | null;
  /** The end of each membership that has one, by the ID of the entity. */
  readonly temporary_members?: Readonly<Record<string, string>>;
  readonly member_group_ids: readonly string[] | null;
  readonly parent_group_ids: readonly string[] | null;
  readonly approver_group_ids?: readonly string[];
  readonly required_approvals?: number;
  readonly max_access_ttl?: number;
}

/** Returns the fields to write, given the object as it is now. */
export type Edit<T> = (now: T) => JsonObject;

export const NAME_TAKEN = "This name is taken.";

const ATTEMPTS = 5;
/** A longer command would fill the dialog with the IDs of members. */
const WORDS_MAX = 40;

export function entityPath(id: string): string {
  return `identity/entity/id/${id}`;
}

export function groupPath(id: string): string {
  return `identity/group/id/${id}`;
}

/** Names an alias as `sys/audit-search` does. */
export function loginName(alias: Alias): string | undefined {
  const { name, mount_path: path } = alias;
  if (path === "") return undefined;
  const role = roleFor(alias);
  if (role === undefined) return `${path.slice("auth/".length).replaceAll("/", "-")}${name}`;
  return role.name && path + role.folder + role.name;
}

/** Returns the role that is shown in place of an alias whose name is a credential, and undefined for any other alias. */
export function roleFor({
  mount_type: type,
  metadata,
}: Alias): { folder: string; name: string | undefined } | undefined {
  const shown = backendOf(CATALOGUE, { category: "auth", type })?.aliasShownAs;
  return shown && { folder: shown.folder, name: metadata?.[shown.key] };
}

/** Applies the user's additions and removals to a list that may have changed since it was `shown`. */
export function merged(
  now: readonly string[] | null | undefined,
  { shown, wanted }: { readonly shown: readonly string[]; readonly wanted: readonly string[] },
): string[] {
  const kept = (now ?? []).filter((each) => wanted.includes(each) || !shown.includes(each));
  return [...new Set([...kept, ...wanted.filter((each) => !shown.includes(each))])];
}

/**
 * Reads an object again and writes the edit with check-and-set. If another write came first, it begins again.
 */
export async function change<T extends object>(path: string, edit: Edit<T>): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    const now = await read<T>(path);
    try {
      return await write(path, { ...edit(now), ...casOf(now) });
    } catch (error) {
      if (mayRefuseCas(error) && "cas" in casOf(now)) return await write(path, edit(await read<T>(path)));
      if (!isMismatch(error) || attempt === ATTEMPTS) throw error;
    }
  }
}

/** Writes a new object, and changes none that has its name. */
export async function create<T = undefined>(path: string, body: JsonObject): Promise<T> {
  try {
    return await write<T>(path, { ...body, cas: 0 });
  } catch (error) {
    if (mayRefuseCas(error)) return await write<T>(path, body);
    throw isMismatch(error) ? new Error(NAME_TAKEN) : error;
  }
}

/** Returns the command that does what `create` does. */
export function createCommand(path: string, body: JsonObject): string[] {
  return ["write", path, ...fieldWords({ ...body, cas: 0 })];
}

/** Returns the command that makes the edit to the object as it is shown. */
export function changeCommand<T extends object>(path: string, shown: T, edit: Edit<T>): string[] {
  const body = edit(shown);
  const words = fieldWords({ ...body, ...casOf(shown) });
  return Object.keys(body).length === 0 || words.length > WORDS_MAX ? [] : ["write", path, ...words];
}

function casOf(stored: object): JsonObject {
  const { modify_index: index, settings_digest: cas = index } = stored as Partial<Record<string, number>>;
  return cas === undefined ? {} : { cas };
}

/**
 * A policy with `allowed_parameters` may allow a write, and not its `cas`. A write that waits for approval keeps its `cas`,
 * since it runs much later.
 */
function mayRefuseCas(error: unknown): boolean {
  return hasStatus(error, 403) && !(error instanceof GatedError);
}

function isMismatch(error: unknown): boolean {
  return error instanceof ApiError && error.code === "check_and_set_mismatch";
}
