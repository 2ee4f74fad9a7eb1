/** Fetches the audit records that the old nodes have archived after the restored moment. */
import { writeFileSync } from "node:fs";
import { gzipSync } from "node:zlib";
import type { Silence, Survey } from "@strongroom/audit";
import type { PacedApi, Progress } from "@strongroom/transfer";
import { HOLD } from "./recorded-request.ts";

interface ArchivedNode {
  readonly name: string;
  readonly pieces: readonly string[];
  readonly last_record: string;
  readonly gaps: readonly string[];
}

export interface ArchivedRecords {
  /** A private file that ends with the process. */
  readonly files: readonly string[];
  /** Empty if no old node has archived records. The gaps include the pieces that could not be read. */
  readonly nodes: readonly ArchivedNode[];
  /** The ids of the clusters whose records were left out, because they were never released. */
  readonly copies: readonly string[];
  readonly failures: readonly string[];
}

const RECORDS = `${HOLD}/records`;
const OK = 200;
const NOT_FOUND = 404;
const NO_ARCHIVE: ArchivedRecords = { files: [], nodes: [], copies: [], failures: [] };

export async function fetchArchived(api: PacedApi, progress: Progress): Promise<ArchivedRecords> {
  const { status, json } = await api.call({ method: "GET", path: RECORDS }, [NOT_FOUND]);
  // A node of release 0.7.0 has no archive.
  if (status === NOT_FOUND) return NO_ARCHIVE;
  const listed = json?.data as unknown as Omit<ArchivedRecords, "files">;
  const total = listed.nodes.reduce((sum, { pieces }) => sum + pieces.length, 0);
  if (total === 0) return { ...listed, files: [] };
  const { scratchFile } = await import("@strongroom/os/programs");
  const { descriptor, path } = scratchFile([]);
  const bar = progress("Reading archived records", total);
  const nodes: ArchivedNode[] = [];
  for (const node of listed.nodes) {
    const gaps = new Set(node.gaps);
    for (const piece of node.pieces) {
      const request = { method: "GET", path: `${RECORDS}/${piece}`, anyContent: true } as const;
      const response = await api.send(request);
      if (response.status === OK) writeFileSync(descriptor, gzipSync(response.text, { level: 1 }));
      else gaps.add(`some of its archived records cannot be read: ${api.reasonOf(request, response)}`);
      bar.add(1);
    }
    nodes.push({ ...node, gaps: [...gaps] });
  }
  bar.end();
  return { ...listed, nodes, files: [path] };
}

/** Returns what neither the archive nor the operator's files have. `given` is the survey of those files alone. */
export function silencesWith({ nodes, failures }: ArchivedRecords, given: Survey, time: string): readonly Silence[] {
  const unread = failures.map((failure) => `; ${failure}`).join("");
  if (nodes.length === 0) return given.silences.map((silence) => ({ ...silence, message: silence.message + unread }));
  const isGiven = ({ name, last_record: last }: ArchivedNode): boolean =>
    (given.lastRecords.get(name) ?? "") >= (last || "0") &&
    given.silences.every(({ node }) => node !== undefined && node !== name);
  const lacking = nodes.filter((node) => node.gaps.length > 0 && !isGiven(node));
  return [...Map.groupBy(lacking, ({ name }) => name)].map(([name, same]) => {
    const reasons = same.flatMap(({ gaps }) => gaps).join("; ");
    return { source: name, node: name, time, message: `the node ${name}: ${reasons}${unread}` };
  });
}
