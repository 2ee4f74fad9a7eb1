import { scan } from "@strongroom/client/commands";
import { BATCH_WRITES, BatchWriter } from "@strongroom/transfer";
import { EXIT, LocalError, RemoteError } from "../errors.ts";
import { endpoint, type KvPath, kvPath, MOUNT_FLAG } from "../http/kv-path.ts";
import type { ServerApi } from "../http/server-api.ts";
import type { Terminal } from "../input/terminal.ts";
import { FORMAT_FLAG } from "../output/format.ts";
import { print } from "../output/output.ts";
import { withoutControls } from "../output/stream-output.ts";
import { EXIT_INCOMPLETE } from "../output/verdict.ts";
import { type Command, defineApiCommand } from "./common/api-command.ts";

const RECOVERIES_AT_ONCE = 8;
const NOT_RECOVERED =
  "Not recovered: history, shares, protections, rotations, references and marks. Set up again those that were deleted too.\n";

export const recover: Command = defineApiCommand({
  usage: "[options] -snapshot-id=ID PATH",
  description: `Writes a secret of a loaded snapshot back to the cluster, on a mount with versions as a new version. The token needs the recover capability on the secret's path. Load the snapshot with: strongroom operator raft snapshot load

PATH may be a folder, which also needs list. With -yes, a folder must end in a slash.

It writes only what is missing. A secret that has a newer value is listed and kept, and the exit code is 3. At a terminal the command offers to replace such values, and -yes does so at once. History, shares, protections, rotations, references and marks do not come back.

On a mount with versions, PATH may have data/ after the mount, as in the API. With -mount, PATH is the secret's name alone.

A mount that has moved since has its secrets at the new path. For a mount or a namespace that was deleted, create one at the same path. The secrets of a deleted namespace need a token of the root namespace, and cannot be recovered if it had a seal of its own.

  strongroom recover -snapshot-id=ID secret/app/db
  strongroom recover -snapshot-id=ID -plan secret/app/
  strongroom recover -snapshot-id=ID -yes secret/app/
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
    "missing-only": { kind: "switch", help: "Keep newer values without a question, and exit with 0." },
    yes: { kind: "switch", help: "Replace newer values too." },
    ...MOUNT_FLAG,
    ...FORMAT_FLAG,
  },
  paths: { PATH: "folder", "-from": "folder" },
  async run(context, { connect, flags, format, positional }) {
    const [typed = ""] = positional;
    const { "snapshot-id": id, from = typed, plan, "missing-only": missingOnly } = flags;
    if (!id)
      throw new LocalError("Name the snapshot with -snapshot-id. See: strongroom list sys/storage/raft/snapshot-load");
    const isFolder = typed.endsWith("/") || from.endsWith("/");
    const api = connect({ isBulk: true });
    const replaces = flags.yes && !missingOnly;
    const attempt = async (asFolder: boolean) => {
      const spelled = (path: string): string => (asFolder ? path.replace(/\/?$/, "/") : path);
      const target = await locate(api, spelled(typed), flags.mount);
      const source = from === typed ? target : await locate(api, spelled(from), flags.mount);
      const recovery = { api, id, target, source, plan, replaces };
      const found = asFolder ? await recoverFolder(recovery) : [await recoverSecret(recovery, "")];
      return { recovery, found, isEmpty: found.every(({ result }) => result === "absent") };
    };
    if (isFolder && replaces && !typed.endsWith("/"))
      throw new LocalError(`Nothing was changed. To replace the values of a whole folder, give ${typed}/.`);
    const first = await attempt(isFolder);
    const second = first.isEmpty && !isFolder && !replaces ? await attempt(true) : undefined;
    const { recovery, found, isEmpty } = second?.found.some(({ result }) => result !== "denied") ? second : first;
    if (isEmpty) {
      const advice = isFolder || !replaces ? "" : " To recover a folder, end the path with a slash.";
      throw new RemoteError(`The snapshot holds no secret at ${from}.${advice}`, 404);
    }
    const isDecided = plan || missingOnly;
    const outcomes = isDecided ? found : await offerToReplace(recovery, found, context.terminal);
    const body = {
      recovered: pathsOf(outcomes, "recovered", "replaced"),
      replaced: pathsOf(outcomes, "replaced"),
      equal: pathsOf(outcomes, "equal"),
      kept: pathsOf(outcomes, "kept"),
      skipped: pathsOf(outcomes, "absent"),
      denied: pathsOf(outcomes, "denied"),
    };
    await print(context, format, { body, table: () => textOf(outcomes, { plan }) });
    if (!plan && body.recovered.length > 0) context.terminal.error(NOT_RECOVERED);
    const isIncomplete = body.kept.length > 0 && !isDecided;
    if (isIncomplete)
      context.terminal.error("Newer values were kept. -yes replaces them, and -missing-only accepts that.\n");
    if (body.denied.length > 0) return EXIT.remote;
    return isIncomplete ? EXIT_INCOMPLETE : EXIT.ok;
  },
});

interface Recovery {
  readonly api: ServerApi;
  readonly id: string;
  readonly source: KvPath;
  readonly target: KvPath;
  readonly plan: boolean;
  /** True if newer values are replaced too. */
  readonly replaces: boolean;
}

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

async function recoverFolder(recovery: Recovery): Promise<readonly Outcome[]> {
  const { api, id, source, target } = recovery;
  const query = { read_snapshot_id: id };
  const { body, denied } = await scan(api, endpoint(source, "metadata"), { query, skipDenied: true });
  const names = body.data?.["keys"] as readonly string[];
  const hidden = denied.map(
    (below): Outcome => ({ below, path: target.mount + target.name + below, result: "denied" }),
  );
  return [...hidden, ...(await recoverAll(recovery, names))];
}

/** At a terminal, replaces the newer values that were kept if the person says so. */
async function offerToReplace(
  recovery: Recovery,
  found: readonly Outcome[],
  terminal: Terminal,
): Promise<readonly Outcome[]> {
  const kept = found.filter(({ result }) => result === "kept");
  if (kept.length === 0 || terminal.ask === undefined) return found;
  terminal.error(kept.map(({ path }) => `Has a newer value: ${withoutControls(path)}\n`).join(""));
  const answer = await terminal.ask(
    `Replace ${kept.length} newer ${kept.length === 1 ? "value" : "values"}? Type "yes": `,
  );
  if (answer?.trim() !== "yes") return found;
  const names = kept.map(({ below }) => below);
  const replaced = new Map(
    (await recoverAll({ ...recovery, replaces: true }, names)).map((each) => [each.below, each]),
  );
  return found.map((each) => replaced.get(each.below) ?? each);
}

/** Sends batches. The secrets of one that is refused go one by one, which shows each refusal. */
async function recoverAll(recovery: Recovery, names: readonly string[]): Promise<readonly Outcome[]> {
  const { api, id, source, target } = recovery;
  const batches = new BatchWriter(api);
  const outcomes: Outcome[] = [];
  for (const batch of groupsOf(names, BATCH_WRITES)) {
    const paths = new Map(batch.map((below) => [endpoint(target, "data") + below, endpoint(source, "data") + below]));
    const results = await batches.recover({ id, mode: modeOf(recovery) }, paths);
    if (results !== undefined) {
      outcomes.push(...batch.map((below, i) => outcomeOf(recovery, below, results[i]?.data?.["found"])));
      continue;
    }
    for (const group of groupsOf(batch, RECOVERIES_AT_ONCE))
      outcomes.push(...(await Promise.all(group.map((below) => recoverSecret(recovery, below)))));
  }
  return outcomes;
}

function* groupsOf(names: readonly string[], size: number): Generator<readonly string[]> {
  for (let at = 0; at < names.length; at += size) yield names.slice(at, at + size);
}

/** The server compares and writes in one transaction. */
function modeOf({ plan, replaces }: Recovery): string {
  return plan ? "plan" : replaces ? "changed" : "missing";
}

/** `below` is the name of a secret in the folder, or empty for a single secret, whose refusal is an error. */
async function recoverSecret(recovery: Recovery, below: string): Promise<Outcome> {
  const { api, id, source, target } = recovery;
  const query = {
    recover_snapshot_id: `${id}:${modeOf(recovery)}`,
    ...(source !== target && { recover_source_path: endpoint(source, "data") + below }),
  };
  const request = { method: "PUT", path: endpoint(target, "data") + below, query } as const;
  const response = await api.call(request, below === "" ? [404] : [400, 403, 404]);
  const { status, json, refusal } = response;
  if (status === 400) {
    // The snapshot was listed a moment ago.
    if (refusal?.subcode !== "unknown_snapshot") throw api.failure(request, response);
    throw new RemoteError("The snapshot was unloaded. Load it again, and repeat the command.", 400);
  }
  if (status === 403 || status === 404) return outcomeOf(recovery, below, status === 404 ? "absent" : "denied");
  return outcomeOf(recovery, below, json?.data?.["found"]);
}

function outcomeOf({ target, replaces }: Recovery, below: string, found: unknown): Outcome {
  const place = { below, path: target.mount + target.name + below };
  if (found === "absent" || found === "denied") return { ...place, result: found };
  if (found === "different") return { ...place, result: replaces ? "replaced" : "kept" };
  return { ...place, result: found === "equal" ? "equal" : "recovered" };
}

function pathsOf(outcomes: readonly Outcome[], ...results: readonly Outcome["result"][]): readonly string[] {
  return outcomes.filter(({ result }) => results.includes(result)).map(({ path }) => path);
}

function textOf(outcomes: readonly Outcome[], { plan }: { readonly plan: boolean }): string {
  const labels = {
    recovered: plan ? "Would recover" : "Success! Recovered",
    replaced: plan ? "Would replace a newer value" : "Success! Replaced a newer value",
    kept: plan ? "Would keep a newer value" : "Kept a newer value",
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
