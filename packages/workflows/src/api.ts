/** The requests of this package. The command and the console each send them in their own way. */

export interface Call {
  readonly operation: "read" | "list" | "update" | "delete";
  /** The path after `/v1/`, in the namespace of the folder. */
  readonly path: string;
  readonly query?: Readonly<Record<string, string>>;
  readonly body?: object;
  /** The caller has another way after the status 429, so the request is not repeated for it. */
  readonly isPaced?: true;
}

export interface Reply<Data = unknown> {
  readonly data?: Data;
  readonly auth?: { readonly client_token: string; readonly lease_duration: number } | null;
  readonly warnings?: readonly string[] | null;
}

export interface Api {
  /** Returns undefined for the status 404. Throws an error with a `status` for any other refusal. */
  send(call: Call): Promise<Reply | undefined>;
}

/** The wish cannot be fulfilled. The message says why, and what to do. */
export class SharingError extends Error {}

/** Returns undefined if nothing is at the path. */
export async function read<Data>(api: Api, path: string, query: Call["query"] = {}): Promise<Data | undefined> {
  return (await api.send({ operation: "read", path, query }))?.data as Data | undefined;
}

/** Returns the keys with their descriptions. */
export async function list<Info>(api: Api, path: string, query: Call["query"] = {}): Promise<Map<string, Info>> {
  const { data } = (await api.send({ operation: "list", path, query })) ?? {};
  const { keys = [], key_info: info = {} } = (data ?? {}) as { keys?: string[]; key_info?: Record<string, Info> };
  return new Map(keys.map((key) => [key, info[key] as Info]));
}

export async function write<Data>(api: Api, path: string, body: object): Promise<Reply<Data>> {
  const reply = await api.send({ operation: "update", path, body });
  if (reply === undefined) throw new SharingError(`The server has no endpoint ${path}.`);
  return reply as Reply<Data>;
}

export async function remove(api: Api, path: string): Promise<void> {
  await api.send({ operation: "delete", path });
}

export function hasStatus(error: unknown, status: number): boolean {
  return error instanceof Error && "status" in error && error.status === status;
}

/** For `catch`: turns a refusal by the policies into undefined. */
export function orDenied(error: unknown): undefined {
  if (!hasStatus(error, 403)) throw error;
}

/** True if the client has a capability on a path. False also if it may not ask. */
export async function hasCapability(api: Api, path: string, capability: string): Promise<boolean> {
  const reply = await write<{ capabilities: string[] }>(api, "sys/capabilities-self", { path }).catch(orDenied);
  return (reply?.data?.capabilities ?? []).some((each) => each === "root" || each === capability);
}

/** Returns the server's own words for a refusal. The command's message also has the request. */
export function reasonOf(error: unknown): string {
  const { refusal, message } = error as Error & { readonly refusal?: { readonly errors: readonly string[] } };
  return (refusal?.errors.join("; ") ?? message).replace(/^1 error occurred:\s*\* /, "").trim();
}
