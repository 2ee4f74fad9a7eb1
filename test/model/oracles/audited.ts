/** Before a value leaves, an audit record of its own shows that its recipient reads its path. */

import type { Recipient } from "../rules/state.ts";
import type { AuditRecord } from "../server/audit-reader.ts";
import type { Cluster } from "../server/cluster.ts";
import type { Exit } from "../ways.ts";

/** Returns what is wrong with the exit, if anything. `claimed` has the records that account for other exits. */
export function notAudited(cluster: Cluster, exit: Exit, claimed: Set<AuditRecord>): string | undefined {
  const before = cluster.audit.read().slice(0, exit.recordCount);
  const record = before.find(
    (each) => !claimed.has(each) && isReadOf(exit.path, each) && names(cluster, each, exit.recipient),
  );
  if (record === undefined) return "no audit record shows this read";
  claimed.add(record);
  return undefined;
}

function isReadOf(path: string, { type, error, request }: AuditRecord): boolean {
  const recorded = (request?.namespace?.path ?? "") + (request?.path ?? "");
  return type === "request" && !error && request?.operation === "read" && recorded === path;
}

function names(cluster: Cluster, { request, auth }: AuditRecord, recipient: Recipient): boolean {
  if (recipient.kind !== "standing") return request?.client_token === cluster.hash(recipient.id);
  const link = recipient.path.split("/links/")[1];
  const isOwners = (auth?.entity_id ?? "") === (recipient.owner.entity?.id ?? "");
  const other = recipient.path.includes("/references/") ? "reference" : "webhook";
  return isOwners && auth?.display_name === (link === undefined ? other : `link-${link}`);
}
