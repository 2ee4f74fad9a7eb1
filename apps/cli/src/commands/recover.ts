import { NEEDS_APPROVAL } from "@strongroom/workflows/plan-check";
import { EXIT, LocalError, RemoteError } from "../errors.ts";
import { type KvPath, kvPath, MOUNT_FLAG } from "../http/kv-path.ts";
import type { ServerApi } from "../http/server-api.ts";
import type { Terminal } from "../input/terminal.ts";
import { FORMAT_FLAG } from "../output/format.ts";
import { print } from "../output/output.ts";
import { withoutControls } from "../output/stream-output.ts";
import { EXIT_INCOMPLETE } from "../output/verdict.ts";
import { type Command, defineApiCommand } from "./common/api-command.ts";
import { bodyOf, explanationOf, needsApproval, type Outcome, pathsOf, textOf } from "./recover/outcomes.ts";
import { type Recovery, recoverAll, recoverFolder, recoverSecret } from "./recover/requests.ts";

const NOT_RECOVERED =
  "Not recovered: history, shares, protections, rotations, references and marks. Set up again those that were deleted too.\n";

export const recover: Command = defineApiCommand({
  usage: "[options] -snapshot-id=ID PATH",
  description: `Writes a secret of a loaded snapshot back to the cluster, on a mount with versions as a new version. The token needs the recover capability on the secret's path. Load the snapshot with: strongroom operator raft snapshot load

PATH may be a folder, which also needs list. With -yes, a folder must end in a slash.

It writes only what is missing. A secret that has a newer value is listed and kept, and the exit code is 3. At a terminal the command offers to replace such values, and -yes does so at once. History, shares, protections, rotations, references and marks do not come back.

A secret that is refused does not stop the others, and the exit code is 2, also for a plan. Where a write needs approval, -approval-reason files one request for each secret, and the exit code is 3.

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
  async run(context, { connect, readConnection, flags, format, positional }) {
    const [typed = ""] = positional;
    const { "snapshot-id": id, from = typed, plan, "missing-only": missingOnly } = flags;
    if (!id)
      throw new LocalError("Name the snapshot with -snapshot-id. See: strongroom list sys/storage/raft/snapshot-load");
    const isFolder = typed.endsWith("/") || from.endsWith("/");
    const api = connect({ isBulk: true, approval: undefined });
    const holding = readConnection().approval && connect({ isBulk: true });
    const replaces = flags.yes && !missingOnly;
    const attempt = async (asFolder: boolean) => {
      const spelled = (path: string): string => (asFolder ? path.replace(/\/?$/, "/") : path);
      const target = await locate(api, spelled(typed), flags.mount);
      const source = from === typed ? target : await locate(api, spelled(from), flags.mount);
      const recovery = { api, holding, id, target, source, plan, replaces };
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
    const has = (...results: readonly Outcome["result"][]): boolean => pathsOf(outcomes, ...results).length > 0;
    await print(context, format, { body: bodyOf(outcomes), table: () => textOf(outcomes, { plan }) });
    if (!plan && has("recovered", "replaced")) context.terminal.error(NOT_RECOVERED);
    context.terminal.error(explanationOf(outcomes));
    if (outcomes.some(needsApproval)) api.warn(NEEDS_APPROVAL);
    const isIncomplete = has("kept") && !isDecided;
    if (isIncomplete)
      context.terminal.error("Newer values were kept. -yes replaces them, and -missing-only accepts that.\n");
    if (has("denied")) return EXIT.remote;
    if (has("held")) return EXIT.held;
    return isIncomplete ? EXIT_INCOMPLETE : EXIT.ok;
  },
});

/** Accepts the paths of the API and those of the kv commands. A folder's name is empty or ends in a slash. */
async function locate(api: ServerApi, typed: string, mountFlag: string | undefined): Promise<KvPath> {
  const found = await kvPath(api, typed, mountFlag, "either-form");
  const isFolder = typed.endsWith("/");
  const section = isFolder ? /^(?:data|metadata)\// : /^data\//;
  const name = found.versioned && mountFlag === undefined ? found.name.replace(section, "") : found.name;
  return { ...found, name: isFolder && name !== "" && !name.endsWith("/") ? `${name}/` : name };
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
