/** Tenants for tests of namespaces and quotas. */
import { present } from "@strongroom/runtime";
import { type ClusterOptions, type MemoryCluster, openCluster } from "../memory-cluster.ts";
import type { CallOptions, TestNode } from "../test-node.ts";

const EVERYTHING = 'path "*" { capabilities = ["create", "read", "update", "patch", "delete", "list", "sudo"] }';

/** Has two nodes. */
export function tenantScene(options: ClusterOptions = {}): Promise<MemoryCluster> {
  return openCluster({ role: "leader", ...options });
}

/**
 * Creates the namespace at `prefix` ("" is the root, `a/b/` a child of `a/`) with a KV engine at `secret/`, leases at
 * `db/creds/app`, and the user alice, who may do everything. Returns her token.
 */
export async function addTenant(cluster: MemoryCluster, prefix: string): Promise<string> {
  if (prefix !== "") await cluster.write(prefix.replace(/([^/]+)\/$/, "sys/namespaces/$1"));
  await cluster.write(`${prefix}sys/mounts/secret`, { type: "kv" });
  await cluster.write(`${prefix}sys/mounts/db`, { type: "lease-test" });
  await cluster.write(`${prefix}db/roles/app`, { ttl: "1h" });
  await cluster.write(`${prefix}sys/policies/acl/admin`, { policy: EVERYTHING });
  await cluster.write(`${prefix}sys/auth/userpass`, { type: "userpass" });
  await cluster.write(`${prefix}auth/userpass/users/alice`, { password: "pw", token_policies: "admin" });
  return (await cluster.logIn(`${prefix}auth/userpass/login/alice`, { password: "pw" })).token;
}

/** Returns the ID of a new lease in the namespace at `prefix`. */
export async function tenantLease(cluster: MemoryCluster, prefix: string, options?: CallOptions): Promise<string> {
  const result = await cluster.call("read", `${prefix}db/creds/app`, options);
  return present(result.kind === "data" ? result.lease : undefined, "the engine grants a lease").leaseId;
}

/** Runs each sweep once, in the order in which they wait for each other. */
export async function sweepTenants({ core }: TestNode): Promise<void> {
  const leases = ["lease-tasks", "lease-unpark", "mount-sweep", "lease-expiry"];
  for (const task of [...leases, "token-sweep", "mount-sweep", "namespace-sweep"]) await core.background.run(task);
}
