/**
 * Clients that create, renew and revoke users of a PostgreSQL server through a cluster whose leader is killed again and
 * again. Afterwards the database may have no user that the cluster does not know.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { ApiResponse, LocalCluster } from "@strongroom/cli";
import type { PostgresClient } from "@strongroom/secrets/testing";

const CLIENTS = 8;
const RETRY_MS = 200;
/** Longer than the cluster takes to undo a creation whose node has died. */
const SETTLE_MS = 240_000;

interface Parts {
  readonly cluster: LocalCluster;
  readonly postgres: PostgresClient;
}

export interface ChurnResult {
  /** Users that were created, renewed and revoked. */
  readonly completed: number;
  /** Creations that were answered with an error, or not at all. */
  readonly failed: number;
  readonly kills: number;
  /** Sentences on what is wrong. */
  readonly violations: readonly string[];
}

/** Mounts the engine at `database/`, with the role `reader`. */
export async function mountDatabase({ cluster, postgres }: Parts): Promise<void> {
  // Several clusters may share the database.
  if ((await postgres.query("SELECT 1 FROM pg_roles WHERE rolname = 'admin'")).length === 0)
    await postgres.query("CREATE ROLE admin SUPERUSER LOGIN PASSWORD 'first'");
  const post = async (path: string, body: object): Promise<void> => {
    const { status, text } = await cluster.request(0, { method: "POST", path, body: JSON.stringify(body) });
    if (status !== 204) throw new Error(`${path}: ${status} ${text}`);
  };
  await post("sys/mounts/database", { type: "database" });
  const login = { connection_url: postgres.url, username: "admin", password: "first" };
  await post("database/config/main", { plugin_name: "postgresql-database-plugin", allowed_roles: "*", ...login });
  const creation = `CREATE USER "{{name}}" PASSWORD '{{password}}' VALID UNTIL '{{expiration}}'; GRANT pg_read_all_data TO "{{name}}"`;
  await post("database/roles/reader", { db_name: "main", creation_statements: creation, default_ttl: "1h" });
}

/** Runs `users` users through their lives, and kills the leader `kills` times meanwhile. */
export async function churnUsers(
  parts: Parts,
  { users, kills }: { readonly users: number; readonly kills: number },
): Promise<ChurnResult> {
  const { cluster } = parts;
  const counts = { begun: 0, completed: 0, failed: 0 };
  const violations: string[] = [];
  const live = async (client: number): Promise<void> => {
    for (let n = client; counts.begun < users; n++) {
      counts.begun += 1;
      const found = await liveOnce(parts, n % cluster.nodes.length);
      if (found === "failed") {
        counts.failed += 1;
        counts.begun -= 1;
        await sleep(RETRY_MS);
      } else if (found === "completed") counts.completed += 1;
      else violations.push(found);
    }
  };
  const clients = Promise.all(Array.from({ length: CLIENTS }, (_, client) => live(client)));
  for (let killed = 0; killed < kills; killed++) {
    const share = ((killed + 1) * users) / (kills + 1);
    while (counts.completed + violations.length < share) await sleep(20);
    const leader = await cluster.leader();
    await cluster.kill(leader);
    await cluster.restart(leader);
    await cluster.openNode(leader);
  }
  await clients;
  violations.push(...(await findStrangers(parts)));
  return { completed: counts.completed, failed: counts.failed, kills, violations };
}

/** `failed`: the cluster gave no user. Otherwise `completed`, or what is wrong. */
async function liveOnce({ cluster, postgres }: Parts, node: number): Promise<string> {
  const created = await ask(cluster, node, "GET", "database/creds/reader");
  if (created?.status !== 200) return "failed";
  const data = created.json?.data ?? {};
  const [username, password] = [String(data["username"]), String(data["password"])];
  const works = (): Promise<boolean> =>
    postgres.query("SELECT 1", { user: username, password }).then(
      () => true,
      () => false,
    );
  if (!(await works())) return `${username} was handed out and cannot log in`;
  const lease = JSON.stringify({ lease_id: created.json?.["lease_id"], increment: 7200 });
  await insist(cluster, "sys/leases/renew", lease);
  if (!(await works())) return `${username} was renewed and cannot log in`;
  await insist(cluster, "sys/leases/revoke", lease);
  return (await works()) ? `${username} was revoked and can log in` : "completed";
}

/** Repeats the request on one node after another until the cluster accepts it. */
async function insist(cluster: LocalCluster, path: string, body: string): Promise<void> {
  for (let node = 0; ; node = (node + 1) % cluster.nodes.length) {
    const answer = await ask(cluster, node, "PUT", path, body);
    if (answer !== undefined && answer.status < 300) return;
    // A revocation that an earlier attempt completed.
    if (answer?.status === 400 && /invalid lease|lease not found/.test(answer.text)) return;
    await sleep(RETRY_MS);
  }
}

function ask(
  cluster: LocalCluster,
  node: number,
  method: "GET" | "PUT" | "LIST",
  path: string,
  body?: string,
): Promise<ApiResponse | undefined> {
  return cluster.request(node, { method, path, ...(body === undefined ? {} : { body }) }).catch(() => undefined);
}

/** Revokes all leases. A user that is left has none. */
async function findStrangers({ cluster, postgres }: Parts): Promise<string[]> {
  const leases = async (): Promise<number | undefined> => {
    const answer = await ask(cluster, 0, "LIST", "sys/leases/lookup/database/creds/reader");
    if (answer === undefined || answer.status >= 500) return undefined;
    return ((answer.json?.data?.["keys"] ?? []) as readonly string[]).length;
  };
  for (let waitedMs = 0; waitedMs < SETTLE_MS && (await leases()) !== 0; waitedMs += 1000) {
    await ask(cluster, 0, "PUT", "sys/leases/revoke-prefix/database/creds", "{}");
    await sleep(1000);
  }
  const left = await leases();
  const strangers = (await postgres.users()).map((name) => `${String(name)} has no lease`);
  return left === 0 ? strangers : [...strangers, `${left ?? "an unknown number of"} leases are not revoked`];
}
