/**
 * `sys/request-plan`: says whether requests of the client would run, be held or be refused. It has a path of its own, because a
 * server without it would ignore a field of those requests, and write.
 */
import { defineSystemPath, type PlannedCall, type SystemPath } from "@strongroom/core/endpoint";
import { PermissionDeniedError, PolicyDeniedError } from "@strongroom/core/request";
import { invalid, type JsonNode, type JsonValue } from "@strongroom/logical";
import { checkWritePath, MAX_WRITES } from "../batch/batch-write.ts";
import { plannedData } from "../common/planned.ts";

const OPERATIONS = ["read", "list", "update", "patch", "delete"] as const;

export function requestPlanPath(): SystemPath {
  return defineSystemPath({
    pattern: "request-plan",
    effect: "none",
    access: "authenticated",
    follows: "token",
    batch: "writes",
    omitsAuditedBody: true,
    fields: {
      requests: {
        type: "json",
        secret: true,
        size: "body",
        description: `A list of up to ${MAX_WRITES} requests. Each has its operation (${OPERATIONS.join(", ")}), its path, and perhaps a body.`,
      },
      rehearse: {
        type: "bool",
        default: false,
        description:
          "For a single request: also try the write of a secret, a share, a protection or a policy, or a restore from the trash.",
      },
    },
    operations: {
      update: {
        summary: "Make the checks of requests, and write nothing.",
        handler: async (context, fields) => {
          const results: JsonValue[] = [];
          for (const [index, call] of callsOf(fields.get("requests"), fields.get("rehearse")).entries()) {
            await context.pacer.step(call.body?.length);
            const check = async () => {
              const gate = await context.planCall(call, index).catch(namingDenial(call));
              return { needs_approval: gate !== undefined };
            };
            results.push(await plannedData(context, check));
          }
          return { kind: "data", data: { results } };
        },
      },
    },
    synopsis: "The plan of any requests.",
    description:
      'It needs no rule of its own. In each of the "results", "refusal" has the error that policies, gates and protections would give ' +
      'the request now, perhaps with its "subcode". If that is empty, "needs_approval" says whether it would be held.',
  });
}

/** Throws `LogicalError`. */
function callsOf(given: JsonNode | undefined, rehearses: boolean): readonly PlannedCall[] {
  const requests = given?.kind === "array" ? given.elements() : [];
  if (requests.length === 0 || requests.length > MAX_WRITES)
    throw invalid(`requests must be a list of 1 to ${MAX_WRITES} requests`);
  // A transaction remembers some of its discarded writes, such as those of the mount table.
  if (rehearses && requests.length > 1) throw invalid("rehearse takes a single request");
  return requests.map((request, index) => {
    const member = (name: string) => (request.isObject() ? request.get(name) : undefined);
    const operation = OPERATIONS.find((each) => each === member("operation")?.asString());
    const path = member("path")?.asString();
    if (operation === undefined || path === undefined)
      throw invalid(`request ${index + 1} needs a path, and one of the operations ${OPERATIONS.join(", ")}`);
    checkWritePath(path, index);
    const contentType = operation === "patch" ? "application/merge-patch+json" : "application/json";
    const body = member("body")?.bytes();
    return { operation, path, query: new Map(), ...(body && { body }), contentType, rehearses };
  });
}

/** For `catch`: the usual refusal by policies names neither the request nor the reason. */
function namingDenial({ operation, path }: PlannedCall): (error: unknown) => never {
  return (error) => {
    if (!(error instanceof PolicyDeniedError)) throw error;
    const limit =
      error.parameter === undefined ? "" : `, because its policies restrict the parameter ${error.parameter}`;
    const verb = operation === "update" ? "write" : operation;
    throw new PermissionDeniedError(`permission denied: this token may not ${verb} ${path}${limit}`);
  };
}
