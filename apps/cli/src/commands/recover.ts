import { scan } from "@strongroom/client/commands";
import { EXIT, LocalError, RemoteError } from "../errors.ts";
import { endpoint, type KvPath, kvPath, MOUNT_FLAG } from "../http/kv-path.ts";
import type { ServerApi } from "../http/server-api.ts";
import { confirm } from "../input/question.ts";
import type { Terminal } from "../input/terminal.ts";
import { FORMAT_FLAG } from "../output/format.ts";
import { print } from "../output/output.ts";
import { withoutControls } from "../output/stream-output.ts";
import { type Command, defineApiCommand } from "./common/api-command.ts";

const RECOVERIES_AT_ONCE = 8;

export const recover: Command = defineApiCommand({
  usage: "[options] -snapshot-id=ID PATH",
  description: `Writes a secret of a loaded snapshot back to the cluster, on a mount with versions as a new version. It replaces a newer value without asking. The token needs the recover capability on the secret's path. Load the snapshot with: strongroom operator raft snapshot load

A PATH that ends in a slash recovers a folder, and also needs list. Secrets that equal the snapshot's are not written. At a terminal, the command asks before it replaces the newer values of a folder.

On a mount with versions, PATH may have data/ after the mount, as in the API. With -mount, PATH is the secret's name alone.

A mount that has moved since has its secrets at the new path. For a mount or a namespace that was deleted, create one at the same path. The secrets of a deleted namespace need a token of the root namespace, and cannot be recovered if it had a seal of its own.

  strongroom recover -snapshot-id=ID secret/app/db
  strongroom recover -snapshot-id=ID -plan secret/app/
  strongroom recover -snapshot-id=ID -missing-only secret/app/
  strongroom recover -snapshot-id=ID -from=secret/app/ secret/app-yesterday/`,
  flags: {
    "snapshot-id": { kind: "string", value: "ID", help: "The loaded snapshot. Required." },
    from: {
      kind: "string",
      value: "PATH",
      help: "The secret or folder in the snapshot, on the same mount. The token must be allowed to read it.",
      default: "PATH",
    },
    plan: { kind: "switch", help: "Show what would be written, and change nothing." },
    "missing-only": { kind: "switch", help: "Write only the secrets that have no value now." },
    yes: { kind: "switch", help: "Do not ask at a terminal." },
    ...MOUNT_FLAG,
    ...FORMAT_FLAG,
  },
  async run(context, { connect, flags, format, positional }) {
    const [typed = ""] = positional;
    const { "snapshot-id": id, from = typed, plan, "missing-only": missingOnly } = flags;
    if (!id)
      throw new LocalError("Name the snapshot with -snapshot-id. See: strongroom list sys/storage/raft/snapshot-load");
    if (typed.endsWith("/") !== from.endsWith("/")) throw new LocalError("A folder can only be recovered as a folder.");
    const api = connect({ keepAlive: true });
    const target = await locate(api, typed, flags.mount);
    const source = from === typed ? target : await locate(api, from, flags.mount);
    const recovery = { api, id, target, source, missingOnly };
    const mode = plan ? "plan" : missingOnly ? "missing" : undefined;
    const outcomes = typed.endsWith("/")
      ? await recoverFolder(recovery, mode, flags.yes ? undefined : context.terminal)
      : [await recoverSecret(recovery, "", mode)];
    if (outcomes.every(({ result }) => result === "absent")) {
      const advice = typed.endsWith("/") ? "" : " To recover a folder, end the path with a slash.";
      throw new RemoteError(`The snapshot holds no secret at ${from}.${advice}`, 404);
    }
    const body = {
      recovered: pathsOf(outcomes, "recovered", "replaced"),
      replaced: pathsOf(outcomes, "replaced"),
      equal: pathsOf(outcomes, "equal"),
      kept: pathsOf(outcomes, "kept"),
      skipped: pathsOf(outcomes, "absent"),
      denied: pathsOf(outcomes, "denied"),
    };
    await print(context, format, { body, table: () => textOf(outcomes, { plan }) });
    return body.denied.length === 0 ? EXIT.ok : EXIT.remote;
  },
});

interface Recovery {
  readonly api: ServerApi;
  readonly id: string;
  readonly source: KvPath;
  readonly target: KvPath;
  readonly missingOnly: boolean;
}

/** The server compares and writes in one transaction. Without a mode it writes in any case. */
type Mode = "changed" | "missing" | "plan" | undefined;

interface Outcome {
  /** The name in the folder. */
  readonly below: string;
  readonly path: string;
  readonly result: "recovered" | "replaced" | "equal" | "kept" | "absent" | "denied";
}

