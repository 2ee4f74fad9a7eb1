/** Reads what a cluster has recorded between its backup and the restore of that backup, and finds what the files lack of it. */
import type { AuditHeads } from "../signing/heads.ts";
import { parseRecord } from "../stream/chain.ts";
import { TIME_END, wholeLines } from "../stream/lines.ts";
import { numberOf } from "../stream/names.ts";
import { Coverage } from "./coverage.ts";
import { readFiles } from "./search-files.ts";

/** Times are ISO texts with milliseconds. */
export interface LostPeriod {
  readonly backupTime: string;
  readonly restoreTime: string;
  /** The heads of the restored cluster, which know the streams that were open at the backup. */
  readonly heads: AuditHeads;
  /** The ids of the members at the backup, if they are known. A node that had left can have served nothing since. */
  readonly members?: readonly string[] | undefined;
  /** Their names by id, if they are known. No two members have the same name. */
  readonly memberNames?: Readonly<Record<string, string>> | undefined;
}

/** A time whose records are known to be missing. */
export interface Silence {
  /** A member or a stream. */
  readonly source: string;
  /** The name of its node, if that is known. */
  readonly node?: string | undefined;
  readonly time: string;
  readonly message: string;
}

export interface OldStream {
  /** The stream's own name, if its node is unknown. */
  readonly node: string;
  /** The records up to this one are older than the backup, whatever their times say. Infinite if the stream had ended. */
  readonly backupSeq: number;
}

export interface Survey {
  /** The streams of the old cluster. */
  readonly streams: ReadonlyMap<string, OldStream>;
  readonly silences: readonly Silence[];
  /** The time of each node's last record. Only the operator knows whether that node has served requests later. */
  readonly lastRecords: ReadonlyMap<string, string>;
}

interface ControlRecord {
  readonly time: string;
  readonly stream: string;
  readonly node?: string;
  /** A stored record may lack it. */
  readonly node_id?: string;
  readonly key?: string;
  readonly after?: readonly { readonly stream: string }[];
}

const CONTROL = '","type":"stream"';

/** The files may also have the records of the restored cluster and of other clusters, which do not count. */
export async function surveyFiles(paths: readonly string[], period: LostPeriod): Promise<Survey> {
  const { backupTime, restoreTime, heads, members } = period;
  const coverage = new Coverage();
  const nodes = new Map(heads.streams.map(({ stream, node }) => [stream, node]));
  const foreign = new Set<string>();
  const starts: ControlRecord[] = [];
  await readFiles(paths, (lines) => {
    coverage.read(lines);
    for (const line of wholeLines(lines)) {
      if (line.toString("latin1", TIME_END, TIME_END + CONTROL.length) !== CONTROL) continue;
      const record = parseRecord(line.toString()) as ControlRecord | undefined;
      if (record?.node !== undefined) {
        nodes.set(record.stream, record.node);
        starts.push(record);
      }
      if (record?.key !== undefined && !heads.keys.some(({ id }) => id === record.key)) foreign.add(record.stream);
    }
  });
  for (const [stream, { firstTime }] of coverage.spans()) {
    if (foreign.has(stream) || firstTime >= restoreTime) coverage.forget(stream);
  }
  const spans = coverage.spans();
  const lost = (source: string, message: string, node?: string): Silence => ({
    source,
    node,
    time: backupTime,
    message,
  });
  const left = heads.streams.filter(({ member }) => members?.every((id) => !member.endsWith(`/${id}`)));
  const departed = new Set(left.map(({ stream }) => stream));
  const backupSeq = backupSeqs(period, departed, starts);
  const streams = new Map<string, OldStream>();
  for (const stream of spans.keys())
    streams.set(stream, { node: nodes.get(stream) ?? stream, backupSeq: backupSeq(stream) });
  if (spans.size === 0) {
    const whose = foreign.size === 0 ? "" : " of this cluster";
    return {
      streams,
      silences: [lost("all nodes", `there are no records${whose} from ${backupTime} to ${restoreTime}`)],
      lastRecords: new Map(),
    };
  }
  const known = new Set(heads.streams.map(({ stream }) => stream));
  const open = heads.streams.filter(({ stream, end, time }) => !end && time < restoreTime && !departed.has(stream));
  const later = starts.filter(({ stream }) => streams.get(stream)?.backupSeq === 0);
  const earlier = later.flatMap(({ after = [] }) => after.map(({ stream }) => stream));
  const named = earlier.filter((stream) => !known.has(stream));
  const absent = [...new Set([...open.map(({ stream }) => stream), ...named])].filter((stream) => !streams.has(stream));
  const lastRecords = new Map<string, string>();
  for (const [stream, { lastTime }] of spans) {
    const node = nodes.get(stream) ?? stream;
    if (!departed.has(stream) && lastTime > (lastRecords.get(node) ?? "")) lastRecords.set(node, lastTime);
  }
  const writers = new Set(starts.filter(({ stream }) => streams.has(stream)).map(({ node_id: id }) => id));
  const others = { ...period, members: members?.filter((id) => !writers.has(id)) };
  const silences = [
    ...unheardMembers(others, new Set([...streams.keys(), ...earlier, ...absent])).map(({ source, node }) =>
      lost(source, `the files may lack the records of the member ${node} from ${backupTime} to ${restoreTime}`, node),
    ),
    ...absent.map((stream) => {
      const whose = nodes.has(stream) ? ` of the node ${nodes.get(stream)}` : "";
      return lost(
        stream,
        `the files lack the stream ${stream}${whose}, which may have records from ${backupTime} to ${restoreTime}`,
        nodes.get(stream),
      );
    }),
    ...coverage
      .gaps({ since: backupTime, until: "" }, backupSeq)
      .map(({ message }, i) => lost(`gap-${i + 1}`, message)),
  ];
  return { streams, silences, lastRecords };
}

