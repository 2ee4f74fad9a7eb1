import { EXIT } from "../errors.ts";
import { conditionsOf } from "../http/conditions.ts";
import type { Connection } from "../http/connection.ts";
import { oneNode } from "../http/one-node.ts";
import { failingLocally, ServerApi } from "../http/server-api.ts";
import { conditionsText, explained } from "../output/conditions.ts";
import { FIELD_FLAG, FORMAT_FLAG } from "../output/format.ts";
import { unsealSummary } from "../output/member-state.ts";
import { display, print, table } from "../output/output.ts";
import { type Command, defineApiCommand } from "./common/api-command.ts";
import { backupRows, backupsOf } from "./common/backup-status.ts";

export const status: Command = defineApiCommand({
  description:
    "Shows whether the node at -address is initialized and unsealed, which node is the leader, and each current problem with what to do about it. Log in to also see the problems of the cluster and of the other nodes.\n\nExit codes: 0 if the node serves requests, 2 if it is sealed, 1 if it cannot be reached, has no contact to a leader, or was removed from the cluster.",
  flags: { ...FORMAT_FLAG, ...FIELD_FLAG },
  async run(context, { flags, format, readConnection }) {
    const connection = await oneNode({ ...readConnection(), wrapTtl: undefined }, context.terminal);
    const api = new ServerApi(connection);
    const asked = failingLocally(api.call({ method: "GET", path: "sys/seal-status" }));
    const seal = (await explained(asked, connection, context.terminal)).json ?? {};
    const leader = (await failingLocally(api.call({ method: "GET", path: "sys/leader" }))).json;
    const isAuto = seal["recovery_seal"] === true;
    const problem = seal["unseal_problem"];
    const rows: string[][] = [
      ["Seal Type", display(seal["type"])],
      ...(isAuto ? [["Recovery Seal Type", display(seal["recovery_seal_type"])]] : []),
      ...staticKeyRows(seal["static_keys"]),
      ["Initialized", display(seal["initialized"])],
      ["Sealed", display(seal["sealed"])],
      ...(problem === undefined ? [] : [["Unseal Problem", display(problem)]]),
      [isAuto ? "Total Recovery Shares" : "Total Shares", display(seal["n"])],
      ["Threshold", display(seal["t"])],
    ];
    if (seal["sealed"] === true || Number(seal["progress"]) > 0) {
      rows.push(
        ["Unseal Progress", `${display(seal["progress"])}/${display(seal["t"])}`],
        ["Unseal Nonce", display(seal["nonce"])],
      );
    }
    const program = seal["strongroom_version"];
    if (program === undefined) rows.push(["Version", display(seal["version"])]);
    else rows.push(["Version", display(program)], ["Vault API Version", display(seal["version"])]);
    if (seal["strongroom_commit"] !== undefined) rows.push(["Commit", display(seal["strongroom_commit"])]);
    rows.push(["Storage Type", display(seal["storage_type"])]);
    if (seal["cluster_name"] !== undefined) rows.push(["Cluster Name", display(seal["cluster_name"])]);
    if (seal["cluster_id"] !== undefined) rows.push(["Cluster ID", display(seal["cluster_id"])]);
    rows.push(...restoreRows(seal));
    if (leader !== undefined) {
      rows.push(
        ["HA Enabled", display(leader["ha_enabled"])],
        ["HA Cluster", display(leader["leader_cluster_address"] || "<none>")],
        ["HA Mode", leader["is_self"] === true ? "active" : "standby"],
        ["Active Node Address", display(leader["leader_address"] === "" ? "<none>" : leader["leader_address"])],
        ["Raft Committed Index", display(leader["raft_committed_index"])],
        ["Raft Applied Index", display(leader["raft_applied_index"])],
      );
    }
    const members = seal["sealed"] === true ? [] : await membersOf(api, connection);
    if (members.length > 1) rows.push(["Members", unsealSummary(members)]);
    // Without a leader each waits for its timeout, so they are asked together.
    const [migrations, audit] = await Promise.all([
      migrationsOf(api, connection, seal),
      auditRecordsOf(api, connection, seal),
    ]);
    if (migrations !== undefined) rows.push(["Migrations", migrationsText(migrations)]);
    rows.push(...auditRows(audit));
    const backups = await backupsOf(api, connection, seal);
    rows.push(...backupRows(backups));
    const isWanted = flags.field === undefined || flags.field.startsWith("conditions");
    const report = isWanted ? await conditionsOf(connection) : undefined;
    const { conditions = [], accepted } = report ?? {};
    const listed = report && {
      conditions,
      conditions_unseen: report.unseen,
      ...(accepted && { conditions_accepted: accepted }),
    };
    const body = {
      ...seal,
      ...leader,
      ...(members.length > 1 ? { members } : {}),
      ...(migrations && { migrations }),
      ...audit,
      ...backups,
      ...listed,
    };
    // An operator who has given a token would take silence for health.
    const unseen = connection.token === undefined ? [] : (report?.unseen ?? []);
    const below =
      conditionsText(conditions.concat(accepted ?? [])) + unseen.map((text) => `\n[unknown] ${text}\n`).join("");
    const shown = { body, fields: body, table: () => table(["Key", "Value"], rows) + below };
    const code = await print(context, format, shown, flags.field);
    if (seal["sealed"] === true) return EXIT.remote;
    const fault = await faultOf(api);
    if (fault === undefined) return code;
    context.terminal.error(`${fault}\n`);
    return EXIT.local;
  },
});

