/** What an operator must still do about a restore: `sys/storage/raft/hold/tasks` and `done`. */
import { isTestCopy } from "@strongroom/core/background";
import { ROOT_NAMESPACE } from "@strongroom/core/common";
import { type ConditionSource, type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import type { JsonMembers } from "@strongroom/core/request";
import { formatTimestamp, invalid, type JsonNode, refused } from "@strongroom/logical";
import { UNKNOWN_MEMBER } from "@strongroom/storage";
import { findRestore, type Restore, requireLatestRestore, writeRestore } from "../common/restore-row.ts";
import {
  concernsAccess,
  listedTasks,
  MAX_TASKS,
  openTasks,
  type Task,
  withDone,
  withFindings,
} from "../common/task-list.ts";
import { RESTORE_TASKS, RESTORE_UNRECONCILED } from "./restore-conditions.ts";

type Services = Pick<CoreServices, "namespaceKeys">;

export function holdTaskPaths(services: Services): readonly SystemPath[] {
  return [tasksPath(services), donePath(services)];
}

/** Returns the members of the hold's status. `found` are the tasks that follow from the state itself. */
export function tasksBody({ list, isLatest, members, memberNames }: Restore, found: readonly Task[]): JsonMembers {
  const tasks = openTasks(list, found);
  return {
    ...(isLatest && {
      snapshot_time: formatTimestamp(list.snapshotMs),
      restore_time: formatTimestamp(list.restoredMs),
      reached_archive_end: list.reachedArchiveEnd === true,
      reconcile_time: list.reconciledMs === 0 ? "" : formatTimestamp(list.reconciledMs),
      repeated: list.repeated,
      ...(members && { snapshot_members: members.filter((id) => Number(id) !== UNKNOWN_MEMBER) }),
      ...(memberNames && { snapshot_member_names: memberNames }),
      ...(members?.includes(String(UNKNOWN_MEMBER)) && { snapshot_had_join_token: true }),
    }),
    access_reconciled: !tasks.some(concernsAccess) && list.unlisted === 0,
    task_count: listedTasks(list, found).length + list.unlisted,
    tasks: tasks.map((task) => ({ ...task })),
  };
}

function tasksPath(services: Services): SystemPath {
  return defineSystemPath({
    pattern: "storage/raft/hold/tasks",
    effect: "session",
    access: "sudo",
    conditions: restoreConditions(services),
    fields: {
      tasks: {
        type: "json",
        size: "body",
        description: "Objects with kind, path, time and remedy.",
      },
      settled: { type: "json", size: "body", description: "Tasks on the list that need nothing more." },
      unlisted: { type: "int", description: "The number of further tasks.", default: 0 },
      all_records: {
        type: "bool",
        description: "No records were missing, so unlisted replaces a higher count.",
        default: false,
      },
      repeated: { type: "string-slice", description: "IDs of revocations that must not be applied again." },
      finished: { type: "bool", description: "The reconciliation has reached its end.", default: true },
    },
    operations: {
      update: {
        summary: "Store the result of a reconciliation.",
        handler({ transaction: tx, nowMs }, fields) {
          const restore = requireLatestRestore(services, tx);
          const list = {
            ...withFindings(restore.list, {
              tasks: parseTasks("tasks", fields.get("tasks")),
              settled: parseTasks("settled", fields.get("settled")),
              unlisted: Math.max(0, fields.get("unlisted")),
              sawAll: fields.get("all_records"),
            }),
            repeated: [...new Set([...restore.list.repeated, ...(fields.get("repeated") ?? [])])],
            ...(fields.get("finished") && { reconciledMs: Math.floor(nowMs) }),
          };
          writeRestore(services, tx, { ...restore, list });
          return { kind: "empty" };
        },
      },
    },
    synopsis: "Store what `operator raft hold reconcile` has left to do.",
    description: `The tasks are added to the earlier ones. The status of the hold lists the first ${MAX_TASKS}, also after the release.`,
  });
}

function donePath(services: Services): SystemPath {
  return defineSystemPath({
    pattern: "storage/raft/hold/done",
    effect: "session",
    access: "sudo",
    fields: {
      paths: {
        type: "string-slice",
        size: "large",
        description: "Paths of tasks, or folders with a slash at the end.",
      },
    },
    operations: {
      update: {
        summary: "Take tasks off the list of a restore.",
        handler({ transaction: tx }, fields) {
          const paths = fields.get("paths") ?? [];
          if (paths.length === 0) throw invalid("paths must name a task");
          const restore = findRestore(services, tx);
          if (restore === undefined) throw refused("this cluster has no record of a restore");
          writeRestore(services, tx, { ...restore, list: withDone(restore.list, paths) });
          return { kind: "empty" };
        },
      },
    },
    synopsis: "Take tasks off the list of a restore.",
    description:
      "A later reconciliation does not list them again. It still lists withdrawn access and passwords that it newly finds there.",
  });
}

function restoreConditions(services: Services): ConditionSource {
  return {
    kinds: [RESTORE_UNRECONCILED, RESTORE_TASKS],
    // The tasks name objects of all namespaces, so only a token that may read the hold's status sees them.
    namespaced: true,
    search(survey) {
      if (survey.namespace.id !== ROOT_NAMESPACE.id || !survey.viewer.may("read", "sys/storage/raft/hold")) return;
      const list = findRestore(services, survey.tx)?.list;
      // No client of the original uses a test copy.
      if (list === undefined || isTestCopy(survey.tx)) return;
      for (const task of openTasks(list)) {
        const subject = { name: task.path, detail: task.remedy, sinceMs: list.restoredMs };
        // The tasks that did not fit may concern access.
        survey.add(concernsAccess(task) || list.unlisted > 0 ? RESTORE_UNRECONCILED : RESTORE_TASKS, subject);
      }
    },
  };
}

function parseTasks(field: string, list: JsonNode | undefined): readonly Task[] {
  if (list !== undefined && list.kind !== "array") throw invalid(`${field} must be a list`);
  return (list?.elements() ?? []).map((node) => {
    const member = (name: keyof Task): JsonNode | undefined => (node.isObject() ? node.get(name) : undefined);
    const text = (name: keyof Task): string => {
      const value = member(name)?.asString();
      if (value === undefined) throw invalid(`each task needs the text ${name}`);
      return value;
    };
    const task = { kind: text("kind"), path: text("path"), remedy: text("remedy"), time: text("time") };
    return member("loss")?.asBoolean() === true ? { ...task, loss: true } : task;
  });
}
