/** Undoes a recorded `kv delete`, which is how Terraform deletes a secret with versions by default. */
import type { FoundRequest } from "@strongroom/audit";
import type { ServerApi } from "../../http/server-api.ts";

interface Metadata {
  readonly versions?: Readonly<Record<string, { readonly deletion_time: string; readonly destroyed: boolean }>>;
}

/** Returns the name of the secret as the `kv` commands take it. */
export function secretOf({ path, mount_path: mount = "" }: FoundRequest): string {
  return mount + path.slice(`${mount}data/`.length);
}

export function undeletePath(request: FoundRequest): string {
  const { mount_path: mount = "" } = request;
  return `${mount}undelete/${secretOf(request).slice(mount.length)}`;
}

/**
 * Returns the version that it has undeleted: the newest that was deleted between `since` and the request's response. Returns
 * undefined if there is none, as after a `destroy`. Throws `RemoteError`.
 */
export async function undeleteVersion(
  server: ServerApi,
  request: FoundRequest,
  since: string,
): Promise<number | undefined> {
  const { mount_path: mount = "", time, log_time_ahead_ms: aheadMs = 0 } = request;
  const name = secretOf(request).slice(mount.length);
  const { json } = await server.call({ method: "GET", path: `${mount}metadata/${name}`, preflight: true }, [404]);
  const [number] =
    Object.entries((json?.data as Metadata | undefined)?.versions ?? {}).findLast(([, version]) => {
      const deletedMs = Date.parse(version.deletion_time);
      return !version.destroyed && Date.parse(since) <= deletedMs && deletedMs <= Date.parse(time) + aheadMs;
    }) ?? [];
  if (number === undefined) return undefined;
  await server.put(undeletePath(request), { versions: [Number(number)] });
  return Number(number);
}
