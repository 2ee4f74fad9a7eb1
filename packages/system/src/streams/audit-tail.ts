/** `sys/audit-tail`: the newest audit records of this node or of all members, and those that follow. */

import {
  AUDITED_OPERATIONS,
  AuditSalt,
  AuditTail,
  type ClusterTailEvent,
  clusterTail,
  parseClusterCursor,
  parseTailCursor,
  type TailedMember,
} from "@strongroom/audit";
import { readLocally } from "@strongroom/core/common";
import { type CoreServices, defineSystemPath, type SystemContext, type SystemPath } from "@strongroom/core/endpoint";
import type { JsonMembers } from "@strongroom/core/request";
import { requireRequest, type StreamBudget } from "@strongroom/core/streams";
import { invalid, RawJson } from "@strongroom/logical";
import { asError, Slots, utf8 } from "@strongroom/runtime";
import { fixedStart, readPath } from "@strongroom/runtime/typed-path";
import { namedSecret } from "../access/secret-names.ts";
import { recordedPaths, requireKnownWildcards } from "../access/typed-paths.ts";
import { visibleNamespaces } from "../access/visible-namespaces.ts";

const LAST_MAX = 1000;
/** A tail polls the audit directory and reads it in large batches. */
const TAIL_WEIGHT = 100;
const TYPES = ["request", "response", "refused", "ceremony", "member-unseal", "stream"];

export function auditTailPath(
  services: Pick<CoreServices, "dependencies" | "mounts" | "namespaces" | "streams">,
): SystemPath {
  const { streams, namespaces, dependencies } = services;
  const { auditDisk: disk, auditMembers, barrier, clock, store, timers } = dependencies;
  const questions = new Slots(1);
  /** A tenant asks each member one question at a time, and an answer counts before the next is asked for. */
  const metered = async (tenant: string, signal: AbortSignal, budget: StreamBudget): Promise<TailedMember[]> =>
    (await auditMembers()).map((member) => ({
      ...member,
      tail: async (question) => {
        const answer = await questions.use(signal, () => member.tail(question), `${tenant} ${member.nodeId}`);
        try {
          if ("records" in answer) budget.draw(answer.records.reduce((sum, { length }) => sum + length, 0));
          return answer;
        } catch (error) {
          return { node: member.name, kind: "failed", message: asError(error).message };
        }
      },
    }));
  /** A secret's name stands for all its routes. As in a search, reads mean those of the values. */
  const pathsOf = (
    { namespace }: Pick<SystemContext, "namespace">,
    given: string,
    options: { readonly isOfReads: boolean; readonly isOfCluster: boolean },
  ) =>
    readLocally(store, (tx) => {
      const typed = readPath(given);
      if (options.isOfCluster && fixedStart(typed.path) !== typed.path) requireKnownWildcards(tx, "a wildcard");
      const isOneRoute = options.isOfReads || namedSecret({ services, tx }, namespace, typed.path) === undefined;
      const { values, others } = recordedPaths({ services, tx }, namespace, typed.covers, { isOneRoute });
      const [path = "", ...alsoAt] = [...values, ...others];
      return { path, alsoAt };
    });
  return defineSystemPath({
    pattern: "audit-tail",
    access: "sudo",
    run: "effect",
    fields: {
      after: {
        type: "string",
        description:
          "The last record received of each stream: STREAM:SEQ,STREAM:SEQ. For a cluster: the cursor of a bookmark.",
        default: "",
      },
      last: {
        type: "int",
        description: `Without "after": earlier records to start with, at most ${LAST_MAX}.`,
        default: 10,
      },
      cluster: { type: "bool", description: "Show the records of all members.", default: false },
      follow: { type: "bool", description: "Wait for new records.", default: false },
      path: {
        type: "string",
        meaning: "trimmed",
        description:
          "Show only this secret, folder or path of the API, with all below it. + is one segment, and * the rest.",
        default: "",
      },
      types: { type: "comma-string-slice", description: `Show only records of these types: ${TYPES.join(", ")}.` },
      operations: {
        type: "comma-string-slice",
        description: `Show only these operations: ${AUDITED_OPERATIONS.join(", ")}.`,
      },
      client: { type: "string", description: "Show only requests of this entity id or display name.", default: "" },
      errors: { type: "bool", description: "Show only records with an error.", default: false },
    },
    operations: {
      read: {
        summary: "Show or follow the audit records of this node or of the cluster.",
        handler: async (context, fields) => {
          const visible = visibleNamespaces(namespaces, context.namespace);
          const filter = {
            ...pathsOf(context, fields.get("path"), {
              isOfReads: fields.get("operations")?.join() === "read",
              isOfCluster: fields.get("cluster"),
            }),
            types: chosen("types", fields.get("types") ?? [], TYPES),
            operations: chosen("operations", fields.get("operations") ?? [], AUDITED_OPERATIONS),
            client: fields.get("client"),
            errors: fields.get("errors"),
            // A namespace that is created later shows up in a stream that is already open.
            get namespaceIds() {
              return visible();
            },
          };
          const [after, last, follow] = [fields.get("after"), fields.get("last"), fields.get("follow")];
          const withAccess = streams.admit(context);
          const authorize = (): void =>
            withAccess((acl) => requireRequest(acl, context.request, { sudo: true, fields: fields.schemas }));
          const stream = { account: context.account, weight: TAIL_WEIGHT, authorize };
          if (fields.get("cluster")) {
            const options = { from: startOf(after, last, parseClusterCursor, "1/000001-9f2c41d0:120"), follow, filter };
            return streams.respond({
              ...stream,
              source: (signal, budget) => {
                const members = (): Promise<TailedMember[]> => metered(context.account.tenant, signal, budget);
                return clusterMessages(clusterTail({ ...options, signal }, { members, clock, timers }), budget);
              },
            });
          }
          const options = { from: startOf(after, last, parseTailCursor, "000001-9f2c41d0:120"), follow, filter };
          const parts = { disk, salt: new AuditSalt(barrier), clock, timers };
          return streams.respond({
            ...stream,
            source: (signal, budget) => messages(new AuditTail({ ...options, signal }, { ...parts, budget }), budget),
          });
        },
      },
    },
    synopsis: "The audit records of this node or of the cluster.",
    description:
      "A WebSocket, or a response with one JSON object a line. Secrets and accessors are HMACs, as for a device.",
  });
}

