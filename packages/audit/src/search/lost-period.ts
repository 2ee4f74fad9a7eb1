/** Reads what a cluster has recorded between its backup and the restore of that backup, and finds what the files lack of it. */
import type { AuditHeads } from "../signing/heads.ts";
import { parseRecord } from "../stream/chain.ts";
import { RECORD_START } from "./collector.ts";
import { Coverage } from "./coverage.ts";
import { TIME_LENGTH } from "./page.ts";
import { readFiles } from "./search-files.ts";

/** Times are ISO texts with milliseconds. */
export interface LostPeriod {
  readonly backupTime: string;
  readonly restoreTime: string;
  /** The heads of the restored cluster, which know the streams that were open at the backup. */
  readonly heads: AuditHeads;
  /** The ids of the members at the backup, if they are known. A node that had left can have served nothing since. */
  readonly members?: readonly string[] | undefined;
}

/** A time for which there are no records. */
export interface Silence {
  /** A node or a stream. */
  readonly source: string;
  readonly time: string;
  readonly message: string;
  /** Records are known to be missing. Otherwise the node may just have stopped. */
  readonly isLoss: boolean;
}

export interface Survey {
  /** The streams of the old cluster. */
  readonly streams: ReadonlySet<string>;
  readonly silences: readonly Silence[];
}

interface ControlRecord {
  readonly time: string;
  readonly stream: string;
  readonly node?: string;
  readonly key?: string;
  readonly after?: readonly { readonly stream: string }[];
}

const TIME_END = RECORD_START.length + TIME_LENGTH;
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
    for (const line of linesOf(lines)) {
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
  const lost = (source: string, message: string): Silence => ({ source, time: backupTime, message, isLoss: true });
  const streams = new Set(spans.keys());
  if (spans.size === 0) {
    const whose = foreign.size === 0 ? "" : " of this cluster";
    return {
      streams,
      silences: [lost("all nodes", `there are no records${whose} from ${backupTime} to ${restoreTime}`)],
    };
  }
  const known = new Map(heads.streams.map((one) => [one.stream, one]));
  const left = heads.streams.filter(({ member }) => members?.every((id) => !member.endsWith(`/${id}`)));
  const departed = new Set(left.map(({ stream }) => stream));
  const open = heads.streams.filter(({ stream, end, time }) => !end && time < restoreTime && !departed.has(stream));
  const later = starts.filter(({ stream, time }) => streams.has(stream) && time > backupTime);
  const named = later
    .flatMap(({ after = [] }) => after.map(({ stream }) => stream))
    .filter((stream) => !known.has(stream));
  const absent = [...new Set([...open.map(({ stream }) => stream), ...named])].filter((stream) => !streams.has(stream));
  const lastTimes = new Map<string, string>();
  for (const [stream, { lastTime }] of spans) {
    const node = nodes.get(stream) ?? stream;
    if (!departed.has(stream) && lastTime > (lastTimes.get(node) ?? "")) lastTimes.set(node, lastTime);
  }
  const silences = [
    ...absent.map((stream) => {
      const whose = nodes.has(stream) ? ` of the node ${nodes.get(stream)}` : "";
      return lost(
        stream,
        `the files lack the stream ${stream}${whose}, which may have records from ${backupTime} to ${restoreTime}`,
      );
    }),
    ...coverage.gaps({ since: backupTime, until: "" }).map(({ message }, i) => lost(`gap-${i + 1}`, message)),
    ...[...lastTimes].map(([node, time]) => ({
      source: node,
      time,
      message:
        time < restoreTime
          ? `there are no records of ${node} from ${time < backupTime ? backupTime : time} to ${restoreTime}`
          : `${node} still ran after the restore, and its records end at ${time}`,
      isLoss: false,
    })),
  ];
  return { streams, silences };
}

/** Calls `onRecord` for the records of `streams` from the time `since` on, in the order of the files. */
export function readStreams(
  paths: readonly string[],
  { streams, since }: { readonly streams: ReadonlySet<string>; readonly since: string },
  onRecord: (record: object) => void,
): Promise<void> {
  return readFiles(paths, (lines) => {
    for (const line of linesOf(lines)) {
      if (line.toString("latin1", RECORD_START.length, TIME_END) < since) continue;
      const record = parseRecord(line.toString()) as { readonly stream?: string } | undefined;
      if (streams.has(record?.stream ?? "") && record !== undefined) onRecord(record);
    }
  });
}

function* linesOf(lines: Buffer): Generator<Buffer> {
  for (let [start, end] = [0, lines.indexOf(0x0a)]; end >= 0; end = lines.indexOf(0x0a, start)) {
    yield lines.subarray(start, end);
    start = end + 1;
  }
}
