/** What a running server reports about itself to clients without a token. */
import { asError } from "@strongroom/runtime";
import { nodeClock } from "@strongroom/runtime/node";
import type { ApiBody, ServerApi } from "../http/server-api.ts";
import { type Finding, finding } from "./finding.ts";

const CLOCK_SECONDS_MAX = 2;
const ANY_STATUS = {
  haunhealthycode: "200",
  removedcode: "200",
  sealedcode: "200",
  standbycode: "200",
  uninitcode: "200",
};

/** The health of a node, whatever it is. Rejects if the node does not respond. */
export async function healthOf(api: ServerApi): Promise<ApiBody> {
  return (await api.call({ method: "GET", path: "sys/health", query: ANY_STATUS })).json ?? {};
}

export interface ServerFindings {
  readonly findings: readonly Finding[];
  /** True if it is worth asking about the cluster. */
  readonly serves: boolean;
}

/** `pid` is the server's on this machine, if one is known to run; `isLocal`: the machine was examined. */
export async function serverFindings(
  api: ServerApi,
  { address, pid, isLocal }: { readonly address: string; readonly pid: number | undefined; readonly isLocal: boolean },
): Promise<ServerFindings> {
  let health: ApiBody;
  try {
    health = await healthOf(api);
  } catch (error) {
    return { findings: [silent(address, asError(error).message, { pid, isLocal })], serves: false };
  }
  const state = stateFinding(health);
  const serves = state.status === "ok";
  return { findings: [state, clockFinding(health), ...faults(health), ...(serves ? await hold(api) : [])], serves };
}

async function hold(api: ServerApi): Promise<readonly Finding[]> {
  const status = await api.call({ method: "GET", path: "sys/seal-status" }).catch(() => undefined);
  if (status?.json?.["restore_hold"] !== true) return [];
  return [
    finding(
      "hold",
      "warning",
      "The restored cluster is on hold: it revokes, rotates and backs up nothing",
      "strongroom operator raft hold status; unless this is a test copy, then: strongroom operator raft hold release",
    ),
  ];
}

function silent(
  address: string,
  reason: string,
  { pid, isLocal }: { readonly pid: number | undefined; readonly isLocal: boolean },
): Finding {
  if (pid !== undefined)
    return finding(
      "server",
      "failure",
      `The server runs (pid ${pid}), but its API at ${address} does not respond: ${reason}`,
      "read the server's log, and check api_addr and the firewall",
    );
  return isLocal
    ? finding(
        "server",
        "failure",
        "No server runs on this node",
        "systemctl start strongroom, or: strongroom server -config=…",
      )
    : finding(
        "server",
        "failure",
        `${address} does not respond: ${reason}`,
        "start the server, or examine its machine with -config",
      );
}

function stateFinding(health: ApiBody): Finding {
  if (health["removed_from_cluster"] === true)
    return finding(
      "server",
      "failure",
      "The cluster has removed this node",
      "empty its data directory and start it with a new join token: strongroom operator raft join-token",
    );
  if (health["initialized"] === false)
    return finding(
      "server",
      "warning",
      "The node belongs to no cluster yet",
      "strongroom operator init, or start it with a join token",
    );
  if (health["sealed"] === true) {
    const problem = health["unseal_problem"];
    return typeof problem === "string"
      ? finding(
          "seal",
          "failure",
          `The node is sealed and cannot unseal itself: ${problem}`,
          "restore the key service, or: strongroom operator unseal",
        )
      : finding("seal", "failure", "The node is sealed", "strongroom operator unseal");
  }
  if (health["ha_connection_healthy"] === false)
    return finding(
      "leader",
      "failure",
      "The node reaches no leader, so requests fail",
      "start the other nodes, and check the cluster port between all of them",
    );
  return finding("server", "ok", "The server is unsealed and serves requests");
}

/** The server's clock, and that of this machine. */
function clockFinding(health: ApiBody): Finding {
  const seconds = Math.abs(Number(health["server_time_utc"]) - nodeClock.wallMs() / 1000);
  return seconds > CLOCK_SECONDS_MAX
    ? finding(
        "clock",
        "warning",
        `The clocks of the server and of this machine differ by ${Math.round(seconds)} seconds`,
        "timedatectl set-ntp true, on both",
      )
    : finding("clock", "ok", "The server's clock agrees with this machine's");
}

function faults(health: ApiBody): readonly Finding[] {
  const failing = Number(health["audit_devices_failing"] ?? 0);
  return [
    ...(health["data_damaged"] === true
      ? [
          finding(
            "data",
            "failure",
            "Rows on the node's disk are damaged",
            'see "Damaged data" in docs/guides/operate/repair.md',
          ),
        ]
      : []),
    ...(health["disk_low"] === true
      ? [
          finding(
            "disk-low",
            "failure",
            "The disk is nearly full, and the cluster may refuse writes",
            'see "Full disk" in docs/guides/operate/repair.md',
          ),
        ]
      : []),
    ...(failing > 0
      ? [finding("audit", "failure", `${failing} audit devices accept no records`, "strongroom audit list -detailed")]
      : []),
  ];
}