interface StaticKey {
  readonly name: string;
  readonly key_id: string;
  readonly next_key_id?: string;
  readonly members_without_next_key?: readonly string[];
}

function staticKeyRows(reported: unknown): [string, string][] {
  const keys = (reported ?? []) as readonly StaticKey[];
  return keys.flatMap(({ name, key_id, next_key_id: next, members_without_next_key: lacking = [] }) => {
    const seal = keys.length > 1 ? ` (${name})` : "";
    const rows: [string, string][] = [[`Seal Key In Use${seal}`, display(key_id)]];
    if (next !== undefined) rows.push([`New Seal Key${seal}`, `${display(next)} (not in use yet)`]);
    if (lacking.length > 0) rows.push([`Members Without It${seal}`, lacking.map(display).join(", ")]);
    return rows;
  });
}

type Member = Readonly<Record<string, unknown>>;

/** The list needs a token with a policy for it; all other rows are there without one. */
async function membersOf(api: ServerApi, { token }: Connection): Promise<readonly Member[]> {
  if (token === undefined) return [];
  const response = await api.send({ method: "GET", path: "sys/ha-status" }).catch(() => undefined);
  return (response?.json?.data?.["nodes"] as readonly Member[] | undefined) ?? [];
}

/** The numbers of the open and of the closed namespaces whose data is not converted yet. */
type Migrations = Readonly<Record<"pending" | "waiting", number>>;

/** Returns undefined if all are converted, or if the token may not ask. */
async function migrationsOf(
  api: ServerApi,
  { token }: Connection,
  seal: Readonly<Record<string, unknown>>,
): Promise<Migrations | undefined> {
  if (token === undefined || seal["sealed"] === true) return undefined;
  const response = await api.send({ method: "GET", path: "sys/migrations" }).catch(() => undefined);
  const { pending = 0, waiting = 0 } = (response?.json?.data ?? {}) as Partial<Migrations>;
  return pending + waiting > 0 ? { pending, waiting } : undefined;
}

interface AuditPeriod {
  readonly audit_records?: Readonly<Record<"since" | "days", unknown>>;
  /** The records of nodes that have left, and of the cluster before a restore. */
  readonly audit_archive?: Readonly<Record<"since" | "days", unknown>>;
}

/** Returns the periods that the node's audit records and the archive cover, or nothing if the token may not ask. */
async function auditRecordsOf(
  api: ServerApi,
  { token }: Connection,
  seal: Readonly<Record<string, unknown>>,
): Promise<AuditPeriod> {
  if (token === undefined || seal["sealed"] === true || seal["strongroom_version"] === undefined) return {};
  const response = await api
    .send({ method: "GET", path: "sys/audit-status", query: { archive: "true" } })
    .catch(() => undefined);
  const { records_since, records_days, archive_since, archive_days } = response?.json?.data ?? {};
  return {
    ...(records_since !== undefined && { audit_records: { since: records_since, days: records_days } }),
    ...(archive_since !== undefined && { audit_archive: { since: archive_since, days: archive_days } }),
  };
}

function auditRows({ audit_records: own, audit_archive: archive }: AuditPeriod): string[][] {
  const text = ({ days, since }: NonNullable<typeof own>): string => `${display(days)} days, since ${display(since)}`;
  return [
    ...(own ? [["Audit Records", text(own)]] : []),
    ...(archive ? [["Audit Archive", `${text(archive)} (former nodes; searches include it)`]] : []),
  ];
}

function restoreRows(seal: Readonly<Record<string, unknown>>): string[][] {
  if (seal["restore_hold"] === true) return [["Restore Hold", "true (see operator raft hold status)"]];
  return seal["test_copy"] === true ? [["Test Copy", "true (runs no job that reaches another system)"]] : [];
}

function migrationsText({ pending, waiting }: Migrations): string {
  return `namespaces under way: ${display(pending)}, sealed or locked: ${display(waiting)} (see read sys/migrations)`;
}

/** Gives the reason for the exit code of an unsealed node that serves no requests. Its conditions have the remedy. */
async function faultOf(api: ServerApi): Promise<string | undefined> {
  // With a success status the request is not retried.
  const query = { haunhealthycode: "200", removedcode: "200", standbycode: "200" };
  const health = (await api.send({ method: "GET", path: "sys/health", query })).json;
  if (health?.["removed_from_cluster"] === true) return "This node was removed from the cluster.";
  if (health?.["ha_connection_healthy"] === false)
    return `This node ${health["data_damaged"] === true ? "has damaged data" : "has no contact to a leader"}, so it serves no requests.`;
  if (health?.["audit_unavailable"] === true)
    return "This node cannot write its audit records, so it serves no requests.";
  return undefined;
}