/**
 * Returns the members that have none of the streams in `heard`. A node begins a stream with its first request, so one that was
 * idle since its start has no open head. Names prove nothing, because a replacement can have the same one.
 */
function unheardMembers(period: LostPeriod, heard: ReadonlySet<string>): Record<"source" | "node", string>[] {
  return (period.members ?? []).flatMap((id) => {
    const own = period.heads.streams.filter(({ member }) => member.endsWith(`/${id}`));
    if (own.some(({ stream }) => heard.has(stream))) return [];
    const name = period.memberNames?.[id];
    return { source: name ?? `id-${id}`, node: name ?? own[0]?.node ?? id };
  });
}

/** Calls `onRecord` for the records of `streams`, in the order of the files. */
export function readStreams(
  paths: readonly string[],
  streams: Survey["streams"],
  onRecord: (record: object, stream: OldStream) => void,
): Promise<void> {
  return readFiles(paths, (lines) => {
    for (const line of wholeLines(lines)) {
      const record = parseRecord(line.toString());
      const stream = streams.get(String(record?.["stream"]));
      if (record !== undefined && stream !== undefined) onRecord(record, stream);
    }
  });
}

/**
 * Only a stream's own worker reports its head, so a restore leaves that as it was. A restored node with the old directory
 * reports ends too, so these count only in rows that have not changed since the backup. Both times are the log's.
 */
function backupSeqs(
  { backupTime, heads }: LostPeriod,
  departed: ReadonlySet<string>,
  starts: readonly ControlRecord[],
): (stream: string) => number {
  const unchanged = heads.streams.filter(({ time }) => time <= backupTime);
  const begun = new Set(unchanged.map(({ stream }) => stream));
  const ended = new Set(unchanged.filter(({ stream, end }) => end || departed.has(stream)).map(({ stream }) => stream));
  // The cluster forgets the oldest heads, but each stream names those that had ended when it began.
  for (const { stream, after = [] } of starts.toSorted((a, b) => numberOf(b.stream) - numberOf(a.stream)))
    if (begun.has(stream) || ended.has(stream)) for (const earlier of after) ended.add(earlier.stream);
  const seqs = new Map(heads.streams.map(({ stream, head }) => [stream, head?.seq]));
  return (stream) => (ended.has(stream) ? Number.POSITIVE_INFINITY : (seqs.get(stream) ?? 0));
}
