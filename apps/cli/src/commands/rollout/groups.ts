/** Reads `sys/rollouts` for the commands of `rollout`. */
import { LocalError, RemoteError } from "../../errors.ts";
import type { ServerApi } from "../../http/server-api.ts";

export interface Group {
  readonly group: string;
  readonly identity: string;
  readonly identity_id: string;
  readonly state: string;
  readonly last_turn: { readonly consumer: string; readonly finished: string } | null;
  readonly turns: readonly Readonly<Record<"consumer" | "state" | "started" | "reason", string>>[];
}

type Body = NonNullable<Awaited<ReturnType<ServerApi["call"]>>["json"]>;

/** Throws `LocalError` if `name` is given and no identity has such a group. */
export async function readGroups(api: ServerApi, name?: string): Promise<{ body: Body; groups: readonly Group[] }> {
  const query = name === undefined ? {} : { group: name };
  const request = { method: "GET", path: "sys/rollouts", query } as const;
  const response = await api.call(request, [404]);
  const body = response.json ?? {};
  if (response.status === 404) {
    throw new RemoteError("The server keeps no rollouts. They need release 0.4.0 or later.", response.status);
  }
  const { groups = [] } = (body.data ?? {}) as { readonly groups?: readonly Group[] };
  if (name !== undefined && groups.length === 0) {
    throw new LocalError(`No instance has joined a group ${JSON.stringify(name)} in this namespace.`);
  }
  return { body, groups };
}
