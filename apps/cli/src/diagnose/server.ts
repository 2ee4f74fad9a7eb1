/** What a running server reports about itself. */
import { asError, type ConditionReport } from "@strongroom/runtime";
import { nodeClock } from "@strongroom/runtime/node";
import { conditionsOf } from "../http/conditions.ts";
import type { Connection } from "../http/connection.ts";
import { otherRelease } from "../http/other-release.ts";
import { type ApiBody, ServerApi } from "../http/server-api.ts";
import { conditionFindings } from "./conditions.ts";
import { type Finding, finding } from "./finding.ts";
import { healthFindings, holdFindings } from "./health.ts";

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
  readonly isServing: boolean;
}

interface Machine {
  /** The server's process on this machine, if one is known to run. */
  readonly pid: number | undefined;
  /** True if the machine was examined. */
  readonly isLocal: boolean;
  /** The units whose start systemd has queued. */
  readonly waitingUnits?: readonly string[];
}

export async function serverFindings(connection: Connection, machine: Machine): Promise<ServerFindings> {
  let health: ApiBody;
  try {
    health = await healthOf(new ServerApi(connection));
  } catch (error) {
    return { findings: [silent(connection.address.origin, asError(error).message, machine)], isServing: false };
  }
  const clock = clockFinding(clockOffset(health));
  const release = machine.pid === undefined ? [] : await releaseFindings(connection);
  const report = await conditionsOf(connection);
  const findings = [...(await faultFindings(connection, health, report)), clock, ...release];
  if (health["sealed"] !== false || health["ha_connection_healthy"] === false) return { findings, isServing: false };
  return {
    findings: [finding("server", "ok", "The server is unsealed and has a leader"), ...findings],
    isServing: true,
  };
}

/** Takes from the node's health what the list of conditions does not cover. */
async function faultFindings(
  connection: Connection,
  health: ApiBody,
  report: ConditionReport | undefined,
): Promise<readonly Finding[]> {
  const isInNamespace = connection.token !== undefined && !/^\/?(root\/?)?$/.test(connection.namespace ?? "");
  if (report !== undefined && !isInNamespace) return conditionFindings(report, "node");
  const listed = report === undefined ? [] : conditionFindings(report, "namespace");
  // A node that cannot check the token lists its own conditions in every namespace.
  if (report?.conditions.some(({ scope }) => scope === "node")) return listed;
  const faults = [...healthFindings(health), ...(await holdFindings(new ServerApi(connection)))];
  const [gap, advice] =
    report === undefined
      ? ["The server has not listed its conditions", "ask again, and read the node's log"]
      : [
          "A namespace does not list the conditions of the node",
          "use a token of the root namespace, without -namespace",
        ];
  return [
    ...listed,
    ...faults.filter(({ check }) => !listed.some((each) => each.check === check)),
    finding("conditions", "skipped", gap, advice),
  ];
}

function silent(address: string, reason: string, { pid, isLocal, waitingUnits = [] }: Machine): Finding {
  if (pid !== undefined)
    return finding(
      "server",
      "failure",
      `The server runs (pid ${pid}), but its API at ${address} does not respond: ${reason}`,
      "read the server's log, and check api_addr and the firewall",
    );
  if (["strongroom.service", "time-sync.target"].every((unit) => waitingUnits.includes(unit)))
    return finding(
      "server",
      "failure",
      "The server's start waits for time-sync.target, because the clock is not yet synchronized",
      "make a time server reachable. If the clock is right, end the wait: sudo systemctl stop systemd-time-wait-sync chrony-wait. Then give systemd-time-wait-sync.service a drop-in with TimeoutStartSec=180",
    );
  return isLocal
    ? finding(
        "server",
        "failure",
        "No server runs on this node",
        "sudo systemctl start strongroom. Without systemd, repeat the machine's setup command, or start the server as the user who owns its data",
      )
    : finding(
        "server",
        "failure",
        `${address} does not respond: ${reason}`,
        "start the server, or examine its machine with -config",
      );
}

async function releaseFindings(connection: Connection): Promise<readonly Finding[]> {
  const text = await otherRelease(connection);
  const advice = "restart and unseal the server. If it keeps its release, correct its unit with: sudo strongroom setup";
  return text === undefined ? [] : [finding("release", "warning", text, advice)];
}

/** Returns the seconds between a server's clock and this machine's, or 0 if they agree. */
export function clockOffset(health: ApiBody): number {
  const seconds = Math.abs(Number(health["server_time_utc"]) - nodeClock.wallMs() / 1000);
  return seconds > CLOCK_SECONDS_MAX ? Math.round(seconds) : 0;
}

function clockFinding(seconds: number): Finding {
  if (seconds === 0) return finding("clock", "ok", "The server's clock agrees with this machine's");
  const message = `The clocks of the server and of this machine differ by ${seconds} seconds`;
  return finding("clock", "warning", message, "timedatectl set-ntp true, on both");
}
