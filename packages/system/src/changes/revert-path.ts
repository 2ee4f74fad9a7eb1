/** `sys/revert`: undoes a change of the log. It names the versions, and `sys/change` checks and writes them (ADR 142). */
import { defineSystemPath, type SystemBackend, type SystemPath } from "@strongroom/core/endpoint";
import { checkBodyPath, formatTimestamp, invalidField, refused } from "@strongroom/logical";
import { utf8 } from "@strongroom/runtime";
import type { SecretScope } from "../approvals/secret-place.ts";
import { MAX_WRITES, requireBatchClient } from "../batch/batch-write.ts";
import { ChangeReader, type LoggedChange, type ShownSecret, valuesPath } from "./logged-change.ts";

const MOVE_BACK = "move it back with `strongroom kv move`";
/** What undoes the operations that no write of values can. */
const INSTEAD: ReadonlyMap<string, string> = new Map([
  ["move-in", MOVE_BACK],
  ["move-out", MOVE_BACK],
  ["metadata-delete", "bring it back with `strongroom trash restore`"],
  ["destroy", "destroyed data is gone"],
  ["metadata", "set its metadata again"],
]);

export function revertPath(services: SecretScope["services"], systems: () => readonly SystemBackend[]): SystemPath {
  return defineSystemPath({
    pattern: "revert",
    effect: "session",
    access: "policy",
    needsNoRule: true,
    fields: {
      change: { type: "string", description: "The `id` of a change in sys/changes.", default: "" },
      time: {
        type: "string",
        description: "The `time` of the change that you have seen. The revert is refused if the ID now names another.",
        default: "",
      },
    },
    operations: {
      read: {
        summary: "Show the change that a revert would undo.",
        async handler(context, fields) {
          const reader = new ChangeReader({ services, systems: systems() }, context);
          return { kind: "data", data: await reader.bodyOf(await revertible(reader, fields.get("change"))) };
        },
      },
      update: {
        summary: "Undo a change in all of its secrets, as one new change.",
        async handler(context, fields) {
          requireBatchClient(context);
          const reader = new ChangeReader({ services, systems: systems() }, context);
          const change = await revertible(reader, fields.get("change"));
          if (![formatTimestamp(change.timeMs), ""].includes(fields.get("time")))
            throw refused("this ID now names another change: look at the log again", "object_changed");
          const body = utf8(JSON.stringify({ secrets: change.secrets.map(editOf), apply_on_approval: true }));
          const { approved: _approved, ...request } = context.request;
          context.forwarded = { ...request, id: `${request.id}.1`, path: "sys/change", query: new Map(), body };
          services.dependencies.barrier.answeredList(context.transaction);
          return { kind: "empty" };
        },
      },
    },
    synopsis: "Gives the secrets of a change the values that they had before it.",
    description:
      "It needs no rule of its own, and answers as sys/change does. Each secret gets a new version, or is deleted if the change " +
      "has created it. Nothing is written if one of them has changed since. If a gate holds the revert, the last approval applies it.",
  });
}

/** Throws `LogicalError` unless writes can undo the whole change. */
async function revertible(reader: ChangeReader, id: string): Promise<LoggedChange> {
  if (id === "") throw invalidField("change must be the ID of a change, as `strongroom kv log` shows it");
  checkBodyPath(id);
  const change = await reader.find(id);
  if (change === undefined) throw refused("there is no such change that this token may see");
  const { secrets, isWhole } = change;
  if (!isWhole)
    throw refused("the change has further secrets, which are gone, in another namespace or hidden from this token");
  const final = secrets.find(({ versions }) => versions?.before === undefined);
  if (final !== undefined) {
    const advice = INSTEAD.get(final.operation) ?? "it has replaced no current version that is kept";
    throw refused(`a revert cannot undo the ${final.operation} of ${final.mount.entry.path}${final.name}: ${advice}`);
  }
  if (secrets.length > MAX_WRITES) throw refused(`a revert takes at most ${MAX_WRITES} secrets`);
  return change;
}

function editOf({ mount, name, versions }: ShownSecret): object {
  const { current: version, createdMs = 0, before } = versions ?? {};
  return { path: valuesPath(mount, name), version, created_time: formatTimestamp(createdMs), revert_to: before };
}
