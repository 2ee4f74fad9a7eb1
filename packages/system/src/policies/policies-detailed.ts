/** `sys/policies/detailed/acl`: the policies with their texts, all or those below a name. */
import { jsonBytes } from "@strongroom/core";
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { encodeJson, type JsonValue, RawJson } from "@strongroom/logical";
import { policiesBelow } from "./policies-acl.ts";
import type { HistoryServices } from "./policy-history.ts";
import { shownPolicy } from "./policy-read.ts";

export function policiesDetailedPaths(
  services: HistoryServices & Pick<CoreServices, "budgets">,
): readonly SystemPath[] {
  return ["policies/detailed/acl", "policies/detailed/acl/*name"].map((pattern) =>
    defineSystemPath({
      pattern,
      access: "policy",
      caseless: true,
      fields: { name: { type: "string", description: "List only the policies below this name." } },
      operations: {
        list: {
          summary: "List the policies with their texts.",
          handler: async (context, fields) => {
            const names = await policiesBelow(services, context, fields.get("name"));
            const info = new Map<string, JsonValue>();
            const memory = services.budgets.memoryOf(context);
            try {
              for (const name of names) {
                const shown = shownPolicy(services, context, name);
                if (shown === undefined) continue;
                // Encoding all texts with the response would be one long step.
                const encoded = { ...shown, policy: new RawJson(encodeJson(shown["policy"] ?? "")) };
                memory.draw(jsonBytes(encoded));
                info.set(name, encoded);
                await context.pacer.step();
              }
            } finally {
              memory.release();
            }
            if (info.size === 0) return { kind: "not-found" };
            return { kind: "data", data: { key_info: info, keys: [...info.keys()] } };
          },
        },
      },
      synopsis: "The policies with their texts.",
      description: "The capability list on this path shows the texts, even without read on sys/policies/acl.",
    }),
  );
}
