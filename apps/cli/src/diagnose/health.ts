/** Takes the gravest faults of a node from `sys/health` and `sys/seal-status`. A namespace does not list them as conditions. */
import type { ApiBody, ServerApi } from "../http/server-api.ts";
import { type Finding, finding } from "./finding.ts";

const ADVICE = "see docs/guides/operate/repair.md, and the node's log";

export function healthFindings(health: ApiBody): readonly Finding[] {
  const isOpen = health["sealed"] === false;
  const isRemoved = health["removed_from_cluster"] === true;
  const isNew = health["initialized"] === false;
  const faults: readonly [isFound: boolean, check: string, message: string, advice?: string][] = [
    [isRemoved, "server", "The cluster has removed this node"],
    [!isOpen && !isNew, "seal", "The node is sealed", "strongroom operator unseal"],
    [isOpen && !isRemoved && health["ha_connection_healthy"] === false, "leader", "The node reaches no leader"],
    [health["data_damaged"] === true, "data", "Rows on the node's disk are damaged"],
    [health["disk_low"] === true, "disk-low", "The disk is nearly full"],
    [Number(health["audit_devices_failing"]) > 0, "audit", "Audit devices accept no records"],
  ];
  return [
    ...(isNew ? [finding("server", "warning", "The node belongs to no cluster yet", ADVICE)] : []),
    ...faults.flatMap(([isFound, check, text, advice = ADVICE]) =>
      isFound ? finding(check, "failure", text, advice) : [],
    ),
  ];
}

export async function holdFindings(api: ServerApi): Promise<readonly Finding[]> {
  const status = await api.call({ method: "GET", path: "sys/seal-status" }).catch(() => undefined);
  if (status?.json?.["restore_hold"] !== true) return [];
  return [finding("hold", "warning", "The restored cluster is on hold", "strongroom operator raft hold status")];
}
