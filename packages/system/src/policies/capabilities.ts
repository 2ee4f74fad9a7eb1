/** `sys/capabilities`, `sys/capabilities-self` and `sys/capabilities-accessor`: a token's capabilities on paths. */

import {
  type CoreServices,
  defineSystemPath,
  type SystemBackend,
  type SystemContext,
  type SystemPath,
} from "@strongroom/core/endpoint";
import type { TokenEntry } from "@strongroom/core/token";
import type { DataResponse } from "@strongroom/logical";
import { trimAround } from "@strongroom/runtime";
import { withOpenOperations } from "../access/open-paths.ts";
import { PATHS_FIELDS, pathsOf, policyCheckOf, tokenOfAccessor, tokenOfId } from "../access/policy-body.ts";
import { TOKEN_TEXT } from "../common/named-token.ts";

type Services = Pick<CoreServices, "budgets" | "mounts" | "namespaces" | "policies" | "tokens">;

const ENDPOINT = { effect: "none", access: "policy", reply: "top-level" } as const;

export function capabilitiesPaths(services: Services, systems: () => readonly SystemBackend[]): readonly SystemPath[] {
  /** By path. For a single path also under `capabilities`; with several, that would look like another path. */
  const answer = async (
    { transaction, pacer }: SystemContext,
    token: TokenEntry,
    paths: readonly string[],
    prefix = "",
  ): Promise<DataResponse> => {
    const byPath: (readonly [string, readonly string[]])[] = [];
    for (const path of paths) {
      // A path can take milliseconds against thousands of overlapping rules.
      await pacer.step();
      const { acl, asked, target } = policyCheckOf(services, systems(), transaction, { token, path: prefix + path });
      const granted = acl.capabilities(asked.path, asked.canonicalPath, asked.spelling, asked.possibleSpelling);
      byPath.push([path, withOpenOperations(granted, target)]);
    }
    const members = byPath.length === 1 ? [["capabilities", byPath[0]?.[1] ?? []], ...byPath] : byPath;
    // Creates own members, whatever the paths are called.
    return { kind: "data", data: Object.fromEntries(members) };
  };
  return [
    defineSystemPath({
      ...ENDPOINT,
      pattern: "capabilities",
      fields: {
        ...PATHS_FIELDS,
        token: { ...TOKEN_TEXT, description: "The token to check (default: the one of this request).", default: "" },
      },
      operations: {
        update: {
          summary: "Show a token's capabilities on paths.",
          handler: (context, fields) => {
            const paths = pathsOf(fields);
            const id = fields.get("token");
            const token = id === "" ? context.token : tokenOfId(services, context.transaction, id, context.nowMs);
            return answer(context, token, paths);
          },
        },
      },
      synopsis: "A token's capabilities on paths.",
      description: "Matches the decision about a request, except for conditions on its parameters and wrapping.",
    }),
    defineSystemPath({
      ...ENDPOINT,
      pattern: "capabilities-accessor",
      fields: {
        ...PATHS_FIELDS,
        accessor: { type: "string", description: "The accessor of the token to check.", default: "" },
      },
      operations: {
        update: {
          summary: "Show the capabilities of an accessor's token on paths.",
          handler: (context, fields) => {
            const paths = pathsOf(fields);
            const token = tokenOfAccessor(services.tokens, context.transaction, fields.get("accessor"), context.nowMs);
            return answer(context, token, paths);
          },
        },
      },
      synopsis: "The capabilities of an accessor's token on paths.",
      description: "Does not return the token itself.",
    }),
    defineSystemPath({
      ...ENDPOINT,
      pattern: "capabilities-self",
      fields: {
        ...PATHS_FIELDS,
        token: { ...TOKEN_TEXT, description: "This parameter is ignored." },
        namespace: {
          type: "string",
          meaning: "folder",
          description: "A namespace below the request's, in which the paths are.",
        },
      },
      operations: {
        update: {
          summary: "Show the capabilities of this request's token on paths.",
          handler: (context, fields) => {
            const namespace = trimAround(fields.get("namespace") ?? "", "/");
            const prefix = namespace === "" || namespace === "root" ? "" : `${namespace}/`;
            return answer(context, context.token, pathsOf(fields), prefix);
          },
        },
      },
      synopsis: "The capabilities of this request's token on paths.",
      description: "The default policy grants this to every token.",
    }),
  ];
}
