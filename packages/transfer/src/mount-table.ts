/** The mounts of a server with Vault's API. */
import { RemoteError } from "@strongroom/client/commands";
import type { PacedApi } from "./paced-api.ts";

export interface MountInfo {
  readonly type: string;
  readonly description: string;
  readonly options: Readonly<Record<string, string>> | null;
  readonly config: Readonly<Record<string, unknown>>;
}

/** The types of the mounts that each server has by itself. */
export const BUILT_IN: RegExp = /^(?:ns_)?(?:cubbyhole|identity|system|token|agent_registry)$/;

export interface MountTable {
  readonly table: readonly (readonly [path: string, info: MountInfo])[];
  /** Present if the table has only the mounts that the token can use. */
  readonly denied?: { readonly path: string; readonly reason: string };
}

/** `namespace` is "", or ends with a slash. Throws `RemoteError`. */
export async function mountTable(api: PacedApi, category: "auth" | "secret", namespace = ""): Promise<MountTable> {
  const path = `${namespace}sys/${category === "auth" ? "auth" : "mounts"}`;
  const request = { method: "GET", path } as const;
  const response = await api.call(request, [403]);
  const denied = response.status === 403 && { path, reason: api.reasonOf(request, response) };
  // Every valid token may see the mounts that it can use. That is enough for those that -only names.
  const visible = denied && (await api.call({ method: "GET", path: `${namespace}sys/internal/ui/mounts` }));
  const table: unknown = visible ? visible.json?.data?.[category] : response.json?.data;
  if (typeof table !== "object" || table === null) {
    throw new RemoteError(`The response of ${api.address} to ${path} is not a list of mounts.`, response.status);
  }
  return { table: Object.entries(table), ...(denied && { denied }) };
}
