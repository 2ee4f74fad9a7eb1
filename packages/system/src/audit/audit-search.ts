/** `sys/audit-search`: the requests that all members have recorded, in order of time. */
import { AUDITED_OPERATIONS, mergePages, parseSearchQuery, positionOf } from "@strongroom/audit";
import type { CoreServices } from "@strongroom/core/endpoint";
import { defineSystemPath, type SystemPath } from "@strongroom/core/endpoint";
import { requireRequest } from "@strongroom/core/streams";
import { invalid } from "@strongroom/logical";
import { visibleNamespaces } from "./visible-namespaces.ts";

const LIMIT_MAX = 10_000;
const TIME = "a duration before now such as 24h, a date, or a time in RFC 3339";

export function auditSearchPath({ streams, namespaces, dependencies }: CoreServices): SystemPath {
  const { auditMembers, clock } = dependencies;
  return defineSystemPath({
    pattern: "audit-search",
    access: "authenticated",
    run: "effect",
    reply: "envelope",
    fields: {
      path: {
        type: "string",
        description: "An exact path, a folder that ends in /, or a pattern with *.",
        default: "",
      },
      client: { type: "string", description: "A display name or an entity id.", default: "" },
      address: { type: "comma-string-slice", description: "Source addresses and networks." },
      operations: { type: "comma-string-slice", description: `Some of ${AUDITED_OPERATIONS.join(", ")}.` },
      request_id: { type: "string", description: "The id of a request.", default: "" },
      errors: { type: "bool", description: "List only requests that failed or were denied.", default: false },
      since: { type: "string", description: `The start of the period: ${TIME}.`, default: "" },
      until: { type: "string", description: `The end of the period: ${TIME}.`, default: "" },
      limit: { type: "int", description: `The size of the page, at most ${LIMIT_MAX}.`, default: 1000 },
      after: { type: "string", description: 'The "next" of the previous page.', default: "" },
    },
    operations: {
      read: {
        summary: "Search the audit records of the whole cluster.",
        handler: async (context, fields) => {
          const { request, namespace } = context;
          const withAccess = streams.admit(context);
          const authorize = (): void =>
            withAccess((acl) => requireRequest(acl, { ...request, path: "sys/audit-tail" }, { sudo: true }));
          authorize();
          const limit = fields.get("limit");
          if (limit < 1 || limit > LIMIT_MAX) throw invalid(`"limit" must be between 1 and ${LIMIT_MAX}`);
          const ids = visibleNamespaces(namespaces, namespace)();
          const nowMs = clock.wallMs();
          const given = {
            path: fields.get("path"),
            client: fields.get("client"),
            addresses: fields.get("address") ?? [],
            operations: fields.get("operations") ?? [],
            requestId: fields.get("request_id"),
            errors: fields.get("errors"),
            since: fields.get("since"),
            until: fields.get("until"),
            after: fields.get("after"),
            limit,
            tenant: ids && { path: namespace.path, ids },
          };
          const query = parseSearchQuery(given, nowMs);
          const pages = await Promise.all((await auditMembers()).map((member) => member.search(query)));
          // The token may have been revoked during a long search.
          authorize();
          const { requests, more, gaps } = mergePages(pages, limit);
          const last = more ? requests.at(-1) : undefined;
          const data = {
            requests: requests.map((found) => ({ ...found })),
            next: last === undefined ? "" : positionOf(last),
            until: query.until === "" ? new Date(nowMs).toISOString() : query.until,
            complete: gaps.length === 0,
            gaps: gaps.map((gap) => ({ ...gap })),
          };
          return { kind: "data", data };
        },
      },
    },
    synopsis: "The requests that the cluster has recorded.",
    description:
      "It needs no rule of its own, but read and sudo on sys/audit-tail. In a namespace it finds only the requests to that " +
      'namespace and those below it. "gaps" names the members that did not answer and the periods that have expired.',
  });
}