/** Accepts the paths of the API and those of the kv commands. A folder's name is empty or ends in a slash. */
async function locate(api: ServerApi, typed: string, mountFlag: string | undefined): Promise<KvPath> {
  const found = await kvPath(api, typed, mountFlag, "either-form");
  const isFolder = typed.endsWith("/");
  const section = isFolder ? /^(?:data|metadata)\// : /^data\//;
  const name = found.versioned && mountFlag === undefined ? found.name.replace(section, "") : found.name;
  return { ...found, name: isFolder && name !== "" && !name.endsWith("/") ? `${name}/` : name };
}

async function recoverFolder(
  recovery: Recovery,
  mode: Mode,
  terminal: Terminal | undefined,
): Promise<readonly Outcome[]> {
  const { api, id, source, target } = recovery;
  const query = { read_snapshot_id: id };
  const { body, denied } = await scan(api, endpoint(source, "metadata"), { query, skipDenied: true });
  const names = body.data?.["keys"] as readonly string[];
  const hidden = denied.map(
    (below): Outcome => ({ below, path: target.mount + target.name + below, result: "denied" }),
  );
  if (mode !== undefined || terminal?.ask === undefined) {
    return [...hidden, ...(await inGroups(names, (name) => recoverSecret(recovery, name, mode ?? "changed")))];
  }
  const planned = await inGroups(names, (name) => recoverSecret(recovery, name, "plan"));
  const newer = pathsOf(planned, "replaced").length;
  if (newer > 0) {
    terminal.error(textOf([...hidden, ...planned], { plan: true }));
    const question = `Replace ${newer} newer ${newer === 1 ? "value" : "values"}?`;
    await confirm(terminal, { question, refusal: "Nothing was changed. -missing-only keeps the newer values." });
  }
  // A secret that was written while the question was open is not replaced unless the plan said so.
  const apply = async (each: Outcome): Promise<Outcome> => {
    if (each.result !== "recovered" && each.result !== "replaced") return each;
    return await recoverSecret(recovery, each.below, each.result === "replaced" ? "changed" : "missing");
  };
  return [...hidden, ...(await inGroups(planned, apply))];
}

async function inGroups<T>(items: readonly T[], work: (item: T) => Promise<Outcome>): Promise<readonly Outcome[]> {
  const outcomes: Outcome[] = [];
  for (let at = 0; at < items.length; at += RECOVERIES_AT_ONCE) {
    outcomes.push(...(await Promise.all(items.slice(at, at + RECOVERIES_AT_ONCE).map(work))));
  }
  return outcomes;
}

/** `below` is the name of a secret in the folder, or empty for a single secret, whose refusal is an error. */
async function recoverSecret(recovery: Recovery, below: string, mode: Mode): Promise<Outcome> {
  const { api, id, source, target, missingOnly } = recovery;
  const query = {
    recover_snapshot_id: mode === undefined ? id : `${id}:${mode}`,
    ...(source !== target && { recover_source_path: endpoint(source, "data") + below }),
  };
  const request = { method: "PUT", path: endpoint(target, "data") + below, query } as const;
  const response = await api.call(request, below === "" ? [404] : [400, 403, 404]);
  const place = { below, path: target.mount + target.name + below };
  const { status, json, refusal } = response;
  if (status === 400) {
    // The snapshot was listed a moment ago.
    if (refusal?.subcode !== "unknown_snapshot") throw api.failure(request, response);
    throw new RemoteError("The snapshot was unloaded. Load it again, and repeat the command.", 400);
  }
  if (status === 403 || status === 404) return { ...place, result: status === 404 ? "absent" : "denied" };
  const found = mode === undefined ? "missing" : json?.data?.["found"];
  if (found === "different") return { ...place, result: missingOnly || mode === "missing" ? "kept" : "replaced" };
  return { ...place, result: found === "equal" ? "equal" : "recovered" };
}

function pathsOf(outcomes: readonly Outcome[], ...results: readonly Outcome["result"][]): readonly string[] {
  return outcomes.filter(({ result }) => results.includes(result)).map(({ path }) => path);
}

function textOf(outcomes: readonly Outcome[], { plan }: { readonly plan: boolean }): string {
  const labels = {
    recovered: plan ? "Would recover" : "Success! Recovered",
    replaced: plan ? "Would replace a newer value" : "Success! Replaced a newer value",
    kept: "Kept a newer value",
    absent: "Skipped, deleted in the snapshot too",
    denied: "Permission denied",
  };
  const lines = outcomes.flatMap(({ path, result }) => {
    const advice = path.endsWith("/") ? " (a folder also needs list)" : "";
    return result === "equal" ? [] : [`${labels[result]}: ${withoutControls(path)}${advice}\n`];
  });
  const equal = pathsOf(outcomes, "equal").length;
  return lines.join("") + (equal === 0 ? "" : `Equal to the snapshot, and not written: ${equal}\n`);
}
