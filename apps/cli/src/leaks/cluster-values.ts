/** Reads the values that `leaks scan -match` searches for: all versions of all secrets that the token may read. */
import { StoredValues } from "@strongroom/leaks";
import { RemoteError } from "../errors.ts";
import type { Connection } from "../http/connection.ts";
import { endpoint, type KvPath, kvPath } from "../http/kv-path.ts";
import { scan } from "../http/scan.ts";
import { type ApiResponse, ServerApi } from "../http/server-api.ts";
import type { Terminal } from "../input/terminal.ts";
import { ProgressBar } from "../output/progress-bar.ts";

const REQUESTS_AT_ONCE = 32;
const RETRIES = 5;

export interface ClusterValues {
  readonly values: StoredValues;
  readonly secrets: number;
  /** The secrets and folders that the token may not read. */
  readonly denied: readonly string[];
}

/** Throws `RemoteError`, also if a path has no secret that the token may read: a scan for nothing would be clean. */
export async function clusterValues(
  connection: Connection,
  paths: readonly string[],
  terminal: Terminal,
): Promise<ClusterValues> {
  const api = new ServerApi({
    ...connection,
    retries: connection.retries ?? RETRIES,
    keepAlive: true,
    wrapTtl: undefined,
  });
  const values = new StoredValues();
  const denied: string[] = [];
  let secrets = 0;
  for (const path of paths) {
    const root = await kvPath(api, path, undefined);
    const folder = root.name === "" || root.name.endsWith("/") ? root.name : `${root.name}/`;
    const listed = await scan(api, endpoint({ ...root, name: folder }, "metadata"), { skipDenied: true });
    const names = ((listed.body.data?.["keys"] ?? []) as readonly string[]).map((name) => folder + name);
    // The path may also be that of one secret, which needs no right to list.
    const own = folder === root.name ? undefined : await addSecret(api, root, values);
    denied.push(
      ...listed.denied.filter((name) => name !== "" || own !== "read").map((name) => root.mount + folder + name),
    );
    const before = secrets;
    secrets += Number(own === "read");
    const bar = new ProgressBar(terminal, "Reading secrets", names.length);
    const pending = names.values();
    const reader = async (): Promise<void> => {
      for (const name of pending) {
        const outcome = await addSecret(api, { ...root, name }, values);
        if (outcome === "denied") denied.push(root.mount + name);
        secrets += Number(outcome === "read");
        bar.add();
      }
    };
    await Promise.all(Array.from({ length: REQUESTS_AT_ONCE }, reader)).finally(() => bar.end());
    if (secrets === before)
      throw new RemoteError(`There is no secret at ${path} that this token may list and read.`, 404);
  }
  return { values, secrets, denied };
}

async function addSecret(api: ServerApi, secret: KvPath, values: StoredValues): Promise<"read" | "denied" | "absent"> {
  const path = secret.mount + secret.name;
  const get = (section: string, query: Record<string, string> = {}): Promise<ApiResponse> =>
    api.call({ method: "GET", path: endpoint(secret, section), query }, [403, 404]);
  const { status, json } = await get("data");
  if (status === 403) return "denied";
  if (!secret.versioned) {
    values.add({ path, version: 0, current: true }, json?.data);
    return status === 404 ? "absent" : "read";
  }
  // The response for a deleted version has its metadata too.
  const newest = Number((json?.data?.["metadata"] as { readonly version?: number } | undefined)?.version ?? 0);
  values.add({ path, version: newest, current: true }, json?.data?.["data"]);
  for (let version = newest - 1; version > 0; version--) {
    const { data } = (await get("data", { version: String(version) })).json ?? {};
    // The mount has dropped this version and all before it.
    if (data?.["metadata"] === undefined) break;
    values.add({ path, version, current: false }, data["data"]);
  }
  return newest === 0 ? "absent" : "read";
}
