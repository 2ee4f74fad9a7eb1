/** Keeps the gaps at the destination in step with what an import finds (docs/formats/import-record.md). */

import { trimEnd } from "@strongroom/runtime";
import { refusalReason } from "../failures.ts";
import type { AccessReport } from "./compare-access.ts";
import { type FoundGap, findDivergences, findGaps } from "./find-gaps.ts";
import type { ImportRun } from "./import-run.ts";
import { mountPathOf } from "./inventory.ts";
import { put } from "./kind.ts";
import type { ImportOutcome } from "./outcome.ts";
import type { ImportPlan } from "./plan.ts";

/** The last segment of the gap that stands for an import which has begun. It concerns everything beside it. */
export const UNFINISHED = "unfinished-import";

/** The gap of a source that has changed since its snapshot. It lies in no mount, and a dismissal holds for one import. */
const OUTDATED = "snapshot";
const GAPS = "sys/import-record/gaps";
const GAPS_PER_REQUEST = 200;
const REASON_LENGTH_MAX = 2000;

interface Stored {
  readonly path: string;
  readonly state: "open" | "mended" | "dismissed";
  readonly reason: string;
  readonly source: string;
}

/** An import that is interrupted stores no other gap, so this one precedes its first write. */
export function markUnfinished({ run, selection }: ImportPlan): Promise<void> {
  const reason = "An import has not reached its end: repeat it";
  const places = selection.isEverything ? [""] : selection.places.map((place) => `${trimEnd(place, "/")}/`);
  const open = places.map((place) => ({ path: place + UNFINISHED, reason }));
  return attempt(run, () => send(run, sourceOf(run), "open", open));
}

/** Opens the gaps that the import has found, and withdraws those that it no longer finds in the places that it covers. */
export function storeGaps(plan: ImportPlan, outcome: ImportOutcome & { readonly access: AccessReport }): Promise<void> {
  const { run } = plan;
  return attempt(run, async () => {
    const listed = (await put(run.target, `${GAPS}/list`, {}))["gaps"] as readonly Stored[];
    const stored = new Map(listed.map((gap) => [gap.path, gap]));
    const { open, mended } = await findGaps(plan, outcome);
    const [own, ofSnapshot] = [sourceOf(run), `${sourceOf(run)} snapshot`];
    // Only an import with a snapshot can tell that such a gap is gone.
    const ofRows = run.snapshot === undefined ? [] : [...run.gaps.reported, ...findDivergences(plan, outcome)];
    const found = new Map([[own, merged(open)]]);
    if (run.snapshot !== undefined) found.set(ofSnapshot, merged(ofRows));
    const names = new Set([...found.values()].flatMap((gaps) => gaps.map(({ path }) => path)));
    const closes = mended.filter((path) => !names.has(path) && stored.get(path)?.state !== "mended");
    await send(run, own, "mended", closes);
    for (const [source, gaps] of found) {
      const opens = gaps.filter((gap) => isOpen(gap, stored.get(gap.path)));
      for (const { path, reason } of opens) run.gaps.open.set(path, reason);
      const bodies = opens.map(({ path, reason, mendedBy }) => ({ path, reason, mended_by: mendedBy }));
      await send(run, source, "open", bodies);
    }
    const covers = coverage(plan);
    const gone = listed.filter(({ path, state, source }) => state === "open" && found.has(source) && covers(path));
    const paths = gone.map(({ path }) => path).filter((path) => !names.has(path));
    await send(run, own, "withdrawn", paths);
  });
}

function isOpen({ path, reason, isUnentered }: FoundGap, stored: Stored | undefined): boolean {
  if (stored === undefined || stored.state === "open" || isUnentered === true || path === OUTDATED) return true;
  return stored.state === "mended" ? isUnentered === undefined : reason !== stored.reason;
}

/** Joins the gaps of one path. No single write mends them all. */
function merged(gaps: readonly FoundGap[]): readonly FoundGap[] {
  return [...Map.groupBy(gaps, ({ path }) => trimEnd(path, "/"))].map(([path, [first, ...others]]) => ({
    ...(others.length === 0 && first),
    path,
    reason: [first, ...others]
      .map((gap) => trimEnd(gap?.reason ?? "", "."))
      .join(". ")
      .slice(0, REASON_LENGTH_MAX),
  }));
}

function coverage({ run, selection }: ImportPlan): (path: string) => boolean {
  if (selection.isEverything) return () => true;
  const mounts = [...run.from.items.values()].filter(({ kind, selected }) => selected && kind.stage === "mount");
  const places = [OUTDATED, ...selection.places, ...mounts.map(mountPathOf), ...run.from.covered];
  const folders = places.map((place) => `${trimEnd(place, "/")}/`);
  return (path) => folders.some((folder) => `${path}/`.startsWith(folder));
}

async function send(
  { target, plans }: ImportRun,
  source: string,
  field: string,
  values: readonly unknown[],
): Promise<void> {
  for (let at = 0; !plans && at < values.length; at += GAPS_PER_REQUEST)
    await put(target, `${GAPS}/store`, { source, [field]: values.slice(at, at + GAPS_PER_REQUEST) });
}

function sourceOf({ clusterId, source }: ImportRun): string {
  return `${clusterId}/${source.namespace}`;
}

/** A plain import goes on with a warning if the destination refuses. */
async function attempt({ gaps, snapshot, addsOnly }: ImportRun, work: () => Promise<void>): Promise<void> {
  if (gaps.problem !== undefined || addsOnly) return;
  gaps.problem =
    (await (snapshot === undefined ? work().catch((error) => refusalReason(error, 500)) : work())) ?? undefined;
}
