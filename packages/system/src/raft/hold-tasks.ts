/** What an operator must still do about a restore: `sys/storage/raft/hold/tasks` and `done` (docs/formats/snapshot.md). */
import type { BarrierView } from "@strongroom/barrier";
import { ROOT_NAMESPACE, scopesOf } from "@strongroom/core/common";
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import type { JsonMembers } from "@strongroom/core/request";
import { formatTimestamp, invalid, type JsonNode, JsonRow, refused } from "@strongroom/logical";
import { clusterVersionOf, decodeHold, HOLD_KEY, type Hold, type Transaction } from "@strongroom/storage";

export type Task = Readonly<Record<"kind" | "path" | "remedy" | "time", string>>;

interface TasksRow {
  /** The restore that the row belongs to. A backup that is saved during a hold has the row too. */
  readonly restoredMs: number;
  /** 0 before the first reconciliation. */
  readonly reconciledMs: number;
  readonly tasks: readonly Task[];
  /** The number of further tasks. */
  readonly unlisted: number;
  /** The paths, and the folders of paths, whose tasks are done. */
  readonly done: readonly string[];
}

type Services = Pick<CoreServices, "namespaceKeys">;

const PATH = "core/hold-tasks";
const ROW = new JsonRow<TasksRow>("the tasks of a hold", { version: 1 });
const VERSION = 9;
const MAX_TASKS = 1000;
/** The kinds of stored tasks that come before those that follow from the state. */
const URGENT = ["revocation", "withdrawn", "access", "password"];
/** Half of what a row may have; the other half is for `done`. */
const MAX_TASK_BYTES = 480_000;

export function holdTaskPaths(services: Services): readonly SystemPath[] {
  return [
    defineSystemPath({
      pattern: "storage/raft/hold/tasks",
      effect: "session",
      access: "sudo",
      run: "transaction",
      reply: "envelope",
      fields: {
        tasks: {
          type: "json",
          size: "body",
          description: "Objects with kind, path, time and remedy, the most urgent first.",
        },
        unlisted: { type: "int", description: "The number of further tasks.", default: 0 },
      },
      operations: {
        update: {
          summary: "Store the result of a reconciliation.",
          handler({ transaction: tx, nowMs }, fields) {
            const before = readRow(services, tx, requireHold(tx));
            const open = notDone(parseTasks(fields.get("tasks")), before.done);
            let bytes = 0;
            const tasks = open.slice(0, MAX_TASKS).filter((task) => {
              bytes += Buffer.byteLength(JSON.stringify(task));
              return bytes <= MAX_TASK_BYTES;
            });
            const unlisted = open.length - tasks.length + Math.max(0, fields.get("unlisted"));
            writeRow(services, tx, { ...before, reconciledMs: Math.floor(nowMs), tasks, unlisted });
            return { kind: "empty" };
          },
        },
      },
      synopsis: "Store what `operator raft hold reconcile` has left to do.",
      description: `The first ${MAX_TASKS} tasks replace the earlier ones, and the status of the hold lists them.`,
    }),
    defineSystemPath({
      pattern: "storage/raft/hold/done",
      effect: "session",
      access: "sudo",
      run: "transaction",
      reply: "envelope",
      fields: {
        paths: {
          type: "string-slice",
          size: "large",
          description: "Paths of tasks, or folders with a slash at the end.",
        },
      },
      operations: {
        update: {
          summary: "Take tasks off the list of a hold.",
          handler({ transaction: tx }, fields) {
            const paths = fields.get("paths") ?? [];
            if (paths.length === 0) throw invalid("paths must name a task");
            const before = readRow(services, tx, requireHold(tx));
            writeRow(services, tx, { ...before, done: [...new Set([...before.done, ...paths])] });
            return { kind: "empty" };
          },
        },
      },
      synopsis: "Take tasks off the list of a hold.",
      description: "A later reconciliation does not list them again.",
    }),
  ];
}

/** Throws `LogicalError` unless the cluster is on hold. */
export function requireHold(tx: Transaction): Hold {
  const row = tx.get(HOLD_KEY);
  if (row === undefined) throw refused("this cluster is not on hold");
  return decodeHold(row.value);
}

/** The members of the hold's status. `found` are the tasks that follow from the state itself. */
export function tasksBody(services: Services, tx: Transaction, hold: Hold, found: readonly Task[]): JsonMembers {
  const { reconciledMs, tasks, unlisted, done } = readRow(services, tx, hold);
  const stored = new Set(tasks.map(({ path }) => path));
  const first = {
    kind: "not reconciled",
    path: "sys/storage/raft/hold",
    time: formatTimestamp(hold.snapshotMs),
    remedy: "What was revoked since the backup works again: strongroom operator raft hold reconcile AUDIT_FILES",
  };
  const urgent = tasks.filter(({ kind }) => URGENT.includes(kind));
  const all = [
    ...(reconciledMs === 0 ? [first] : []),
    ...urgent,
    ...found.filter(({ path }) => !stored.has(path)),
    ...tasks.filter(({ kind }) => !URGENT.includes(kind)),
  ];
  const open = notDone(all, done);
  const time = reconciledMs === 0 ? "" : formatTimestamp(reconciledMs);
  return { reconcile_time: time, task_count: open.length + unlisted, tasks: open };
}

export function deleteTasks(services: Services, tx: Transaction): void {
  const view = viewOf(services, tx);
  if (view.get(PATH) !== undefined) view.delete(PATH);
}

function notDone(tasks: readonly Task[], done: readonly string[]): readonly Task[] {
  const [paths, folders] = [new Set(done), done.filter((path) => path.endsWith("/"))];
  return tasks.filter(({ path }) => !paths.has(path) && !folders.some((folder) => path.startsWith(folder)));
}

function parseTasks(list: JsonNode | undefined): readonly Task[] {
  if (list !== undefined && list.kind !== "array") throw invalid("tasks must be a list");
  return (list?.elements() ?? []).map((node) => {
    const text = (name: keyof Task): string => {
      const value = node.isObject() ? node.get(name)?.asString() : undefined;
      if (value === undefined) throw invalid(`each task needs the text ${name}`);
      return value;
    };
    return { kind: text("kind"), path: text("path"), remedy: text("remedy"), time: text("time") };
  });
}

function readRow(services: Services, tx: Transaction, { restoredMs }: Hold): TasksRow {
  const bytes = viewOf(services, tx).get(PATH);
  const row = bytes && ROW.decode(bytes);
  return row?.restoredMs === restoredMs ? row : { restoredMs, reconciledMs: 0, tasks: [], unlisted: 0, done: [] };
}

function writeRow(services: Services, tx: Transaction, row: TasksRow): void {
  if (clusterVersionOf(tx) < VERSION)
    throw refused(`the tasks of a hold need cluster version ${VERSION}: upgrade all members`);
  viewOf(services, tx).put(PATH, ROW.encode(row));
}

function viewOf({ namespaceKeys }: Services, tx: Transaction): BarrierView {
  return namespaceKeys.view(tx, scopesOf(ROOT_NAMESPACE).system);
}
