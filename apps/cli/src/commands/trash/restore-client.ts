/** The command `trash restore -since -by`, which undoes all deletions of one client. */
import type { FoundRequest } from "@strongroom/audit";
import { NEEDS_APPROVAL } from "@strongroom/workflows/plan-check";
import { EXIT, RemoteError } from "../../errors.ts";
import type { Context } from "../../input/context.ts";
import { counted } from "../../output/counted.ts";
import { print } from "../../output/output.ts";
import { withoutControls } from "../../output/stream-output.ts";
import { EXIT_INCOMPLETE } from "../../output/verdict.ts";
import { linesOf } from "../common/shared-folder.ts";
import { deletesVersion, writesOf } from "./client-writes.ts";
import { RestoreRun, type RunOptions } from "./restore-run.ts";
import { reasonOf } from "./restore-text.ts";
import type { PlacedEntry, Trash } from "./trash-access.ts";
import { secretOf, undeletePath, undeleteVersion } from "./undelete-version.ts";

interface Client {
  readonly since: string;
  readonly by: string;
}

/** What is known so far. The trash of a deleted namespace can be read only once that is back. */
interface Findings {
  readonly entries: PlacedEntry[];
  readonly writes: Map<string, FoundRequest>;
  readonly gaps: Set<string>;
}

const NAMESPACES = "sys/namespaces/";
const MOUNTS = "sys/mounts/";

export async function restoreOfClient(context: Context, trash: Trash, options: RunOptions & Client): Promise<number> {
  const run = new RestoreRun(context, trash, options);
  // The search comes first, because it names the candidates of an ambiguous name.
  const search = await writesOf(trash.server, options.by, { since: options.since, until: "" });
  const client = { by: options.by, since: await trash.startOf(options.since) };
  const found: Findings = { entries: [], writes: byId(search.writes), gaps: new Set(search.gaps) };
  const planned = run.newest(await entriesWithin(trash, "", client, found));
  if (planned.length === 0 && search.isUnknown) {
    const name = withoutControls(JSON.stringify(client.by));
    throw new RemoteError(`The client ${name} is unknown. See who has deleted what with: strongroom trash list`, 200);
  }
  const isRestorable = await run.showPlan(planned);
  const deleted = planned.flatMap(namespaceOf);
  const isInside = ({ operation, path }: FoundRequest): boolean =>
    operation === "delete" && deleted.some((namespace) => path.startsWith(namespace));
  const later = otherWrites(found).filter((each) => deletesVersion(each) || isInside(each));
  const isPossible = (await showLaterSteps(run, trash, later.toReversed(), planned)) && isRestorable;
  const listed = otherWrites(found).filter((each) => !later.includes(each));
  const remarks = remarksOn(run, listed, found);
  run.say(
    planned.length + later.length === 0
      ? [`The trash has no deletion by ${client.by} since ${client.since}.`, ...remarks]
      : remarks,
  );

  const runs = planned.length + later.length > 0 && (await run.mayRun());
  if (runs) await restoreAll(run, trash, planned, client, found);
  if (runs && deleted.length > 0 && search.period !== undefined) {
    // A tenant's search leaves out the namespaces that it has deleted.
    const again = await writesOf(trash.server, client.by, search.period).catch((error: unknown) => {
      // A restored role may have made the name ambiguous.
      if (!(error instanceof RemoteError) || error.status === 0) throw error;
      return { writes: [], gaps: [reasonOf(error)] };
    });
    for (const [id, write] of byId(again.writes)) found.writes.set(id, write);
    for (const gap of again.gaps) found.gaps.add(gap);
  }
  const { undeleted, failures } = await undeleteAll(run, trash, runs ? otherWrites(found) : [], client);
  const others = runs ? otherWrites(found).filter((each) => !undeleted.includes(each)) : listed;
  const left = remarksOn(run, others, found);
  const errors = [...run.failureLines(), ...failures];
  context.terminal.error(linesOf(errors));
  if (runs) {
    const undone = `Undid ${counted(run.restored.length + undeleted.length, "deletion")} by ${client.by}.`;
    run.say([errors.length + left.length === 0 ? `Success! ${undone}` : undone, ...left]);
  }
  const { restored, failed, superseded } = run;
  const data = {
    planned,
    restored,
    failed,
    superseded,
    undeleted,
    other_writes: others,
    not_searched: [...found.gaps],
  };
  await print(context, options.format, { body: { data }, table: () => "" });
  if (errors.length > 0 || (options.plan && !isPossible)) return EXIT.remote;
  return left.length === 0 ? EXIT.ok : EXIT_INCOMPLETE;
}

/** Returns the client's entries in a namespace and below it, those of a parent first, and adds them to `found`. */
async function entriesWithin(trash: Trash, namespace: string, client: Client, found: Findings): Promise<PlacedEntry[]> {
  const entries = [...(await trash.list(client, namespace))];
  for (const entry of entries) found.entries.push(entry);
  for (const child of await trash.children(namespace))
    for (const entry of await entriesOfChild(trash, child, client, found)) entries.push(entry);
  return entries;
}

