/**
 * Accounts for the records that no member can give: those of nodes that have left, do not answer, or were set back. The archive
 * has them up to each node's mark, and the rest is a gap (ADR 135). A cluster without such nodes reads no store.
 */
import {
  type ArchiveListing,
  currentMark,
  type FoundMark,
  MARK_MS,
  memberOfSeries,
  type SearchedSeries,
  type SearchGap,
  type SearchQuery,
} from "@strongroom/audit";
import type { CoreServices } from "@strongroom/core/endpoint";
import { toUuid } from "@strongroom/runtime";
import { type Departures, type KnownNode, noteNode, readDepartures } from "./departed-members.ts";

/** A member of the cluster, and what it has said of its own records. */
export type PresentNode = { readonly id: string; readonly name: string } & (
  | { readonly state: "answered" }
  /** The archive has records up to this time that the member has lost. */
  | { readonly state: "set back"; readonly untilMs: number }
  | { readonly state: "silent"; readonly gap: SearchGap }
);

export interface AbsentNode {
  readonly name: string;
  /** `removed` from this cluster, `former` member of one before a restore, or still `present`. */
  readonly kind: "present" | "removed" | "former";
  /** The current series comes first. */
  readonly series: readonly (FoundMark & SearchedSeries)[];
  readonly gaps: readonly SearchGap[];
}

export interface AbsentRecords {
  readonly nodes: readonly AbsentNode[];
  /** The gaps that belong to no node. */
  readonly gaps: readonly SearchGap[];
  /** Says for each store that could not be read why. */
  readonly failures: readonly string[];
  readonly clusterIds: Departures["clusterIds"];
}

/** The asked period, and the present. */
interface Period {
  readonly sinceMs: number;
  readonly untilMs: number;
  readonly nowMs: number;
  readonly retentionMs: number;
  /** False if the search selects only requests that were served. */
  readonly selectsRefused: boolean;
}

/** A node commits its heads only every few seconds, and may serve until its removal has reached it. */
const UNREPORTED_MS = 15_000;
const NOTHING_LISTED: ArchiveListing = { marks: [], unreadable: [], failures: [] };

export async function absentRecords(
  services: Pick<CoreServices, "dependencies" | "namespaceKeys">,
  members: readonly PresentNode[],
  { since, until, only }: Pick<SearchQuery, "since" | "until" | "only">,
): Promise<AbsentRecords> {
  const { auditArchive, barrier, clock } = services.dependencies;
  const period: Period = {
    sinceMs: since === "" ? 0 : Date.parse(since),
    untilMs: until === "" ? Number.POSITIVE_INFINITY : Date.parse(until),
    nowMs: clock.wallMs(),
    retentionMs: auditArchive.retentionMs,
    selectsRefused: only === undefined,
  };
  const { nodes: known, restoresMs, clusterIds } = await readDepartures(services);
  const restoredMs = restoresMs.at(-1) ?? 0;
  const others = () => [...known].filter(([id]) => !members.some((member) => member.id === id));
  const unheard = members.filter((each) => each.state === "silent" || isSetBack(each, period));
  const hasLeft = restoredMs > period.sinceMs || others().some(([, node]) => goneMs(node, restoresMs) > period.sinceMs);
  const listing = hasLeft || unheard.length > 0 ? await auditArchive.list() : NOTHING_LISTED;

  const ownId = toUuid(barrier.clusterId);
  // Another cluster is a part of this one's past only if it has begun before the last restore.
  const marks = listing.marks.filter(
    ({ mark }) => mark.clusterId === ownId || restoredMs > Math.max(period.sinceMs, mark.restoredMs),
  );
  for (const found of marks) noteMark(known, found);
  if (restoredMs > period.sinceMs) for (const id of listing.unreadable) noteNode(known, id, { memberMs: restoredMs });
  const marksOf = Map.groupBy(marks, ({ mark }) => memberOfSeries(mark.series));
  const hasFormer = marks.some(({ mark }) => mark.clusterId !== ownId);

  const present = unheard.map((member) => presentNode(member, known.get(member.id), marksOf.get(member.id), period));
  const departed = others().flatMap(([id, node]): AbsentNode | [] => {
    const [own = [], endMs] = [marksOf.get(id), goneMs(node, restoresMs, marksOf.has(id))];
    const isFormer = own[0] ? own[0].mark.clusterId !== ownId : (node.removedMs ?? node.memberMs) <= restoredMs;
    // One gap stands for all nodes of a former cluster that has archived nothing.
    if (isFormer && !hasFormer) return [];
    const account = departedNode({ ...node, name: node.name ?? `id-${id}` }, own, endMs, period);
    return { ...account, kind: isFormer ? "former" : "removed" };
  });
  const message = `the cluster was restored at ${isoOf(restoredMs)}, and no store of its backup schedules has earlier records`;
  const gaps = hasFormer || restoredMs <= period.sinceMs ? [] : [departureGap("", message, restoredMs, period)];
  return { nodes: [...present, ...departed], gaps, failures: listing.failures, clusterIds };
}

/** Returns all members as if they had answered, so that `absentRecords` accounts only for nodes that have left. */
export async function answeringMembers({ dependencies }: Pick<CoreServices, "dependencies">): Promise<PresentNode[]> {
  const { members } = await dependencies.cluster.status();
  return members.map(({ nodeId, name }) => ({ id: String(nodeId), name, state: "answered" }));
}

