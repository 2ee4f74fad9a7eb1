/** Recognizes the times and references in a response by their names, since the description has no types of responses. */
import type { Json, JsonObject } from "../api/json.ts";
import type { ReferenceKind } from "../components/references.tsx";

const TIME_NAME = /(?:time|_at|expiration|expiry|not_after|not_before|_date)$|^(?:exp|iat|nbf)$/;
const TIMESTAMP = /^[2-9]\d{3}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d{1,9})?(?:Z|[+-]\d\d:\d\d)$/;
/** Seconds since 1970 from 2001 on. A smaller number is a duration, or 0 for "never". */
const EPOCH_SECONDS = /^\d{10,11}$/;

const REFERENCES: readonly (readonly [RegExp, ReferenceKind])[] = [
  [/^(?:token|identity|allowed|disallowed)_policies$/, "policy"],
  [/^(?:(?:member|identity|owner)_)?entity_ids?$/, "entity"],
  [/^(?:(?:direct|inherited|member|parent|approver|identity)_)?group_ids$/, "group"],
  [/^(?:mount_accessor|auth_method_accessors)$/, "login-mount"],
];

type Readable = { readonly time: string } | { readonly kind: ReferenceKind; readonly values: readonly string[] };

/** Returns a member of `data` as a time or as references, or undefined if it is neither. */
export function readable(data: JsonObject, name: string): Readable | undefined {
  const value = data[name] ?? null;
  if (typeof value === "string" && TIMESTAMP.test(value) && Date.parse(value) > 0) return { time: value };
  if (typeof value === "number" && TIME_NAME.test(name) && EPOCH_SECONDS.test(String(value)))
    return { time: new Date(value * 1000).toISOString() };
  // The `policies` of an engine's role are those of another system, such as Consul.
  const isOwn = name === "policies" && ["token_policies", "entity_id", "namespace_id"].some((each) => each in data);
  const kind = isOwn ? "policy" : REFERENCES.find(([pattern]) => pattern.test(name))?.[1];
  const values: readonly Json[] = Array.isArray(value) ? value : [value];
  return kind && values.every((each) => typeof each === "string") ? { kind, values } : undefined;
}
