/** Requests for approval as text. Other clients chose their words, so control characters are escaped. */
import { formatDuration } from "@strongroom/runtime";
import type { HeldRequest } from "@strongroom/sharing/responses";
import { nameOf } from "../../http/held-request.ts";
import { table } from "../../output/output.ts";
import { withoutControls } from "../../output/stream-output.ts";

export const COLUMNS: readonly string[] = ["ID", "State", "Requester", "Request", "Reason", "Details"];

export function rowOf(held: HeldRequest): readonly string[] {
  const { id, reason, obstacle, ended } = held;
  const why = obstacle ?? (ended?.entity_id === "" ? ended.reason : undefined);
  const state = (held.outdated ?? held.change?.outdated) ? "needs new approvals" : held.state;
  return [id, why ? "cannot run" : state, requesterOf(held), subjectOf(held), reason, why ?? parametersOf(held)].map(
    withoutControls,
  );
}

export function detailsOf(held: HeldRequest): string {
  const { ended } = held;
  const cells = rowOf(held);
  const more = [
    ["Approved by", held.authorizations.map(nameOf).join(", ")],
    ["Needs", held.needs],
    ["Waits for", held.waits_for ?? ""],
    ended === null
      ? ["Expires", held.expire_time]
      : ["Ended by", ended.entity_id && [nameOf(ended), ended.reason].filter(Boolean).join(": ")],
  ];
  const rows = [...COLUMNS.map((name, i) => [name, cells[i] ?? ""]), ...more.map((row) => row.map(withoutControls))];
  return table(
    ["Key", "Value"],
    rows.filter(([, value]) => value !== ""),
  );
}

function requesterOf({ request_entity: { id, name, alias_names, created_by } }: HeldRequest): string {
  const requester = nameOf({ entity_id: id, entity_name: name, alias_names });
  return created_by ? `${requester}, with a token from ${created_by.join(", ")}` : requester;
}

function subjectOf({
  group,
  secret,
  request_operation: operation,
  request_path: path,
  request_data: data,
}: HeldRequest): string {
  return group === undefined
    ? (secret?.title ?? `${operation} ${path}`)
    : `join ${group.name} for ${formatDuration(Number(data?.["ttl"]))}`;
}

function parametersOf({ group, secret, request_data: data }: HeldRequest): string {
  if (secret?.keys?.length) return `keys: ${secret.keys.join(", ")}`;
  return group !== undefined || data === null || Object.keys(data).length === 0 ? "" : JSON.stringify(data);
}
