/** `sys/storage/raft/snapshot-load`: makes a backup available for reads and recoveries, without restoring it. */
import { FileDamagedError, MomentRefusedError, parseBackupName } from "@strongroom/backup";
import type { LoadedSnapshot } from "@strongroom/core/backup";
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { formatTimestamp, invalid, type LogicalResponse, listResponse, publicAddress } from "@strongroom/logical";
import { parseTimeMs, TIME_FORMS } from "@strongroom/runtime";
import { runTransaction } from "@strongroom/storage";
import { resolveLiveMoment } from "./live-moment.ts";
import { ScheduleStore, storedBackupsPath } from "./schedule-store.ts";
import { timelineConditions } from "./timeline-conditions.ts";

type Services = Pick<CoreServices, "dependencies" | "loadedSnapshots" | "schedules">;

const DOWNLOAD_LIMIT_MS = 12 * 3_600_000;

export function snapshotLoadPaths(services: Services): readonly SystemPath[] {
  return [uploadPath(services), loadedPath(services), loadFromStorePath(services), storedBackupsPath(services)];
}

function uploadPath({ loadedSnapshots, dependencies: { store } }: Services): SystemPath {
  return defineSystemPath({
    pattern: "storage/raft/snapshot-load",
    effect: "session",
    access: "policy",
    run: "effect",
    body: "streamed",
    operations: {
      list: {
        summary: "List the id of the loaded snapshot.",
        handler: async ({ request: { deadlineMs } }) => {
          const read = await runTransaction(store, (tx) => loadedSnapshots.current(tx), { mode: "read", deadlineMs });
          return listResponse(read.result === undefined ? [] : [read.result.id]);
        },
      },
      update: {
        summary: "Load the snapshot in the request's body.",
        handler: async ({ request: { upload } }) => {
          if (upload === undefined) throw invalid("send the snapshot's file as the body of an HTTP request");
          return describe(await loadedSnapshots.load(upload));
        },
      },
    },
    synopsis: "Load a snapshot to recover secrets from it.",
    description:
      "The snapshot must be signed with this cluster's keyring. It stays loaded for 72 hours, and changes nothing by itself. " +
      "Reads and lists then take read_snapshot_id, and writes take recover_snapshot_id and optionally recover_source_path. " +
      "There, ID:plan writes nothing, ID:missing writes only a secret without a value, and ID:changed only one that differs.",
  });
}

function loadedPath({ loadedSnapshots, dependencies: { backups } }: Services): SystemPath {
  return defineSystemPath({
    pattern: "storage/raft/snapshot-load/:snapshot_id",
    withoutTrash: "The backup stays, and can be loaded again.",
    effect: "session",
    access: "policy",
    fields: {
      snapshot_id: { type: "string", description: "The id of the loaded snapshot.", default: "" },
      force: { type: "bool", description: "Accepted for Vault's clients. An unload never waits." },
    },
    operations: {
      read: {
        summary: "Show a loaded snapshot.",
        handler: ({ transaction }, fields) => {
          const loaded = loadedSnapshots.current(transaction);
          return loaded?.id === fields.get("snapshot_id") ? describe(loaded) : { kind: "not-found" };
        },
      },
      delete: {
        summary: "Unload a snapshot.",
        handler: (context, fields) => {
          const loaded = loadedSnapshots.current(context.transaction);
          if (loaded?.id !== fields.get("snapshot_id")) return { kind: "empty" };
          loadedSnapshots.delete(context.transaction);
          context.doAfterCommit(() => backups.unload(loaded));
          return { kind: "empty" };
        },
      },
    },
    synopsis: "The loaded snapshot.",
    description:
      "Its rows are on the node that loaded it. If that node is lost, unload the snapshot and load it again.",
  });
}

function loadFromStorePath(services: Services): SystemPath {
  return defineSystemPath({
    pattern: "storage/raft/snapshot-auto/snapshot-load/:name",
    effect: { class: "session", also: "storage/raft/snapshot-load" },
    access: "sudo",
    run: "effect",
    conditions: timelineConditions(services),
    fields: {
      name: { type: "string", description: "The schedule's name.", default: "" },
      url: {
        type: "string",
        secret: publicAddress,
        description: "The address or name of a file of the schedule (default: the newest).",
      },
      until: {
        type: "string",
        description: `Loads the state of this moment, from the backup before it and the archived log. It takes ${TIME_FORMS}.`,
      },
      timeline: {
        type: "string",
        description:
          "Loads a moment of this timeline, or its newest one without until (default: the cluster's own, with its ancestors).",
      },
    },
    operations: {
      update: {
        summary: "Load a backup from the folder or bucket of a schedule.",
        handler: async ({ request: { deadlineMs, signal: clientGone } }, fields) => {
          const name = fields.get("name");
          const untilMs = parseUntil(fields.get("until"), services.dependencies.store.presentMs());
          const timeline = fields.get("timeline") || undefined;
          const isMoment = untilMs !== undefined || timeline !== undefined;
          if (isMoment && fields.get("url")) throw invalid("give either url or until and timeline");
          const place = await ScheduleStore.open(services, name, deadlineMs);
          const { files } = place;
          const signal = AbortSignal.any([AbortSignal.timeout(DOWNLOAD_LIMIT_MS), ...(clientGone ? [clientGone] : [])]);
          if (isMoment) {
            const moment = await resolveLiveMoment(services, place, { timeline, untilMs, signal }).catch(asInvalid);
            return describe(await services.loadedSnapshots.loadMoment(name, { moment, signal }));
          }
          const given = fields.get("url") || (await place.newest().catch(asInvalid));
          const file = given.slice(given.lastIndexOf("/") + 1);
          if (parseBackupName(file) === undefined || (given !== file && given !== files.url(file))) {
            throw invalid("url must name a backup in the folder of the schedule, like last_snapshot_url of its status");
          }
          const content = files.read(file, signal);
          return describe(await services.loadedSnapshots.load(content, { schedule: name, url: files.url(file) }));
        },
      },
    },
    synopsis: "Load a scheduled backup to recover secrets from it.",
    description:
      "It works like sys/storage/raft/snapshot-load. The node fetches the file with the schedule's settings. " +
      "With until, saved_at is the time of the last write that was replayed.",
  });
}

function asInvalid(error: unknown): never {
  throw error instanceof MomentRefusedError || error instanceof FileDamagedError ? invalid(error.message) : error;
}

function parseUntil(text: string | undefined, nowMs: number): number | undefined {
  if (!text) return undefined;
  const untilMs = parseTimeMs(text, nowMs);
  if (untilMs === undefined) throw invalid(`until takes ${TIME_FORMS}`);
  return Math.floor(untilMs);
}

function describe({ id, nodeId, clusterId, logTimeMs, createdMs, expiresMs, origin }: LoadedSnapshot): LogicalResponse {
  return {
    kind: "data",
    data: {
      ...(origin && { auto_snapshot_config: origin.schedule, url: origin.url }),
      cluster_id: clusterId,
      created_at: formatTimestamp(createdMs),
      expires_at: formatTimestamp(expiresMs),
      node_id: String(nodeId),
      saved_at: formatTimestamp(logTimeMs),
      snapshot_id: id,
      // The response to a load waits until the snapshot is verified.
      status: "ready",
      ...(origin?.untilMs !== undefined && { until: formatTimestamp(origin.untilMs) }),
      ...(origin?.timeline !== undefined && { timeline: origin.timeline }),
    },
  };
}