function isSetBack(member: PresentNode, { sinceMs }: Period): boolean {
  return member.state === "set back" && member.untilMs > sinceMs;
}

/** A mark also names the members that have joined after the restored moment. */
function noteMark(known: Map<string, KnownNode>, { mark }: FoundMark): void {
  noteNode(known, memberOfSeries(mark.series), { name: mark.node, memberMs: mark.untilMs });
  for (const { id, name, unsealedMs, leftMs } of mark.members)
    noteNode(known, id, { name, unsealedMs, memberMs: leftMs ?? mark.untilMs, removedMs: leftMs });
}

/** Returns the time after which a node has served nothing. One that has outlived the last restore may have until its next mark. */
function goneMs({ removedMs, memberMs }: KnownNode, restoresMs: readonly number[], hasMark = false): number {
  if (removedMs !== undefined) return removedMs + UNREPORTED_MS;
  return restoresMs.find((ms) => ms >= memberMs) ?? memberMs + (hasMark ? MARK_MS : UNREPORTED_MS);
}

function departedNode(
  node: KnownNode & { readonly name: string },
  marks: readonly FoundMark[],
  endMs: number,
  period: Period,
): Omit<AbsentNode, "kind"> {
  const { name } = node;
  const current = currentMark(marks);
  if (current === undefined) {
    const message = `its records before ${isoOf(endMs)} have left the cluster, with a removal or a recovery`;
    return { name, series: [], gaps: endMs > period.sinceMs ? [departureGap(name, message, endMs, period)] : [] };
  }
  const { untilMs, retentionMs } = current.mark;
  const earlier = earlierSeries(current, marks, period);
  const isOpen = !hasEnded(current, node) && overlaps(period, untilMs, endMs);
  const fate = current.mark.isCopy ? "belonged to a copy of the cluster" : "has left the cluster";
  const message = `it ${fate}, and its records from ${isoOf(untilMs)} to ${isoOf(Math.min(endMs, period.nowMs))} were not archived`;
  return {
    name,
    series: [{ ...current, oldestMs: period.nowMs - retentionMs }, ...earlier.series],
    gaps: [...earlier.gaps, ...(isOpen ? [departureGap(name, message, endMs, { ...period, retentionMs })] : [])],
  };
}

function presentNode(
  member: PresentNode,
  node: KnownNode | undefined,
  marks: readonly FoundMark[] | undefined,
  period: Period,
): AbsentNode {
  const account = { name: member.name, kind: "present" } as const;
  const current = currentMark(marks ?? []);
  if (current === undefined) {
    const message = "its disk was set back, and the archive with the records that it has lost cannot be read";
    const gap = member.state === "silent" ? member.gap : ({ node: member.name, kind: "missing", message } as const);
    return { ...account, series: [], gaps: [gap] };
  }
  const earlier = earlierSeries(current, marks ?? [], period);
  if (member.state !== "silent") return { ...account, ...earlier };
  const series = [{ ...current, oldestMs: 0 }, ...earlier.series];
  const gaps = [...earlier.gaps];
  const { gap } = member;
  const { untilMs } = current.mark;
  if (period.untilMs <= untilMs) return { ...account, series, gaps };
  if (!hasEnded(current, node))
    gaps.push({ ...gap, message: `${gap.message}, and its records after ${isoOf(untilMs)} are not archived` });
  else if (gap.kind === "sealed" && period.selectsRefused) {
    const message = `it is sealed, and the requests that it has refused since ${isoOf(untilMs)} are not archived`;
    gaps.push({ ...gap, kind: "counted", message });
  }
  return { ...account, series, gaps };
}

/** A closing mark counts unless the node is known to have been unsealed later, as it may be while the store is away. */
function hasEnded({ mark }: FoundMark, node: KnownNode | undefined): boolean {
  return mark.isClosed && (node?.unsealedMs ?? 0) <= mark.untilLogMs + UNREPORTED_MS;
}

/** Returns the series that a node has left behind when its disk was set back. */
function earlierSeries(
  { mark }: FoundMark,
  marks: readonly FoundMark[],
  period: Period,
): Pick<AbsentNode, "series" | "gaps"> {
  const series: (FoundMark & SearchedSeries)[] = [];
  const gaps: SearchGap[] = [];
  for (const { series: id, fromMs, toMs } of mark.earlier) {
    const found = marks.find((each) => each.mark.series === id);
    if (found !== undefined) series.push({ ...found, oldestMs: period.nowMs - found.mark.retentionMs });
    const span = found === undefined ? `before ${isoOf(toMs)}` : `from ${isoOf(fromMs)} to ${isoOf(toMs)}`;
    const message = `its audit directory has lost records, and those ${span} may not be archived`;
    if (overlaps(period, found === undefined ? 0 : fromMs, toMs))
      gaps.push(departureGap(mark.node, message, toMs, { ...period, retentionMs: mark.retentionMs }));
  }
  return { series, gaps };
}

function overlaps({ sinceMs, untilMs }: Period, fromMs: number, toMs: number): boolean {
  return fromMs < toMs && toMs > sinceMs && fromMs < untilMs;
}

/** Records that their node would have deleted by now are not missing. */
function departureGap(node: string, message: string, endMs: number, { nowMs, retentionMs }: Period): SearchGap {
  if (endMs + retentionMs >= nowMs) return { node, kind: "departed", message };
  return { node, kind: "expired", message: `records before ${isoOf(endMs)} have expired` };
}

function isoOf(ms: number): string {
  return new Date(ms).toISOString();
}
