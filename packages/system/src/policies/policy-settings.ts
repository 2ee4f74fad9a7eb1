/** The fields of a policy's write beside its text: check-and-set, the expiry, and the version that it restores. */
import type { SystemContext } from "@strongroom/core/endpoint";
import { type Fields, formatTimestamp, invalidField, type JsonNode, refused } from "@strongroom/logical";
import { DEFAULT_POLICY } from "@strongroom/policy";
import type { History, VersionedPolicy } from "./policy-history.ts";

export const SETTING_FIELDS = {
  ttl: { type: "duration", description: "The time after which the policy is deleted; 0 for never." },
  expiration: {
    type: "json",
    meaning: "time",
    description: "The same as a point in time: RFC 3339, or seconds since 1970.",
  },
  cas: {
    type: "int",
    isOvertaken: (given: JsonNode, stored: JsonNode): boolean =>
      Number(given.asInteger()) < Number(stored.get("version")?.asInteger()),
    description: "Write only if the policy has this version; -1: only if it does not exist.",
  },
  cas_required: { type: "bool", description: "Whether this write and the next one need cas." },
  restored_from: { type: "int", description: "For a rollback: the version whose text this write repeats." },
} as const;

export interface PolicyWrite {
  /** In canonical form. */
  readonly name: string;
  readonly text: string;
  readonly fields: Fields<typeof SETTING_FIELDS>;
  /** A patch keeps the settings that it does not give. Any other write resets them. */
  readonly isPatch?: true;
}

const RFC_3339 = /^(\d{4}-\d\d-\d\d)T\d\d:\d\d:\d\d(?:\.\d{1,9})?(?:Z|[+-]\d\d:\d\d)$/;
/** Go's clients send this for a time that is not set. */
const UNSET_MS = Date.parse("0001-01-01T00:00:00Z");
const LAST_MS = Date.parse("9999-12-31T23:59:59Z");

/** Checks a write against the policy's state, and records it as a version. Throws `LogicalError`. */
export function recordWrite(
  policy: VersionedPolicy,
  { nowMs, token }: SystemContext,
  { name, text, fields, isPatch }: PolicyWrite,
): { readonly expiresMs: number | undefined; readonly warnings: readonly string[] } {
  const current = policy.current();
  const kept = isPatch && current;
  const expiry = expiryOf(fields, nowMs);
  const expiresMs = expiry === undefined ? kept?.expiresMs : expiry.atMs;
  const casRequired = fields.get("cas_required") ?? kept?.casRequired ?? false;
  const [cas, restoredFrom] = [fields.get("cas"), fields.get("restored_from")];
  if (name === DEFAULT_POLICY && expiresMs !== undefined) throw refused("the policy default cannot expire");
  checkCas(cas, current, casRequired);
  if (restoredFrom !== undefined && policy.textOf(restoredFrom)?.text !== text) {
    throw refused(`the policy has no version ${restoredFrom} with this text`);
  }
  policy.record(text, { actor: token.displayName, entityId: token.entityId, restoredFrom }, { casRequired, expiresMs });
  const lostMs = expiry === undefined && expiresMs === undefined ? current?.expiresMs : undefined;
  const warning = (timeMs: number): string =>
    `the policy was to expire at ${formatTimestamp(timeMs)}, and now does not: give ttl or expiration with each write`;
  return { expiresMs, warnings: lostMs === undefined ? [] : [warning(lostMs)] };
}

function checkCas(cas: number | undefined, current: History | undefined, isRequired: boolean): void {
  if (cas === undefined) {
    if (!isRequired && current?.casRequired !== true) return;
    throw refused("check-and-set parameter required for this policy: give its version as cas, or -1 to create it");
  }
  if (current === undefined ? cas === -1 || cas === 0 : cas === current.number) return;
  const state = current === undefined ? "does not exist" : `has the version ${current.number}`;
  throw refused(`check-and-set parameter did not match: the policy ${state}`);
}

/** Undefined if the request says nothing about it. `atMs` is undefined if it asks for no expiry. */
export function expiryOf(
  fields: Pick<Fields<Pick<typeof SETTING_FIELDS, "ttl" | "expiration">>, "get">,
  nowMs: number,
  what = "policy",
): { readonly atMs: number | undefined } | undefined {
  const [ttl, node] = [fields.get("ttl"), fields.get("expiration")];
  const given = node === undefined || node.isNull() ? undefined : (node.asString() ?? node.asNumberText() ?? "?");
  if (ttl === undefined && given === undefined) return undefined;
  const timeMs = timeOf(given ?? "");
  if (ttl && timeMs !== undefined) throw invalidField("give ttl or expiration, not both");
  const atMs = ttl ? Math.floor(nowMs) + 1000 * ttl : timeMs;
  if (atMs !== undefined && (atMs <= nowMs || atMs > LAST_MS)) {
    throw invalidField(`the ${what} must expire in the future, and before the year 10000`);
  }
  return { atMs };
}

function timeOf(text: string): number | undefined {
  if (/^0?s?$/.test(text)) return undefined;
  if (/^\d{1,15}$/.test(text)) return 1000 * Number(text);
  const [timeMs, day = ""] = [Date.parse(text), RFC_3339.exec(text)?.[1]];
  // The parser takes February 30 for a day in March.
  if (Number.isNaN(timeMs) || day === "" || !new Date(day).toISOString().startsWith(day)) {
    throw invalidField("expiration must be a time such as 2030-01-31T12:00:00Z, or seconds since 1970");
  }
  return timeMs === UNSET_MS ? undefined : timeMs;
}
