import { LocalError, RemoteError } from "../../errors.ts";
import { endpoint, type KvPath, kvPath, MOUNT_FLAG, nameOf } from "../../http/kv-path.ts";
import type { ApiResponse, ServerApi } from "../../http/server-api.ts";
import { FIELD_FLAG, FORMAT_FLAG } from "../../output/format.ts";
import { print } from "../../output/output.ts";
import { type Command, defineApiCommand } from "../common/api-command.ts";

export const kvRollback: Command = defineApiCommand({
  usage: "-version=N [options] PATH",
  description: `Restores an old version: its data is written as a new version. Fails if the secret is changed at the same time.

  strongroom kv rollback -version=2 secret/app`,
  flags: {
    ...FORMAT_FLAG,
    ...FIELD_FLAG,
    ...MOUNT_FLAG,
    version: { kind: "integer", help: "Version to restore." },
  },
  async run(context, { connect, flags, format, positional }) {
    if (flags.version === undefined || flags.version < 1)
      throw new LocalError("No version given. Give one, such as -version=2.");
    const api = connect();
    const target = await kvPath(api, positional[0] ?? "", flags.mount, "versions");
    const body = await (await prepareRollback(api, target, flags.version))();
    return print(context, format, { body }, flags.field);
  },
});

/** Reads a version, and returns the function that writes its data again. Throws `RemoteError`. */
export async function prepareRollback(
  api: ServerApi,
  target: KvPath,
  version: number,
): Promise<() => Promise<NonNullable<ApiResponse["json"]>>> {
  const path = endpoint(target, "data");
  const read = { method: "GET", preflight: true } as const;
  const metadata = await api.call({ ...read, path: endpoint(target, "metadata") }, [404]);
  const current = metadata.json?.data?.["current_version"];
  if (metadata.status === 404 || current === undefined)
    throw new RemoteError(`No value found at ${nameOf(target)}`, 404);
  const old = await api.call({ ...read, path, query: { version: String(version) } }, [404]);
  const data = old.json?.data?.["data"];
  if (data == null)
    throw new RemoteError(
      `Version ${version} of ${nameOf(target)} has no data: it was deleted or destroyed, or never existed.`,
      404,
    );
  return async () => {
    const written = await api.put(path, { options: { cas: current }, data });
    // `consumers -wait` judges a token by its last read, which would otherwise be that of the old version.
    if (written.data?.["version"] !== undefined) await api.call({ ...read, path }).catch(() => undefined);
    return written;
  };
}
