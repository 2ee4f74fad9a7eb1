/** `cut-over`: makes this cluster the one that revokes and rotates, unless a gap or the old server stands in the way. */

import { type Verdict, verdictOf } from "@strongroom/runtime";
import { nodeClock } from "@strongroom/runtime/node";
import { Failures, inventoryOf, listed, type PacedApi, put, reasonLines, Selection } from "@strongroom/transfer";
import { EXIT, LocalError, RemoteError } from "../errors.ts";
import type { Context } from "../input/context.ts";
import { FORMAT_FLAG, type Format } from "../output/format.ts";
import { print } from "../output/output.ts";
import { EXIT_INCOMPLETE } from "../output/verdict.ts";
import { type LastImport, lastImport } from "./bridge/last-import.ts";
import { checkOrder, type ImportStatus } from "./bridge/move-order.ts";
import { type BridgeReport, dependenceText, hazardsOf, storedReport } from "./bridge/report.ts";
import { requireCutOverRight } from "./bridge/rights.ts";
import { type Command, defineApiCommand } from "./common/api-command.ts";
import { transferApi } from "./common/transfer-api.ts";
import { LAST_IMPORT_FLAGS } from "./transfer-command.ts";

const isPausable = (kind: Partial<Record<"pauses" | "resumePath" | "schedulesRoot", unknown>>): boolean =>
  kind.pauses === true || kind.schedulesRoot === true || kind.resumePath !== undefined;

export const cutOver: Command = defineApiCommand({
  usage: "[options] [URL]",
  description: `Makes this cluster the one that revokes and rotates, in this namespace and below it. Imported static roles and schedules for rotate-root begin a new period. After \`import -complete\`, this cluster also takes the leases, and rotates each static role that has become due at the old server since.

With the URL of the old server, it ends a complete move in one step. Cut off the clients first. It imports for the last time, as \`import -complete -delete\` does, seals the active node and each one that takes over, and cuts over. It refuses if it sees a client's write after its snapshot. After an interruption, repeat it. The source's token, from VAULT_REMOTE_TOKEN or a prompt, also needs update and sudo on sys/seal.

The command seals and takes over nothing while there is a gap that no bridge serves: mend it, or run \`bridge dismiss\`. A complete move is cut over as a whole, and only while no node of the old server can become active.

After a plain import the old server keeps running. So first delete the static roles there, and set disable_automated_rotation: two servers that rotate one password lock each other's clients out. If the old server may have rotated since the last \`import -replace\`, add -rotate. Vault deletes the access key of an AWS role with the role. So add -rotate for those, and delete them there once the clients have read their new keys.

The token needs sudo on sys/bridge, and for a complete move on sys/move and sys/move/cut-over.

Exit codes, also of -plan: 0 if nothing stands in the way, 3 if something does or could not be seen, 1 and 2 for errors.

  strongroom cut-over https://old-vault:8200
  strongroom cut-over -plan
  strongroom cut-over -only=database/`,
  flags: {
    ...FORMAT_FLAG,
    plan: { kind: "switch", help: "List the roles, schedules and gaps, and change nothing." },
    only: { kind: "list", value: "PATH", help: "Only this mount or namespace. May be given more than once." },
    rotate: { kind: "switch", help: "Also rotate each static role now." },
    "assume-stopped": {
      kind: "switch",
      help: "Take the nodes of the old server that do not answer as stopped. One that answers unsealed still refuses.",
    },
    "accept-old-snapshot": { kind: "switch", help: "Cut over although the snapshot is more than an hour old." },
    ...LAST_IMPORT_FLAGS,
  },
  async run(context, { flags, format, positional: [url], readConnection }) {
    const connection = readConnection();
    const api = transferApi(connection, 0);
    refuseMisplaced(flags, url);
    const last: LastImport =
      url === undefined ? { sealed: 0 } : await lastImport({ context, flags, url, connection, api });
    if (last.verdict !== undefined) return endEarly(context, format, { ...last, verdict: last.verdict }, flags.plan);
    const selection = new Selection(flags.only);
    const { items, unread } = await inventoryOf(api, selection, isPausable);
    selection.requireMatches();
    const paused = [...items.values()].filter(({ kind, body }) => isPausable(kind) && body["paused"] === true);
    const bridge = await storedReport(api, flags.only).catch((error: unknown) => {
      if (error instanceof RemoteError && (error.status === 403 || error.status === 404)) return undefined;
      throw error;
    });
    const move = bridge?.move_open === true ? await openMove(api, selection) : undefined;
    if (move !== undefined && url === undefined) await requireCutOverRight(api);
    const order =
      move &&
      (await checkOrder(move, {
        nowMs: nodeClock.wallMs(),
        assumeStopped: flags["assume-stopped"],
        acceptOldSnapshot: flags["accept-old-snapshot"],
        sealed: last.sealed,
      }));
    const verdict = readiness(bridge, order?.verdict);
    const acts = !flags.plan && verdict.answer === "yes";
    if (acts && move !== undefined) {
      await api.call({ method: "PUT", path: "sys/move/cut-over", inRoot: true }).catch((error: unknown) => {
        context.terminal.error(sealedText(last));
        throw error;
      });
    }
    // An earlier run may have ended the move, and left roles paused.
    const proven = move ?? (paused.length > 0 ? await endedMove(api) : undefined);
    const due = paused.map(({ path }) => path).filter((path) => proven !== undefined && isDue(proven, api, path));
    const failures = new Failures(unread);
    for (const { kind, path, mount, name } of acts ? paused : []) {
      await failures.attempt(path, async () => {
        await put(api, kind.resumePath?.({ path }) ?? path, { paused: false });
        // The old server still needs a root credential to revoke its leases.
        if ((flags.rotate || due.includes(path)) && kind.pauses && !kind.resumePath)
          await put(api, `${mount}rotate-role/${name}`, {});
      });
    }
    const roles = paused.map(({ path }) => path).filter((path) => !failures.reasons.has(path));
    const data = {
      [acts ? "resumed" : "paused"]: roles,
      due,
      failed: Object.fromEntries(failures.reasons),
      bridge: bridge ?? null,
      ready: verdict,
      ...(order && { old_server: order.seen }),
    };
    const table = (): string =>
      (paused.length === 0 ? "No static role or schedule is paused.\n" : "") +
      listed(acts ? "Rotating here from now on" : "Paused", roles, roles.length) +
      listed(`Due since the last import, so the cut-over ${acts ? "rotates" : "would rotate"} them`, due, due.length) +
      listed("The old server", order?.seen ?? []) +
      listed("Failed", reasonLines(failures.reasons)) +
      (acts && move !== undefined ? "\nThis cluster renews and revokes the leases now. Switch the address.\n" : "");
    await print(context, format, { body: { data }, table });
    if (format === "table")
      context.terminal.error(obstaclesText(bridge, order?.verdict, { verdict, plans: flags.plan }));
    if (verdict.answer === "yes") return failures.reasons.size === 0 ? EXIT.ok : EXIT.remote;
    context.terminal.error(sealedText(last));
    return EXIT_INCOMPLETE;
  },
});

