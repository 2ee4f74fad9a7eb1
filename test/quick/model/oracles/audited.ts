/** Before a value leaves, an audit record of its own shows that its recipient reads its path. */

import type { Recipient } from "../rules/state.ts";
import type { Cluster } from "../server/cluster.ts";
import type { Exit } from "../ways.ts";

interface AuditRecord {
  readonly type: string;
  readonly error?: string;
  readonly auth?: { readonly display_name?: string; readonly entity_id?: string };
  readonly request?: {
    readonly operation?: string;
    readonly path?: string;
    readonly client_token?: string;
    readonly namespace?: { readonly path?: string };
  };
}

/** Returns what is wrong with the exit, if anything. `claimed` has the positions of the records that account for other exits. */
export function notAudited(cluster: Cluster, exit: Exit, claimed: Set<number>): string | undefined {
  const before = cluster.audit.read().slice(0, exit.recordCount);
  const position = before.findIndex((line, index) => {
    const record = claimed.has(index) ? undefined : (JSON.parse(line) as AuditRecord);
    return record !== undefined && isReadOf(exit.path, record) && names(cluster, record, exit.recipient);
  });
  if (position < 0) return "no audit record shows this read";
  claimed.add(position);
  return undefined;
}

function isReadOf(path: string, { type, error, request }: AuditRecord): boolean {
  const recorded = (request?.namespace?.path ?? "") + (request?.path ?? "");
  return type === "request" && !error && request?.operation === "read" && recorded === path;
}

function names(cluster: Cluster, { request, auth }: AuditRecord, recipient: Recipient): boolean {
  if (recipient.kind !== "standing") return request?.client_token === cluster.hash(recipient.id);
  const link = recipient.path.split("/links/")[1];
  const isOwners = (recipient.owner.entity?.ids ?? [""]).includes(auth?.entity_id ?? "");
  const other = recipient.path.includes("/references/") ? "reference" : "webhook";
  return isOwners && auth?.display_name === (link === undefined ? other : `link-${link}`);
}
