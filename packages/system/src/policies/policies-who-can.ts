/** `sys/policies/who-can`: lists the entities, groups, tokens and login roles that have an operation on a path. */

import { isWithin, type Namespace } from "@strongroom/core/common";
import type { CoreServices, SystemContext } from "@strongroom/core/endpoint";
import {
  defineSystemPath,
  type SystemBackend,
  type SystemPath,
  type Target,
  takesPolicy,
} from "@strongroom/core/endpoint";
import { type JsonValue, LogicalError, type LogicalResponse, withWarnings } from "@strongroom/logical";
import { type Holder, holdersOf, reviewOf } from "./holders.ts";
import { type Access, PathAccess } from "./path-access.ts";
import { locatePath, pathOf } from "./policy-body.ts";

const OPERATIONS = ["read", "list", "scan", "create", "update", "patch", "delete"] as const;
type Asked = { readonly path: string; readonly operation: (typeof OPERATIONS)[number] };

export function policiesWhoCanPath(services: CoreServices, systems: () => readonly SystemBackend[]): SystemPath {
  return defineSystemPath({
    pattern: "policies/who-can",
    access: "sudo",
    run: "transaction",
    reply: "envelope",
    omitsAuditedData: true,
    fields: {
      path: { type: "string", description: "The path as in the API, such as secret/data/app.", default: "" },
      operation: { type: "string", description: `One of ${OPERATIONS.join(", ")}.`, default: "read" },
    },
    operations: {
      update: {
        summary: "List the holders of an operation on a path.",
        // A preparation reads one state, and guards none of its rows.
        prepare: (context, fields) =>
          whoCan(services, systems(), context, askedOf(fields.get("path"), fields.get("operation"))),
        handler: ({ prepared }) => prepared as LogicalResponse,
      },
    },
    synopsis: "The entities, groups, tokens and login roles that have an operation on a path.",
    description:
      "Each comes with the rules that grant the operation. Batch tokens are not stored, so only the roles that issue them " +
      "are listed. The holders of namespaces that enclose the request's are not listed.",
  });
}

function askedOf(rawPath: string, rawOperation: string): Asked {
  const operation = OPERATIONS.find((each) => each === rawOperation);
  if (operation === undefined) {
    throw new LogicalError("invalid_request", `operation must be one of ${OPERATIONS.join(", ")}`);
  }
  const path = pathOf(rawPath);
  const isFolder = operation === "list" || operation === "scan";
  return { operation, path: isFolder && !path.endsWith("/") ? `${path}/` : path };
}

async function whoCan(
  services: CoreServices,
  systems: readonly SystemBackend[],
  context: SystemContext,
  { path, operation }: Asked,
): Promise<LogicalResponse> {
  const review = reviewOf(services, context);
  const { namespace, target, askedFrom } = locatePath(services, systems, review.tx, path);
  const holders: JsonValue[] = [];
  for (let home: Namespace | undefined = namespace; home && isWithin(home, context.namespace); home = home.parent) {
    const access = new PathAccess(review, home, { ...askedFrom(home), operation });
    const place = home.path.slice(context.namespace.path.length);
    for await (const holder of holdersOf(review, home)) {
      const found = access.of(holder);
      if (found !== undefined) holders.push(bodyOf(holder, place, found));
    }
  }
  const warnings = warningsAbout(target, operation, namespace.path.slice(context.namespace.path.length));
  if (context.namespace.parent !== undefined) {
    warnings.push("tokens of the enclosing namespaces may have this access too, and are not listed");
  }
  return withWarnings({ kind: "data", data: { path, operation, holders } }, warnings);
}

function bodyOf(holder: Holder, namespace: string, { rules, conditions }: Access): JsonValue {
  const { kind, id, name } = holder;
  return {
    kind,
    namespace,
    id,
    name,
    rules: rules.map((rule) => ({ ...rule, from: holder.sourceOf(rule.policy) })),
    conditions,
  };
}

/** `prefix` has the namespaces at the start of the path. */
function warningsAbout(target: Target | undefined, operation: Asked["operation"], prefix: string): string[] {
  if (target === undefined) return ["no mount serves this path"];
  if (!takesPolicy(target, operation === "scan" ? "list" : operation)) {
    return ["this path needs no policy, so clients that are not listed can use it too"];
  }
  const isVersioned =
    target.kind === "engine" && target.engine.entry.type === "kv" && target.mount.options.get("version") === "2";
  if (!isVersioned || target.match?.route.pattern.startsWith("*") === false) return [];
  const folder = operation === "list" || operation === "scan" ? "metadata" : "data";
  return [
    `this mount keeps versions: a request for this secret has the path ${prefix}${target.mount.path}${folder}/${target.below}`,
  ];
}
