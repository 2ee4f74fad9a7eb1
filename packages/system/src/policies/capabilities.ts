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
import { withOpenOperations } from "./open-paths.ts";
import { PATHS_FIELDS, pathsOf, policyCheckOf, tokenOfAccessor, tokenOfId } from "./policy-body.ts";

type Services = Pick<CoreServices, "budgets" | "mounts" | "namespaces" | "policies" | "tokens">;

type Systems = () => readonly SystemBackend[];

export function capabilitiesPath(services: Services, systems: Systems): SystemPath {
  return defineSystemPath({
    pattern: "capabilities",
    effect: "none",
    access: "policy",
    reply: "top-level",
    fields: {
      ...PATHS_FIELDS,
      token: {
        type: "string",
        secret: true,
        size: "medium",
        description: "The token to check (default: the one of this request).",
        default: "",
      },
    },
    operations: {
      update: {
        summary: "Show a token's capabilities on paths.",
        handler: (context, fields) => {
          const { transaction, token: own } = context;
          const paths = pathsOf(fields);
          const id = fields.get("token");
          const token = id === "" ? own : tokenOfId(services, transaction, id, context.nowMs);
          return capabilitiesOf(services, systems(), context, { token, paths });
        },
      },
    },
    synopsis: "A token's capabilities on paths.",
    description: "Matches the decision about a request, except for conditions on its parameters and wrapping.",
  });
}

export function capabilitiesSelfPath(services: Omit<Services, "tokens">, systems: Systems): SystemPath {
  return defineSystemPath({
    pattern: "capabilities-self",
    effect: "none",
    access: "policy",
    reply: "top-level",
    fields: {
      ...PATHS_FIELDS,
      token: { type: "string", secret: true, size: "medium", description: "This parameter is ignored." },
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
          const { token } = context;
          const paths = pathsOf(fields);
          const namespace = trimAround(fields.get("namespace") ?? "", "/");
          const prefix = namespace === "" || namespace === "root" ? "" : `${namespace}/`;
          return capabilitiesOf(services, systems(), context, { token, paths, prefix });
        },
      },
    },
    synopsis: "The capabilities of this request's token on paths.",
    description: "The default policy grants this to every token.",
  });
}

export function capabilitiesAccessorPath(services: Services, systems: Systems): SystemPath {
  const { tokens } = services;
  return defineSystemPath({
    pattern: "capabilities-accessor",
    effect: "none",
    access: "policy",
    reply: "top-level",
    fields: {
      ...PATHS_FIELDS,
      accessor: { type: "string", description: "The accessor of the token to check.", default: "" },
    },
    operations: {
      update: {
        summary: "Show the capabilities of an accessor's token on paths.",
        handler: (context, fields) => {
          const { transaction } = context;
          const paths = pathsOf(fields);
          const token = tokenOfAccessor(tokens, transaction, fields.get("accessor"), context.nowMs);
          return capabilitiesOf(services, systems(), context, { token, paths });
        },
      },
    },
    synopsis: "The capabilities of an accessor's token on paths.",
    description: "Does not return the token itself.",
  });
}

/** By path. For a single path also under `capabilities`; with several, that would look like another path. */
async function capabilitiesOf(
  services: Omit<Services, "tokens">,
  systems: readonly SystemBackend[],
  { transaction, pacer }: SystemContext,
  {
    token,
    paths,
    prefix = "",
  }: { readonly token: TokenEntry; readonly paths: readonly string[]; readonly prefix?: string },
): Promise<DataResponse> {
  const byPath: (readonly [string, readonly string[]])[] = [];
  for (const path of paths) {
    // A path can take milliseconds against thousands of overlapping rules.
    await pacer.step();
    const { acl, asked, target } = policyCheckOf(services, systems, transaction, { token, path: prefix + path });
    byPath.push([path, withOpenOperations(acl.capabilities(asked.path, asked.canonicalPath, asked.spelling), target)]);
  }
  // Creates own members, whatever the paths are called.
  const data = Object.fromEntries(byPath.length === 1 ? [["capabilities", byPath[0]?.[1] ?? []], ...byPath] : byPath);
  return { kind: "data", data };
}
