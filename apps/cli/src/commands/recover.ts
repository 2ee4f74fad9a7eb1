import { scan } from "@strongroom/client/commands";
import { type Command, defineCommand } from "../command.ts";
import { EXIT, LocalError, RemoteError } from "../errors.ts";
import { CONNECTION_FLAGS, connectionFrom } from "../http/connection.ts";
import { endpoint, type KvPath, kvPath, MOUNT_FLAG } from "../http/kv-path.ts";
import { ServerApi } from "../http/server-api.ts";
import { FORMAT_FLAG, formatFrom } from "../output/format.ts";
import { print } from "../output/output.ts";

const RECOVERIES_AT_ONCE = 8;

export const recover: Command = defineCommand({
  usage: "[options] -snapshot-id=ID PATH",
  description: `Writes a secret of a loaded snapshot back to the cluster, on a mount with versions as a new version. The token needs the recover capability on the secret's path. A PATH that ends in a slash recovers every secret of that folder, also those that still exist; it also needs list. Load the snapshot with: strongroom operator raft snapshot load

On a mount with versions, PATH may have data/ after the mount, as in the API. With -mount, PATH is the secret's name alone.

  strongroom recover -snapshot-id=ID secret/app/db
  strongroom recover -snapshot-id=ID secret/app/
  strongroom recover -snapshot-id=ID -from=secret/app/ secret/app-yesterday/`,
  flags: {
    "snapshot-id": { kind: "string", value: "ID", help: "The loaded snapshot. Required." },
    from: {
      kind: "string",
      value: "PATH",
      help: "The secret or folder in the snapshot, on the same mount. The token must be allowed to read it.",
      default: "PATH",
    },
    ...MOUNT_FLAG,
    ...CONNECTION_FLAGS,
    ...FORMAT_FLAG,
  },
  positional: { min: 1, max: 1 },
  async run(context, { flags, positional }) {
    const [typed = ""] = positional;
    const { "snapshot-id": id, from = typed } = flags;
    if (!id)
      throw new LocalError("Name the snapshot with -snapshot-id. See: strongroom list sys/storage/raft/snapshot-load");
    if (typed.endsWith("/") !== from.endsWith("/")) throw new LocalError("A folder can only be recovered as a folder.");
    const format = formatFrom(context, flags.format);
    const api = new ServerApi({ ...connectionFrom(context, flags), keepAlive: true });
    const target = await locate(api, typed, flags.mount);
    const recovery = { api, id, target, source: from === typed ? target : await locate(api, from, flags.mount) };
    const outcomes = typed.endsWith("/") ? await recoverFolder(recovery) : [await recoverSecret(recovery, "")];
    const pathsOf = (result: Outcome["result"]) =>
      outcomes.filter((each) => each.result === result).map(({ path }) => path);
    const body = { recovered: pathsOf("recovered"), skipped: pathsOf("absent"), denied: pathsOf("denied") };
    if (body.recovered.length + body.denied.length === 0) {
      const advice = typed.endsWith("/") ? "" : " To recover a folder, end the path with a slash.";
      throw new RemoteError(`The snapshot holds no secret at ${from}.${advice}`, 404);
    }
    await print(context, format, { body, fields: {}, table: () => outcomes.map(lineOf).join("") });
    return body.denied.length === 0 ? EXIT.ok : EXIT.remote;
  },
});

interface Recovery {
  readonly api: ServerApi;
  readonly id: string;
  readonly source: KvPath;
  readonly target: KvPath;
}

interface Outcome {
  readonly path: string;
  readonly result: "recovered" | "absent" | "denied";
}

/** Accepts the paths of the API and those of the kv commands. A folder's name is empty or ends in a slash. */
async function locate(api: ServerApi, typed: string, mountFlag: string | undefined): Promise<KvPath> {
  const found = await kvPath(api, typed, mountFlag);
  const isFolder = typed.endsWith("/");
  const section = isFolder ? /^(?:data|metadata)\// : /^data\//;
  const name = found.versioned && mountFlag === undefined ? found.name.replace(section, "") : found.name;
  return { ...found, name: isFolder && name !== "" && !name.endsWith("/") ? `${name}/` : name };
}

async function recoverFolder(recovery: Recovery): Promise<readonly Outcome[]> {
  const { api, id, source, target } = recovery;
  const query = { read_snapshot_id: id };
  const { body, denied } = await scan(api, endpoint(source, "metadata"), { query, skipDenied: true });
  const names = body.data?.["keys"] as readonly string[];
  const outcomes: Outcome[] = denied.map((folder) => ({ path: target.mount + target.name + folder, result: "denied" }));
  for (let at = 0; at < names.length; at += RECOVERIES_AT_ONCE) {
    const some = names.slice(at, at + RECOVERIES_AT_ONCE);
    outcomes.push(...(await Promise.all(some.map((name) => recoverSecret(recovery, name)))));
  }
  return outcomes;
}

/** `below` is the name of a secret in the folder, or empty for a single secret, whose refusal is an error. */
async function recoverSecret({ api, id, source, target }: Recovery, below: string): Promise<Outcome> {
  const query = {
    recover_snapshot_id: id,
    ...(source !== target && { recover_source_path: endpoint(source, "data") + below }),
  };
  const request = { method: "PUT", path: endpoint(target, "data") + below, query } as const;
  const { status } = await api.call(request, below === "" ? [404] : [403, 404]);
  const result = status === 404 ? "absent" : status === 403 ? "denied" : "recovered";
  return { path: target.mount + target.name + below, result };
}

function lineOf({ path, result }: Outcome): string {
  if (result === "recovered") return `Success! Recovered: ${path}\n`;
  if (result === "absent") return `Skipped, deleted in the snapshot too: ${path}\n`;
  return `Permission denied: ${path}${path.endsWith("/") ? " (a folder also needs list)" : ""}\n`;
}
