/** Reads `sys/rollouts` for the commands of `rollout`. */
import { LocalError } from "../../errors.ts";
import type { ApiBody, ServerApi } from "../../http/server-api.ts";

export interface Group {
  readonly group: string;
  readonly identity: string;
  readonly identity_id: string;
  readonly state: string;
  readonly last_turn: { readonly consumer: string; readonly finished: string } | null;
  readonly turns: readonly Readonly<Record<"consumer" | "state" | "started" | "reason", string>>[];
  /** The secrets with a version that has not proved healthy. */
  readonly changes: readonly (Readonly<Record<"path" | "obstacle", string>> &
    Readonly<Record<"healthy_version" | "tried_version", number>>)[];
  /** The secrets that a folder has gained, and lost, since it was last healthy. */
  readonly added: readonly string[];
  readonly removed: readonly string[];
}

export const IDENTITY_FLAG = {
  identity: { kind: "string", value: "ID", help: "ID of the group's identity, if several have a group of this name." },
} as const;

/** Throws `LocalError` if `name` is given and no identity has such a group. */
export async function readGroups(api: ServerApi, name?: string): Promise<{ body: ApiBody; groups: readonly Group[] }> {
  const query = name === undefined ? {} : { group: name };
  const { json: body = {} } = await api.call({ method: "GET", path: "sys/rollouts", query });
  const { groups = [] } = (body.data ?? {}) as { readonly groups?: readonly Group[] };
  if (name !== undefined && groups.length === 0) {
    throw new LocalError(`No instance has joined a group ${JSON.stringify(name)} in this namespace.`);
  }
  return { body, groups };
}

/** Any token can create a group of any name, so a guess could change the rollout of another team. Throws `LocalError`. */
export async function onlyGroup(api: ServerApi, name: string, identity?: string): Promise<Group> {
  const groups = (await readGroups(api, name)).groups.filter(
    (each) => (identity ?? each.identity_id) === each.identity_id,
  );
  const [first] = groups;
  if (first !== undefined && groups.length === 1) return first;
  const found =
    first === undefined ? `That identity has no group ${name}` : `${groups.length} identities have a group ${name}`;
  throw new LocalError(`${found}. Add -identity=ID, with an ID from: strongroom rollout status ${name}`);
}

export async function resume(
  api: ServerApi,
  group: string,
  id: string,
): Promise<{ body: ApiBody; cleared: readonly string[] }> {
  const body = await api.post("sys/rollouts/resume", { group, identity_id: id });
  const { cleared = [] } = (body.data ?? {}) as { readonly cleared?: readonly string[] };
  return { body, cleared };
}
