/** A requester, two approvers and an outsider, for tests of approvals. */
import { ROOT_NAMESPACE } from "@strongroom/core/common";
import { requestCommands } from "@strongroom/core/pipeline";
import { UNPACED } from "@strongroom/storage";
import { type MemoryCluster, openCluster } from "../memory-cluster.ts";
import { bodyOf } from "../test-node.ts";

type Body = Readonly<Record<string, unknown>>;

/** Ann, bob, cat and eve have the policies `own` and `more`, which do not exist yet. Bob and cat are the group `Security`. */
export async function approvalScene(): Promise<MemoryCluster> {
  const cluster = await openCluster({ role: "leader" });
  await cluster.fill({
    "sys/mounts/secret": { type: "kv-v2" },
    "sys/mounts/db": { type: "lease-test" },
    "db/roles/app": { ttl: "8h" },
    "secret/data/db": { data: { password: "hunter2" } },
  });
  await cluster.policy("approve", { "sys/control-group/authorize": "update" });
  for (const name of ["ann", "bob", "cat", "eve"]) await cluster.person(name, ["own", "more", "approve"]);
  await setApprovers(cluster, "bob", "cat");
  return cluster;
}

export function setApprovers(cluster: MemoryCluster, ...people: readonly string[]): Promise<Body> {
  return cluster.write("identity/group/name/Security", { member_entity_ids: people.map((name) => cluster.id(name)) });
}

/** Sends the ID of a request to an endpoint below `sys/`, and returns the data of the response. */
export async function sendAccessor(
  cluster: MemoryCluster,
  person: string,
  path: string,
  accessor: unknown,
  more: Body = {},
): Promise<Body> {
  return bodyOf(await cluster.callAs(person, "update", `sys/${path}`, { body: { accessor, ...more } })) as Body;
}

/** Returns the paths of the rows in the identity store that begin with `prefix`. */
export function identityRows({ store, node }: MemoryCluster, prefix: string): Promise<readonly string[]> {
  const wait = { deadlineMs: Number.POSITIVE_INFINITY, pacer: UNPACED };
  return requestCommands(store, ROOT_NAMESPACE, wait).read(async (tx) => {
    const rows = await node.services.identities.rows.view(tx).walk("", { limit: 10_000 });
    return rows.map(({ path }) => path).filter((path) => path.startsWith(prefix));
  });
}
