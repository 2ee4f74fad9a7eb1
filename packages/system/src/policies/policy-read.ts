/** Shows a policy, one of its versions, or its history. All three are reads of the policy's own path, with its rules. */
import type { SystemContext } from "@strongroom/core/endpoint";
import type { JsonMembers } from "@strongroom/core/request";
import { type Fields, formatTimestamp, type LogicalResponse } from "@strongroom/logical";
import { type History, type HistoryServices, type PolicyVersion, VersionedPolicy } from "./policy-history.ts";

export const READ_FIELDS = {
  version: { type: "int", description: "For a read: the version to show, also of a policy that has ended." },
  history: { type: "bool", description: "For a read: whether to list the versions instead of showing a text." },
} as const;

/** The text and the settings of a policy that is in force. `name` is in canonical form. */
export function shownPolicy(
  services: HistoryServices,
  { transaction, nowMs }: SystemContext,
  name: string,
  textName = "policy",
): JsonMembers | undefined {
  const text = services.policies.textOf(transaction, name);
  if (text === undefined) return undefined;
  const history = new VersionedPolicy(services, transaction, name, nowMs).history();
  return { name, [textName]: text, ...(history && settingsOf(history)) };
}

/** `textName`: the member of the response that has the policy's text. */
export function readPolicy(
  services: HistoryServices,
  context: SystemContext,
  fields: Fields<typeof READ_FIELDS>,
  { name, textName }: { readonly name: string; readonly textName: "policy" | "rules" },
): LogicalResponse {
  const number = fields.get("version") ?? 0;
  if (number === 0 && fields.get("history") !== true) return responseOf(shownPolicy(services, context, name, textName));
  const policy = new VersionedPolicy(services, context.transaction, name, context.nowMs);
  if (number !== 0) {
    const found = policy.textOf(number);
    return responseOf(found && { name, [textName]: found.text, ...shownVersion(found.version) });
  }
  const history = policy.history();
  return responseOf(
    history && {
      name,
      ...settingsOf(history),
      ...timeOf("deletion_time", history.endedMs),
      versions: history.versions.map(shownVersion),
    },
  );
}

function responseOf(data: JsonMembers | undefined): LogicalResponse {
  return data === undefined ? { kind: "not-found" } : { kind: "data", data };
}

function settingsOf({ number, modifiedMs, casRequired, expiresMs }: History): JsonMembers {
  return {
    version: number,
    cas_required: casRequired,
    ...timeOf("modified", modifiedMs),
    ...timeOf("expiration", expiresMs),
  };
}

function shownVersion({ number, createdMs, actor, entityId, restoredFrom }: PolicyVersion): JsonMembers {
  return {
    version: number,
    ...timeOf("created_time", createdMs),
    ...(actor !== undefined && { created_by: { actor, ...(entityId && { entity_id: entityId }) } }),
    ...(restoredFrom !== undefined && { restored_from: restoredFrom }),
  };
}

function timeOf(name: string, timeMs: number | undefined): JsonMembers {
  return timeMs === undefined ? {} : { [name]: formatTimestamp(timeMs) };
}
