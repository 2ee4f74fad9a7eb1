/** `sys/internal/counters`: the numbers of tokens and entities in a namespace. */

import { type CoreServices, defineSystemPath, type SystemContext, type SystemPath } from "@strongroom/core/endpoint";
import type { JsonMembers } from "@strongroom/core/request";
import { liveAccessors } from "@strongroom/core/token";
import { LogicalError } from "@strongroom/logical";

export function counterPaths(services: Pick<CoreServices, "identities" | "tokens">): readonly SystemPath[] {
  return [
    counterPath("tokens", "The number of valid service tokens.", async ({ transaction, nowMs }) => {
      let total = 0;
      for await (const _ of liveAccessors(services.tokens.store, transaction, nowMs)) total++;
      return { service_tokens: { total } };
    }),
    counterPath("entities", "The number of entities.", async ({ transaction }) => ({
      entities: { total: await services.identities.entities.count(transaction) },
    })),
    counterPath("requests", "Removed, as in Vault 1.9; use sys/metrics.", () => {
      throw new LogicalError("unsupported_path", "The functionality has been removed on this path; use sys/metrics");
    }),
  ];
}

function counterPath(
  name: string,
  summary: string,
  count: (context: SystemContext) => Promise<JsonMembers>,
): SystemPath {
  return defineSystemPath({
    pattern: `internal/counters/${name}`,
    access: "policy",
    operations: {
      read: { summary, handler: async (context) => ({ kind: "data", data: { counters: await count(context) } }) },
    },
    synopsis: summary,
    description: "They are counted anew for each request, so the time grows with the number.",
  });
}
