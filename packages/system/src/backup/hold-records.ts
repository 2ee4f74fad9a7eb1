/** `sys/storage/raft/hold/records`: the archived audit records that a former cluster has written after the restored moment. */
import { Readable } from "node:stream";
import { EVERY_REQUEST, type Mark, type Piece } from "@strongroom/audit";
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { refused } from "@strongroom/logical";
import { readSnapshot } from "@strongroom/storage";
import { type AbsentNode, absentRecords, answeringMembers } from "../access/absent-records.ts";
import { requireLatestRestore } from "../common/restore-row.ts";

type Services = Pick<CoreServices, "dependencies" | "namespaceKeys">;

/** A write that was committed after the restored moment may have been asked this much earlier. */
const LEAD_MS = 600_000;

export function holdRecordPaths(services: Services): readonly SystemPath[] {
  return [recordsPath(services), piecePath(services)];
}

function recordsPath(services: Services): SystemPath {
  return defineSystemPath({
    pattern: "storage/raft/hold/records",
    access: "sudo",
    run: "effect",
    operations: {
      read: {
        summary: "List the archived audit records of the time after the restored moment.",
        async handler() {
          const { snapshotMs } = await restoreOf(services);
          const present = await answeringMembers(services);
          const since = new Date(snapshotMs).toISOString();
          const { nodes, failures, clusterIds } = await absentRecords(services, present, { ...EVERY_REQUEST, since });
          // A copy that was never released is a rehearsal, unless this cluster descends from it.
          const isCopy = ({ series: [current] }: AbsentNode): boolean =>
            current?.mark.isCopy === true && !clusterIds.has(current.mark.clusterId);
          const former = nodes.filter(({ kind }) => kind === "former");
          const data = {
            nodes: former.filter((node) => !isCopy(node)).map((node) => nodeBody(node, snapshotMs)),
            copies: [...new Set(former.filter(isCopy).map(({ series }) => series[0]?.mark.clusterId ?? ""))],
            failures: [...failures],
          };
          return { kind: "data", data };
        },
      },
    },
    synopsis: "The archived audit records that `operator raft hold reconcile` reads.",
    description:
      'Each former node has the names of its "pieces", the time of its "last_record", and the "gaps" that its mark leaves. ' +
      '"copies" are the clusters whose records are left out, because they were never released. "failures" names the stores that could not be read.',
  });
}

function piecePath(services: Services): SystemPath {
  return defineSystemPath({
    pattern: "storage/raft/hold/records/:piece",
    access: "sudo",
    run: "effect",
    fields: { piece: { type: "string", description: "The name of a piece." } },
    operations: {
      read: {
        summary: "Read a piece of the archived audit records.",
        async handler(_context, fields) {
          await restoreOf(services);
          const lines = await services.dependencies.auditArchive.piece(fields.get("piece") ?? "");
          if (lines === undefined) throw refused("a piece is missing or damaged in the stores of all schedules");
          return { kind: "stream", contentType: "application/x-ndjson", body: Readable.from([lines]) };
        },
      },
    },
    synopsis: "A piece of the archived audit records.",
    description: "The response has one record a line, as the node has written it.",
  });
}

async function restoreOf(services: Services): Promise<{ readonly snapshotMs: number }> {
  using snapshot = services.dependencies.store.localSnapshot();
  return await readSnapshot(snapshot, (tx) => requireLatestRestore(services, tx).list);
}

function nodeBody({ name, series, gaps }: AbsentNode, snapshotMs: number) {
  // A node that has ended before the restored moment has nothing that the restore lacks.
  const marks = series.map(({ mark }) => mark).filter(({ untilLogMs }) => untilLogMs >= snapshotMs);
  const pieces = marks.flatMap((mark) => piecesSince(mark, snapshotMs - LEAD_MS));
  const lastMs = pieces.reduce((ms, piece) => Math.max(ms, piece.lastMs), 0);
  const expiredMs = Math.max(0, ...marks.flatMap(({ expired }) => expired.map(({ untilMs }) => untilMs)));
  const expired =
    expiredMs > snapshotMs ? [`its records before ${new Date(expiredMs).toISOString()} have expired`] : [];
  return {
    name,
    pieces: pieces.map((piece) => piece.name),
    last_record: pieces.length === 0 ? "" : new Date(Math.min(lastMs, marks[0]?.untilMs ?? 0)).toISOString(),
    gaps: [...gaps.map(({ message }) => message), ...expired],
  };
}

/** `logMs` is a log time, which the node's clock may have been behind. */
function piecesSince({ segments, untilMs, untilLogMs }: Mark, logMs: number): readonly Piece[] {
  const sinceMs = logMs - Math.max(0, untilLogMs - untilMs);
  return segments.flatMap(({ pieces }) => pieces).filter(({ lastMs }) => lastMs >= sinceMs);
}
