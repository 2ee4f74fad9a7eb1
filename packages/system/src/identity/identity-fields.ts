/** Fields and lists that several identity endpoints share, and their limits. */

import { defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import type { GroupStore } from "@strongroom/core/identity";
import type { JsonMembers } from "@strongroom/core/request";
import {
  canonicalPolicyName,
  type Fields,
  invalid,
  invalidField,
  type LogicalResponse,
  type Pacer,
} from "@strongroom/logical";
import { ROOT_POLICY } from "@strongroom/policy";

/** Details of more entries than these would fill the server's memory. */
const MAX_DETAILED = 10_000;

export const LIST_FIELDS = {
  after: { type: "string", description: "Return only keys after this one.", default: "" },
  limit: { type: "int", description: "Maximum number of keys (default: all).", default: 0 },
} as const;

/** The base of a field named `id`. An ID of the identity store is no credential. */
export const PUBLIC_ID = { type: "string", secret: false } as const;

export const ALIAS_NAME = { type: "string", meaning: "loose-name", meaningVaries: true, default: "" } as const;
export const ALIAS_MOUNT = { type: "string", refersTo: "login-mount", default: "" } as const;

/**
 * Returns policy names in canonical form, without duplicates. Throws `LogicalError` for the root policy, however it is
 * spelled.
 */
export function policiesOf(given: readonly string[]): readonly string[] {
  const policies = [...new Set(given.map(canonicalPolicyName))].filter((name) => name !== "");
  if (policies.includes(ROOT_POLICY)) throw invalid("policies cannot contain root");
  return policies.sort();
}

/** Returns the endpoint that lists entities or groups by name. `what` is a plural for the help. */
export function namesPath(list: Record<"pattern" | "what", string>, store: Pick<GroupStore, "names">): SystemPath {
  return defineSystemPath({
    pattern: list.pattern,
    access: "policy",
    fields: LIST_FIELDS,
    operations: {
      list: {
        summary: `List the names of all ${list.what}.`,
        handler: async ({ transaction }, fields) => listPage(transaction.pacer, await store.names(transaction), fields),
      },
    },
    synopsis: `The names of all ${list.what}.`,
    description: "Shows capital letters as they were written. Names are unique whatever their case.",
  });
}

/** One page of sorted keys. `detail` describes one of them for `key_info`, unless the page is very long. */
export async function listPage(
  pacer: Pacer,
  keys: readonly string[],
  fields: Pick<Fields<typeof LIST_FIELDS>, "get">,
  detail?: (key: string) => JsonMembers | undefined | Promise<JsonMembers | undefined>,
): Promise<LogicalResponse> {
  const [after, limit] = [fields.get("after"), fields.get("limit")];
  if (limit < 0) throw invalidField("limit cannot be negative");
  const rest = after === "" ? keys : keys.filter((key) => key > after);
  const page = limit === 0 ? rest : rest.slice(0, limit);
  if (page.length === 0) return { kind: "not-found" };
  if (detail === undefined) return { kind: "list", keys: page };
  if (page.length > MAX_DETAILED) {
    const warning = `key_info is only returned for up to ${MAX_DETAILED} keys; list them in pages with "limit" and "after"`;
    return { kind: "list", keys: page, warnings: [warning] };
  }
  const info = new Map<string, JsonMembers>();
  for (const key of page) {
    const known = await detail(key);
    if (known !== undefined) info.set(key, known);
    await pacer.step();
  }
  return { kind: "data", data: { key_info: info, keys: page } };
}