/** Throws `LocalError`. */
function refuseMisplaced(flags: Readonly<Record<string, unknown>>, url: string | undefined): void {
  const isGiven = (name: string): boolean => [flags[name]].flat().some(Boolean);
  if (url === undefined) {
    const misplaced = Object.keys(LAST_IMPORT_FLAGS).find(isGiven);
    if (misplaced !== undefined) throw new LocalError(`-${misplaced} needs the URL of the old server.`);
  } else if (isGiven("only")) throw new LocalError("A complete move is cut over as a whole: remove -only.");
}

/** Reports a plan, or the reason for which the last import was not the last. */
async function endEarly(context: Context, format: Format, last: Required<LastImport>, plans: boolean): Promise<number> {
  const { verdict } = last;
  await print(context, format, { body: { data: { ready: verdict } }, table: () => "" });
  if (verdict.answer === "yes") return EXIT.ok;
  const untouched = plans || last.sealed > 0 ? "" : "This command has sealed no node of the old server.\n";
  context.terminal.error(listed("In the way", verdict.reasons) + endingText(plans) + untouched + sealedText(last));
  return EXIT_INCOMPLETE;
}

function sealedText({ sealed }: LastImport): string {
  return sealed === 0
    ? ""
    : `This command has sealed ${sealed} of the old server's nodes. Unseal them to go back, or if a new import needs them.\n`;
}

function endingText(plans: boolean): string {
  return plans ? "\nThe cut-over would be refused.\n" : "\nNothing was cut over.\n";
}

/** Returns the open move, if the cut-over concerns it. Throws `LocalError` if it concerns only a part. */
async function openMove(api: PacedApi, selection: Selection): Promise<ImportStatus | undefined> {
  const move = (await api.call({ method: "GET", path: "sys/move", inRoot: true })).json
    ?.data as unknown as ImportStatus;
  const own = api.inNamespace ? `${api.namespace}/` : "";
  const places = selection.isEverything ? [own] : selection.places.map((place) => own + place);
  if (places.some((place) => move.namespace.startsWith(place))) return move;
  if (!places.some((place) => place.startsWith(move.namespace))) return undefined;
  const where = move.namespace === "" ? "the root namespace" : `the namespace ${move.namespace}`;
  throw new LocalError(`A complete move is cut over as a whole: run the command in ${where}, without -only.`);
}

/** Returns the move that was cut over, if the token may see it. */
async function endedMove(api: PacedApi): Promise<ImportStatus | undefined> {
  const { json } = await api.call({ method: "GET", path: "sys/move", inRoot: true }, [403, 404]);
  return json?.data?.["state"] === "cut-over" ? (json.data as unknown as ImportStatus) : undefined;
}

/** True if the old server may have given the static role a credential that the last import has not seen. */
function isDue({ namespace, proof, cut_over_time: end }: ImportStatus, api: PacedApi, path: string): boolean {
  const whole = api.inNamespace ? `${api.namespace}/${path}` : path;
  const time = whole.startsWith(namespace) ? proof?.rotations[whole.slice(namespace.length)] : undefined;
  return time !== undefined && Date.parse(time) <= (end ? Date.parse(end) : nodeClock.wallMs());
}

function readiness(bridge: BridgeReport | undefined, order: Verdict | undefined): Verdict {
  const { against = [], doubts = [NOT_EXAMINED] } = bridge === undefined ? {} : hazardsOf(bridge);
  return verdictOf({
    against: [...against, ...(order?.answer === "no" ? order.reasons : [])],
    doubts: [...doubts, ...(order?.answer === "unknown" ? order.reasons : [])],
  });
}

const NOT_EXAMINED = "The gaps were not examined: that needs read and sudo on sys/bridge";

function obstaclesText(
  bridge: BridgeReport | undefined,
  order: Verdict | undefined,
  { verdict, plans }: { readonly verdict: Verdict; readonly plans: boolean },
): string {
  const steps = order === undefined || order.answer === "yes" ? [] : order.reasons;
  return (
    (bridge === undefined ? `\n${NOT_EXAMINED}.\n` : dependenceText(bridge)) +
    listed("Before the cut-over", steps, steps.length) +
    (verdict.answer === "yes" ? "" : endingText(plans))
  );
}
