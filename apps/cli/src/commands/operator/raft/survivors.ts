/** Compares the nodes that are left of a cluster without a quorum. */
import { createReadStream, statSync } from "node:fs";
import { join } from "node:path";
import { DirectoryInUseError, inspectSnapshot, readStoppedNode } from "@strongroom/cluster";
import { asError, toHex } from "@strongroom/runtime";
import { LocalError } from "../../../errors.ts";
import { rereadable } from "../../../input/piped-file.ts";
import type { Terminal } from "../../../input/terminal.ts";
import { display, table } from "../../../output/output.ts";
import { type Inspected, saveSnapshot, snapshotTarget } from "./snapshot-file.ts";

export interface Survivor extends Inspected {
  /** The directory or file that the operator named. */
  readonly source: string;
  /** A snapshot of its state. */
  readonly file: string;
}

export interface Survey {
  /** The most advanced one comes first. */
  readonly survivors: readonly Survivor[];
  readonly unusable: readonly { readonly source: string; readonly problem: string }[];
}

/** Reads data directories, snapshot files and pipes. Throws `LocalError` if they belong to different clusters, or one is locked. */
export async function surveySurvivors(
  terminal: Terminal,
  sources: readonly string[],
  workDirectory: string,
): Promise<Survey> {
  const survivors: Survivor[] = [];
  const unusable: Survey["unusable"][number][] = [];
  for (const [n, source] of sources.entries()) {
    try {
      const path = await rereadable(terminal, source, [workDirectory]);
      survivors.push({ ...(await readSurvivor(path, join(workDirectory, String(n)))), source });
    } catch (error) {
      if (asError(error).cause instanceof DirectoryInUseError) {
        const text = `${source} is locked, because a server runs on it. Stop that server, and run this command again.`;
        throw new LocalError(text, { cause: error });
      }
      unusable.push({ source, problem: asError(error).message });
    }
  }
  if (new Set(survivors.map(({ header }) => toHex(header.clusterId))).size > 1)
    throw new LocalError("These nodes belong to different clusters. Name only the survivors of one.");
  // The log that ends with the later term has every committed entry of the others (Raft thesis §3.6.1).
  survivors.sort(({ header: { metadata: a } }, { header: { metadata: b } }) => b.term - a.term || b.index - a.index);
  return { survivors, unusable };
}

async function readSurvivor(source: string, file: string): Promise<Survivor> {
  if (!statSync(source).isDirectory())
    return { source, file: source, ...(await inspectSnapshot(createReadStream(source))) };
  const save = (stream: AsyncIterable<Uint8Array>) => saveSnapshot(stream, snapshotTarget(file), async () => {});
  return { source, file, ...(await readStoppedNode({ directory: source, workDirectory: `${file}.work` }, save)) };
}

/**
 * True if the survivors include a member of every majority, so that each acknowledged write has reached one of them. A
 * signed snapshot comes from a running node, which may have acknowledged more afterwards.
 */
function coversEveryMajority(best: Survivor, survivors: readonly Survivor[]): boolean {
  const { voters, votersOutgoing } = best.header.metadata.confState;
  const stopped = new Set(
    survivors.filter(({ trailer }) => trailer.mac.length === 0).map(({ header }) => header.nodeId),
  );
  const isCovered = (ids: typeof voters): boolean => 2 * ids.filter((id) => stopped.has(id)).length >= ids.length;
  return isCovered(voters) && isCovered(votersOutgoing);
}

export interface SurveyReport extends Pick<Survey, "unusable"> {
  readonly best: string;
  readonly may_lose_writes: boolean;
  readonly loss: string;
  readonly survivors: readonly Readonly<Record<string, unknown>>[];
}

/** Says how far each survivor has come, and what a recovery from `best` may lose. */
export function surveyReport(best: Survivor, { survivors, unusable }: Survey): SurveyReport {
  const isComplete = coversEveryMajority(best, survivors);
  const { logTimeMs, metadata } = best.header;
  const lost = isComplete
    ? "No acknowledged write is lost: every majority of the voters includes a survivor."
    : `Writes after index ${metadata.index} (${new Date(logTimeMs).toISOString()}) may be lost, including acknowledged revocations and rotations.`;
  return {
    best: best.source,
    may_lose_writes: !isComplete,
    loss: `${lost} The last entries may include writes whose clients got no response.`,
    survivors: survivors.map(({ source, header, name }) => ({
      source,
      name: name ?? String(header.nodeId),
      voter: header.metadata.confState.voters.includes(header.nodeId),
      term: header.metadata.term,
      index: header.metadata.index,
      entries_behind: Math.max(0, metadata.index - header.metadata.index),
      log_time: new Date(header.logTimeMs).toISOString(),
    })),
    unusable,
  };
}

/** `problems` are lines about unusable survivors. */
export function surveyText({ survivors, best, loss }: SurveyReport, problems = ""): string {
  const header = ["Survivor", "Node", "Voter", "Term", "Index", "Entries Behind", "Last Write"];
  const rows = survivors.map((survivor) => Object.values(survivor).map(display));
  return `${table(header, rows)}${problems}\nThe most advanced survivor is ${display(best)}.\n${loss}\n`;
}
