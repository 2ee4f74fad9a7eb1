/** Tries the other members from this machine, and examines how the cluster is set up. Their faults are conditions. */

import { connect } from "node:net";
import { asError } from "@strongroom/runtime";
import type { Connection } from "../http/connection.ts";
import { ServerApi } from "../http/server-api.ts";
import { serversIn } from "../output/member-state.ts";
import { display } from "../output/output.ts";
import { backupFindings } from "./backups.ts";
import { type Finding, finding } from "./finding.ts";
import { clockOffset, healthOf } from "./server.ts";

type Member = Readonly<Record<string, unknown>>;

const CONNECT_TIMEOUT_MS = 3_000;
const BEHIND_MAX = 10_000;
/** From this round trip on, a read spends most of its time between the nodes. */
const DISTANT_MS = 10;
/** A read lease whose renewal takes longer has gaps. */
const LEASE_RENEWAL_MS_MAX = 400;

export async function clusterFindings(connection: Connection): Promise<readonly Finding[]> {
  if (connection.token === undefined)
    return [
      finding(
        "members",
        "skipped",
        "The other members were not examined",
        "set VAULT_TOKEN to a token that may read sys/ha-status",
      ),
    ];
  const api = new ServerApi(connection);
  const { status, json } = await api.send({ method: "GET", path: "sys/ha-status" });
  if (status !== 200)
    return [
      finding("members", "skipped", "The token may not read the list of members", 'grant it "read" on sys/ha-status'),
    ];
  const members = (json?.data?.["nodes"] ?? []) as readonly Member[];
  const voters = await votersOf(api);
  return [
    ...(await Promise.all(members.map((member) => memberFindings(member, connection)))).flat(),
    voters === undefined ? [] : await readLeaseFinding(api, { members, voters }),
    await planFinding(api),
    await auditFinding(api),
    await backupFindings(api),
  ].flat();
}

async function memberFindings(member: Member, connection: Connection): Promise<readonly Finding[]> {
  const name = display(member["hostname"]);
  if (member["online"] === false)
    return [finding("member", "skipped", `${name} was not examined, because it is offline`)];
  const behind = Number(member["entries_behind"] ?? 0);
  return [
    ...(member["sealed"] === true ? [] : [finding("member", "ok", `${name} is online and unsealed`)]),
    ...(behind > BEHIND_MAX
      ? [
          finding(
            "member-behind",
            "warning",
            `${name} lacks ${behind} log entries`,
            "wait, and check its disk and network if the number does not fall",
          ),
        ]
      : []),
    ...(await portFinding(name, display(member["cluster_address"]))),
    ...(await comparisonFindings(name, member, connection)),
  ];
}

async function portFinding(name: string, address: string): Promise<readonly Finding[]> {
  if (!URL.canParse(address)) return [];
  const { hostname, port } = new URL(address);
  // A development server has no cluster port.
  if (port === "0") return [];
  const problem = await new Promise<string | undefined>((resolve) => {
    const socket = connect({ host: hostname.replace(/^\[|\]$/g, ""), port: Number(port) });
    const done = (reason?: string): void => {
      socket.destroy();
      resolve(reason);
    };
    socket.setTimeout(CONNECT_TIMEOUT_MS, () => done("no response"));
    socket.once("connect", () => done()).once("error", (error) => done(error.message));
  });
  if (problem === undefined) return [];
  const advice = `open port ${port} in the firewall between the nodes`;
  return [
    finding(
      "member-port",
      "warning",
      `The cluster port of ${name} (${hostname}:${port}) cannot be reached from here: ${problem}`,
      advice,
    ),
  ];
}

/** Compares the clocks; the API of a member may be out of reach for this machine. */
async function comparisonFindings(name: string, member: Member, connection: Connection): Promise<readonly Finding[]> {
  const address = display(member["api_address"]);
  if (!URL.canParse(address)) return [];
  const api = new ServerApi({
    ...connection,
    token: undefined,
    address: new URL(address),
    skipVerify: true,
    timeoutMs: CONNECT_TIMEOUT_MS,
  });
  try {
    const seconds = clockOffset(await healthOf(api));
    const message = `The clock of ${name} differs from this machine's by ${seconds} seconds`;
    return seconds > 0 ? [finding("member-clock", "failure", message, `on ${name}: timedatectl set-ntp true`)] : [];
  } catch (error) {
    return [
      finding(
        "member-api",
        "warning",
        `The API of ${name} (${address}) cannot be reached from here: ${asError(error).message}`,
        "check api_addr and the firewall",
      ),
    ];
  }
}

/** Returns undefined if the token may not read the configuration. */
async function votersOf(api: ServerApi): Promise<readonly Member[] | undefined> {
  const { status, json } = await api.send({ method: "GET", path: "sys/storage/raft/configuration" });
  if (status !== 200) return undefined;
  return serversIn(json?.data).filter(({ voter }) => voter === true);
}

async function planFinding(api: ServerApi): Promise<readonly Finding[]> {
  if ((await api.send({ method: "GET", path: "sys/plan" })).status !== 404) return [];
  const message = "The cluster has no plan, so its size, its releases and the files of its backups were not examined";
  return [finding("plan", "skipped", message, "strongroom write sys/plan voters=3 shared_backups=true")];
}

/** Names read leases if distant voters would gain by them. It is no warning, since they have a price too. */
async function readLeaseFinding(
  api: ServerApi,
  { members, voters }: { readonly members: readonly Member[]; readonly voters: readonly Member[] },
): Promise<readonly Finding[]> {
  // With more than three voters, the leader asks the others before it answers a follower.
  const trips = voters.length > 3 ? 2 : 1;
  const roundTripsMs = members
    .filter(({ hostname }) => voters.some((voter) => voter["node_id"] === hostname))
    .map((member) => Number(member["echo_duration_ms"]))
    .filter((ms) => ms >= DISTANT_MS && trips * ms < LEASE_RENEWAL_MS_MAX);
  if (roundTripsMs.length === 0) return [];
  const { status, json } = await api.send({ method: "GET", path: "sys/storage/raft/read-leases" });
  if (status !== 200 || json?.data?.["enabled"] !== false) return [];
  return [
    finding(
      "read-leases",
      "ok",
      `Reads wait for round trips of up to ${Math.max(...roundTripsMs)} ms between voters, which read leases would save`,
      "see docs/guides/operate/read-leases.md for their price, and then: strongroom operator raft read-leases enable",
    ),
  ];
}

async function auditFinding(api: ServerApi): Promise<readonly Finding[]> {
  const { status, json } = await api.send({ method: "GET", path: "sys/audit" });
  if (status !== 200) return [];
  return Object.keys(json?.data ?? {}).length > 0
    ? [finding("audit-devices", "ok", "Requests are sent to an audit device")]
    : [
        finding(
          "audit-devices",
          "warning",
          "There is no audit device: records are only in each node's data directory",
          "strongroom audit enable file file_path=/var/log/strongroom/audit.log",
        ),
      ];
}
