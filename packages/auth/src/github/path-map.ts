/** `map/teams/NAME` and `map/users/NAME`: the policies of teams and users. */
import { definePath, listPath, type PathDefinition, segmentOf } from "@strongroom/logical";
import { checkExternalName } from "../common/external-names.ts";
import { type MappingKind, readMappings, writeMapping } from "../common/mappings.ts";

export function mapPaths(noun: "team" | "user", kind: MappingKind): readonly PathDefinition[] {
  const pattern = `map/${noun}s`;
  const list = listPath({ pattern, folder: `${kind.noun}/`, what: `mapped ${noun}s`, encode: segmentOf });
  const nameOf = (given: string | undefined): string => checkExternalName(given, "name").toLowerCase();
  const mapping = definePath({
    pattern: `${pattern}/:key`,
    object: { noun, list: pattern, grantsLogins: true, restricts: true, computed: ["key"] },
    rewrite: "whole",
    caseless: true,
    fields: {
      key: { type: "string", description: `The name of the ${noun}, or default for all members.` },
      value: { type: "comma-string-slice", namesPolicies: true, description: "Policies of the tokens." },
    },
    operations: {
      read: {
        summary: `Show the mapping of a ${noun}.`,
        handler: ({ storage }, _request, fields) => {
          const key = nameOf(fields.get("key"));
          const [found] = readMappings(storage, kind, [key]);
          // Vault's clients expect a success for a name without a mapping.
          return { kind: "data", data: found === undefined ? {} : { key, value: found.policies.join(",") } };
        },
      },
      update: {
        summary: `Create or replace the mapping of a ${noun}.`,
        handler: ({ storage }, _request, fields) => {
          const policies = (fields.get("value") ?? []).filter((name) => name !== "");
          writeMapping(storage, kind, nameOf(fields.get("key")), { policies, groups: [] });
          return { kind: "empty" };
        },
      },
      delete: {
        summary: `Delete the mapping of a ${noun}.`,
        handler: ({ storage }, _request, fields) => {
          writeMapping(storage, kind, nameOf(fields.get("key")), undefined);
          return { kind: "empty" };
        },
      },
    },
    synopsis: `Maps a ${noun} to policies.`,
    description: "Existing tokens keep their policies, and cannot be renewed after a change.",
  });
  return [list, mapping];
}
