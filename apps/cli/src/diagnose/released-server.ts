/**
 * A server up to release 0.4.0 lists no conditions, and none lists those of the node in a namespace. Its `sys/health`,
 * `sys/seal-status` and `sys/ha-status` name the gravest faults.
 */
import type { ApiBody, ServerApi } from "../http/server-api.ts";
import { display } from "../output/output.ts";
import { type Finding, finding } from "./finding.ts";

type Members = Readonly<Record<string, unknown>>;

/** The time for the backup itself. */
const GRACE_SECONDS = 600;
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

export function backupFaults(name: string, status: Members, config: Members | null | undefined): Finding[] {
  const advice = `strongroom read sys/storage/raft/snapshot-auto/status/${name}`;
  const age = Number(status["age_seconds"]);
  if (age > 2 * Number(config?.["interval"]) + GRACE_SECONDS)
    return [
      finding("backup-age", "failure", `The schedule ${name} has had no verified backup for ${age} seconds`, advice),
    ];
  const fails = Number(status["consecutive_errors"]) > 0;
  return fails ? [finding("backup-failing", "warning", `The last backup of ${name} has failed`, advice)] : [];
}

export function memberFaults({ hostname, online, sealed }: Members): readonly Finding[] {
  const name = display(hostname);
  if (online === false) return [finding("member-offline", "failure", `${name} is offline`, ADVICE)];
  return sealed === true
    ? [finding("member-sealed", "warning", `${name} is sealed`, "strongroom operator unseal")]
    : [];
}