/** A sealed or locked namespace is a gap. */
function entriesOfChild(trash: Trash, namespace: string, client: Client, found: Findings): Promise<PlacedEntry[]> {
  return entriesWithin(trash, namespace, client, found).catch((error: unknown) => {
    if (!(error instanceof RemoteError) || error.status === 0) throw error;
    // It is being deleted, and has an entry in its parent.
    if (error.refusal?.code !== "namespace_not_found") found.gaps.add(`the trash of ${namespace}: ${reasonOf(error)}`);
    return [];
  });
}

async function restoreAll(
  run: RestoreRun,
  trash: Trash,
  entries: readonly PlacedEntry[],
  client: Client,
  found: Findings,
): Promise<void> {
  const before = run.restored.length;
  await run.restore(entries);
  for (const namespace of run.restored.slice(before).flatMap(namespaceOf))
    await restoreAll(run, trash, run.newest(await entriesOfChild(trash, namespace, client, found)), client, found);
}

async function undeleteAll(
  run: RestoreRun,
  { server }: Trash,
  writes: readonly FoundRequest[],
  { since }: Client,
): Promise<{ readonly undeleted: readonly FoundRequest[]; readonly failures: readonly string[] }> {
  const [undeleted, failures]: [FoundRequest[], string[]] = [[], []];
  for (const request of writes.filter(deletesVersion).reverse()) {
    const version = await undeleteVersion(server, request, since).catch((error: unknown) => {
      if (!(error instanceof RemoteError) || error.status === 0) throw error;
      failures.push(`Not undeleted: ${secretOf(request)}: ${reasonOf(error)}`);
    });
    if (version === undefined) continue;
    undeleted.push(request);
    run.say([`Undeleted version ${version} of ${secretOf(request)}`]);
  }
  return { undeleted, failures };
}

/** Returns the writes that have no entry in the trash. */
function otherWrites({ entries, writes }: Findings): readonly FoundRequest[] {
  const kept = new Set(entries.map((entry) => entry.request_id));
  return [...writes.values()].filter((write) => !kept.has(write.request_id));
}

/** Returns false if an undelete would be refused. One in a mount or a namespace that is yet to return cannot be tried. */
async function showLaterSteps(
  run: RestoreRun,
  trash: Trash,
  steps: readonly FoundRequest[],
  planned: readonly PlacedEntry[],
): Promise<boolean> {
  const returning = planned.flatMap((entry) => [...namespaceOf(entry), ...mountOf(entry)]);
  const tried = steps.filter((step) => deletesVersion(step) && !returning.some((each) => step.path.startsWith(each)));
  // The run looks up the number of the version.
  const prospects = await trash.prospects(
    tried.map((step) => ({ namespace: "", operation: "update", path: undeletePath(step), body: { versions: [1] } })),
  );
  const prospectOf = new Map(tried.map((step, index) => [step, prospects[index]]));
  for (const step of steps) {
    const prospect = prospectOf.get(step);
    run.say([laterStep(step)]);
    if (prospect?.kind === "refused") run.say([`  Not possible now: ${prospect.reason}`]);
    if (prospect?.kind === "held") run.say([`  ${NEEDS_APPROVAL}`]);
  }
  return prospects.every(({ kind }) => kind !== "refused");
}

function laterStep(request: FoundRequest): string {
  return deletesVersion(request)
    ? `Undelete the deleted version of ${secretOf(request)}`
    : `Restore ${request.path}, if the trash of its namespace has it`;
}

/** Returns the lines about all that is not undone. */
function remarksOn(run: RestoreRun, others: readonly FoundRequest[], { gaps }: Findings): readonly string[] {
  const lines = others.map(({ time, operation, path, result }) => {
    const doubt = result === "unknown" ? " (its outcome is unknown)" : "";
    return `  ${time.slice(0, 19)}Z ${operation} ${path}${doubt}`;
  });
  return [
    ...run.supersededLines(),
    ...(lines.length === 0 ? [] : ["This command does not undo these other writes of the client:", ...lines]),
    ...[...gaps].map((gap) => `Not searched, so the client may have changed more: ${gap}.`),
  ];
}

/** Returns the path of the namespace that an entry is, or nothing. */
function namespaceOf({ namespace, path }: PlacedEntry): readonly string[] {
  return path.startsWith(NAMESPACES) ? [`${namespace}${path.slice(NAMESPACES.length)}/`] : [];
}

/** Returns the path of the secrets engine that an entry is, or nothing. */
function mountOf({ namespace, path }: PlacedEntry): readonly string[] {
  return path.startsWith(MOUNTS) ? [`${namespace}${path.slice(MOUNTS.length)}/`] : [];
}

function byId(writes: readonly FoundRequest[]): Map<string, FoundRequest> {
  return new Map(writes.map((write) => [write.request_id, write]));
}