async function* messages(tail: AuditTail, budget: StreamBudget): AsyncGenerator<JsonMembers, void> {
  for await (const event of tail.events()) {
    if (event.type === "bookmark") budget.give(Number.POSITIVE_INFINITY);
    yield event.type === "record" ? { type: "record", record: new RawJson(event.json) } : event;
  }
}

async function* clusterMessages(
  events: AsyncIterable<ClusterTailEvent>,
  budget: StreamBudget,
): AsyncGenerator<JsonMembers, void> {
  for await (const event of events) {
    if (event.type === "bookmark") budget.give(Number.POSITIVE_INFINITY);
    yield event.type === "record"
      ? { type: "record", node: event.node, record: new RawJson(utf8(event.json)) }
      : { ...event };
  }
}

function startOf<T>(after: string, last: number, parse: (text: string) => T | undefined, example: string): T | number {
  if (last < 0 || last > LAST_MAX) throw invalid(`"last" must be between 0 and ${LAST_MAX}`);
  const start = after === "" ? last : parse(after);
  if (start !== undefined) return start;
  throw invalid(`"after" must name streams and records, as in ${example}`);
}

/** A misspelled name would select nothing, which looks like a quiet node. */
function chosen(field: string, given: readonly string[], known: readonly string[]): readonly string[] {
  if (given.every((name) => known.includes(name))) return given;
  throw invalid(`"${field}" takes only ${known.join(", ")}`);
}
