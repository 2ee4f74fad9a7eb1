/** Requests for approval as text. Other clients chose their words, so control characters are escaped. */
import { formatDuration } from "@strongroom/runtime";
import type { AppliedSecret, HeldRequest } from "@strongroom/workflows/responses";
import { shellWord } from "@strongroom/workflows/trash";
import { nameOf } from "../../http/held-request.ts";
import { table } from "../../output/output.ts";
import { withoutControls } from "../../output/stream-output.ts";
import { effectLine } from "./effect-text.ts";

export const COLUMNS: readonly string[] = ["ID", "State", "Requester", "Request", "Reason", "Details"];

export function rowOf(held: HeldRequest): readonly string[] {
  const { id, reason, obstacle, ended } = held;
  const why = obstacle ?? (ended?.entity_id === "" ? ended.reason : undefined);
  const state = why ? "cannot run" : stateOf(held);
  return [id, state, requesterOf(held), subjectOf(held), reason, why ?? summaryOf(held)].map(withoutControls);
}

export function detailsOf(held: HeldRequest): string {
  const { ended } = held;
  // A table of its own has the secrets.
  const hasKeys = ended === null && held.effect?.secrets.some(({ keys }) => keys !== null) === true;
  const cells = rowOf(held).slice(0, hasKeys ? -1 : undefined);
  const more = [
    ["Approved by", held.authorizations.map(nameOf).join(", ")],
    ["Warnings", held.warnings?.join(" ") ?? ""],
    ["Undo with", undoCommand(held)],
    ["Needs", held.needs],
    ["Waits for", held.waits_for ?? ""],
    ["Applied by", held.apply_on_approval && ended === null ? "the last approval" : ""],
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

/** Returns "" unless the request has made a change that the log has. */
function undoCommand({ secret, version, logged_as: loggedAs }: HeldRequest): string {
  const id = secret && version !== undefined ? `${secret.name}@${version}` : loggedAs;
  return id === undefined ? "" : `strongroom kv revert ${shellWord(id)}`;
}

function stateOf({ state, outdated, change, applied, apply_on_approval: applies }: HeldRequest): string {
  if (applied !== undefined || (applies && state === "done")) return "applied";
  return (outdated ?? change?.outdated) ? "needs new approvals" : state;
}

function requesterOf({ request_entity: { id, name, alias_names, created_by } }: HeldRequest): string {
  const requester = nameOf({ entity_id: id, entity_name: name, alias_names });
  return created_by ? `${requester}, with a token from ${created_by.join(", ")}` : requester;
}

export function subjectOf({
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

function summaryOf({ group, secret, effect, applied, version, request_data: data }: HeldRequest): string {
  if (version !== undefined) return `${secret?.name} version ${version}`;
  if (applied !== undefined) return applied.map(appliedText).join("; ");
  if (effect?.secrets.some(({ keys }) => keys !== null)) return effectLine(effect, secret?.name ?? "");
  if (secret?.keys?.length) return `keys: ${secret.keys.join(", ")}`;
  return group !== undefined || data === null || Object.keys(data).length === 0 ? "" : JSON.stringify(data);
}

function appliedText({ name, version, warnings = [] }: AppliedSecret): string {
  return [`${name} version ${version}`, ...warnings.map((warning) => `(${warning})`)].join(" ");
}
