/** Names the open requests that a move would end. */
import { folderPages, type Namespace } from "@strongroom/core/common";
import type { SystemContext } from "@strongroom/core/endpoint";
import type { MoveFinding } from "@strongroom/logical";
import { isApproverOf } from "./decisions.ts";
import { HeldRequests, type RequestServices } from "./held-requests.ts";
import { secretsSubjectOf } from "./held-secret.ts";
import { placesOf } from "./moved-secrets.ts";
import { REQUEST_ROW, REQUESTS } from "./request-rows.ts";

const ROWS_PER_PAGE = 128;

/** `source` is the path of the values of a secret, or of a folder with its slash. It lists rows. */
export async function requestsEndedBy(
  services: RequestServices,
  context: SystemContext,
  source: string,
): Promise<readonly MoveFinding[]> {
  const { namespace, identity, others } = context;
  const isMoved = (path: string): boolean => (source.endsWith("/") ? path.startsWith(source) : path === source);
  const seesAll = others?.permission("sys/approvals", "sudo") === "always";
  const findings: MoveFinding[] = [];
  let hidden = 0;
  for await (const found of openRequests(services, context, namespace)) {
    const { requests, request } = found;
    const payload = requests.payloadOf(request);
    const places = payload === undefined ? [] : await placesOf(found, payload);
    if (!places.some((place) => place.namespace.id === namespace.id && isMoved(place.path))) continue;
    const isInvolved = requests.isFrom(request, identity) || isApproverOf(found, identity);
    if (!isInvolved && !(seesAll && requests.home.id === namespace.id)) {
      hidden++;
      continue;
    }
    const entity = requests.identityOf(request.requesterId)?.entity;
    const author = entity === undefined ? "" : ` of ${requests.nameOf(entity)}`;
    const text = `The request ${request.id}${author} ends: ${secretsSubjectOf(found)?.title}.`;
    findings.push({ kind: "request", outcome: "ends", text });
  }
  if (hidden === 0) return findings;
  return [
    ...findings,
    { kind: "request", outcome: "ends", text: `Open requests of other clients end: ${hidden}.` },
    { kind: "request", outcome: "unseen", text: "The requests of other clients need sudo on sys/approvals." },
  ];
}

/** A request lies in the namespace of its requester, which may be above that of its secrets. */
async function* openRequests(services: RequestServices, context: SystemContext, place: Namespace) {
  for (let home: Namespace | undefined = place; home !== undefined; home = home.parent) {
    const requests = new HeldRequests(services, context, home);
    for await (const page of folderPages(requests.view, REQUESTS, ROWS_PER_PAGE)) {
      for (const row of page) {
        await context.pacer.step();
        const request = REQUEST_ROW.decode(row.value());
        if (request.end === undefined && requests.nowMs < request.expiresMs) yield { requests, request };
      }
    }
  }
}
