/** `sys/policies/detailed/acl`: the policies with their texts, all or those below a name. */
import { type CoreServices, defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { policiesBelow } from "./policies-acl.ts";

export function policiesDetailedPaths(services: Pick<CoreServices, "policies">): readonly SystemPath[] {
  return ["policies/detailed/acl", "policies/detailed/acl/*name"].map((pattern) =>
    defineSystemPath({
      pattern,
      access: "policy",
      run: "transaction",
      reply: "envelope",
      caseless: true,
      fields: { name: { type: "string", description: "List only the policies below this name." } },
      operations: {
        list: {
          summary: "List the policies with their texts.",
          handler: async (context, fields) => {
            const keys = await policiesBelow(services, context, fields.get("name"));
            if (keys.length === 0) return { kind: "not-found" };
            const textOf = (name: string): string => services.policies.get(context.transaction, name)?.text ?? "";
            const info = new Map(keys.map((name) => [name, { name, policy: textOf(name) }]));
            return { kind: "data", data: { key_info: info, keys } };
          },
        },
      },
      synopsis: "The policies with their texts.",
      description: "The capability list on this path shows the texts, even without read on sys/policies/acl.",
    }),
  );
}
