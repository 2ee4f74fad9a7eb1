/** `sys/revert`: undoes a change of the log. It names the versions, and `sys/change` checks and writes them (ADR 142). */
import { defineSystemPath, type SystemBackend, type SystemPath } from "@strongroom/core/endpoint";
import { CHANGE_ID } from "@strongroom/core/history";
import { checkBodyPath, formatTimestamp, invalidField, refused } from "@strongroom/logical";
import { present, utf8 } from "@strongroom/runtime";
import { conflictOfRevert } from "../approvals/change-revert.ts";
import { readSecret, type SecretScope, secretAt } from "../approvals/secret-place.ts";
import { MAX_WRITES, requireBatchClient } from "../batch/batch-write.ts";
import { logPage } from "./log-page.ts";
import { ChangeReader, isLogId, type LoggedChange, type ShownSecret, valuesPath } from "./logged-change.ts";

const MOVE_BACK = "move it back with `strongroom kv move`";
const NOT_OF_APPROVALS =
  "The IDs of an approval do not serve here: `strongroom approvals show ID` has the command that undoes an applied request";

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
      plan: { type: "bool", description: "Change nothing, and answer as sys/change-plan does.", default: false },
    },
    operations: {
      read: {
        summary: "Show the change that a revert would undo, or why it would fail.",
        async handler(context, fields) {
          const reader = new ChangeReader({ services, systems: systems() }, context);
          const change = await revertible(reader, fields.get("change"));
          await requireLatest(reader.scope, change);
          return { kind: "data", data: await reader.bodyOf(change) };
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
          const path = fields.get("plan") ? "sys/change-plan" : "sys/change";
          const body = utf8(JSON.stringify({ secrets: change.secrets.map(editOf), apply_on_approval: true }));
          const { approved: _approved, ...request } = context.request;
          context.forwarded = { ...request, id: `${request.id}.1`, path, query: new Map(), body };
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
  const found = await reader.find(id);
  if (found === undefined) {
    const advice = isLogId(id) ? "" : ` or a version, such as secret/app@3. ${NOT_OF_APPROVALS}`;
    throw refused(`there is no such change that this token may see: give an ID from \`strongroom kv log\`${advice}`);
  }
  const change = CHANGE_ID.test(id) ? found : await changeOfVersion(reader, found);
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

/** Returns the change that has written a version, as the log lists it. Throws `LogicalError` if that has further secrets. */
async function changeOfVersion(reader: ChangeReader, own: LoggedChange): Promise<LoggedChange> {
  const { mount, name, operation, versions } = present(own.secrets[0], "a version has its secret");
  const question = { mount, secret: name, folder: undefined, beforeMs: own.timeMs + 1, limit: 1 };
  const writesIt = (each: ShownSecret): boolean =>
    each.versions?.current === versions?.current && [operation, "revert"].includes(each.operation);
  const change = (await logPage(reader, question)).changes.find(({ secrets }) => secrets.some(writesIt)) ?? own;
  if (change.isWhole) return change;
  throw refused(
    `${own.id} is only a part of the change ${change.id}: revert that, or use \`strongroom kv rollback\` for this secret alone`,
  );
}

/** Throws `LogicalError` for the first conflict that the revert would meet. */
async function requireLatest(scope: SecretScope, { secrets }: LoggedChange): Promise<void> {
  for (const { mount, name, versions } of secrets) {
    const path = valuesPath(mount, name);
    const place = secretAt(scope, path);
    if (place === undefined || versions?.before === undefined) continue;
    const { current: version, createdMs, before: revertTo } = versions;
    const edit = { path, version, createdTime: formatTimestamp(createdMs), keys: new Map(), revertTo };
    const conflict = conflictOfRevert(scope, place, edit, await readSecret(place));
    if (conflict !== undefined)
      throw refused(
        `this change can no longer be reverted (${conflict}). \`strongroom kv rollback\` writes any kept version again`,
        "object_changed",
      );
  }
}

function editOf({ mount, name, versions }: ShownSecret): object {
  const { current: version, createdMs = 0, before } = versions ?? {};
  return { path: valuesPath(mount, name), version, created_time: formatTimestamp(createdMs), revert_to: before };
}
