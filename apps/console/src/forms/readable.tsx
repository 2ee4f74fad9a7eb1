/** Recognizes the times and references in a response by their names, since the description has no types of responses. */
import type { ReactNode } from "react";
import type { Json, JsonObject } from "../api/json.ts";
import { type ReferenceKind, References } from "../components/references.tsx";
import { Moment } from "../components/time.tsx";

const TIME_NAME = /(?:time|_at|expiration|expiry|not_after|not_before|_date)$|^(?:exp|iat|nbf)$/;
const TIMESTAMP = /^[2-9]\d{3}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d{1,9})?(?:Z|[+-]\d\d:\d\d)$/;
/** Seconds since 1970 from 2001 on. A smaller number is a duration, or 0 for "never". */
const EPOCH_SECONDS = /^\d{10,11}$/;

const REFERENCES: readonly (readonly [RegExp, ReferenceKind])[] = [
  [/^(?:token|identity|allowed|disallowed)_policies$/, "policy"],
  [/(?:^|_)entity_ids?$/, "entity"],
  [/^(?:(?:direct|inherited|member|parent|approver|identity)_)?group_ids$/, "group"],
  [/^(?:mount_accessor|auth_method_accessors)$/, "login-mount"],
];

/** Returns a member of `data` as a date or as links, or undefined if it is neither. */
export function readable(name: string, value: Json, data: JsonObject): ReactNode | undefined {
  if (typeof value === "string" && TIMESTAMP.test(value) && Date.parse(value) > 0) return <Moment time={value} />;
  if (typeof value === "number" && TIME_NAME.test(name) && EPOCH_SECONDS.test(String(value)))
    return <Moment time={new Date(value * 1000).toISOString()} />;
  // The `policies` of an engine's role are those of another system, such as Consul.
  const hasOwnPolicies = ["token_policies", "entity_id", "namespace_id"].some((sibling) => sibling in data);
  const kind =
    name === "policies" && hasOwnPolicies ? "policy" : REFERENCES.find(([pattern]) => pattern.test(name))?.[1];
  const values: readonly Json[] = Array.isArray(value) ? value : [value];
  return kind && values.every((each) => typeof each === "string") ? (
    <References kind={kind} values={values} />
  ) : undefined;
}
