/** The directory methods and the LDAP engine, mounted on a node in memory. Its time starts now and is virtual. */
import { BACKENDS } from "@strongroom/server/testing";
import { type CallOptions, type MemoryCluster, openCluster } from "@strongroom/system/testing";

export async function directoryScene(seed = 1): Promise<MemoryCluster> {
  const cluster = await openCluster({ backends: BACKENDS, seed, startMs: Date.now() });
  for (const type of ["ldap", "kerberos", "radius"]) await cluster.write(`sys/auth/${type}`, { type });
  await cluster.write("sys/mounts/ldap", { type: "ldap" });
  return cluster;
}

export function directoryLogin(cluster: MemoryCluster, path: string, body: object, options?: CallOptions) {
  return cluster.logIn(`auth/${path}`, body, { token: null, ...options });
}

export function renewSelf(cluster: MemoryCluster, token: string): Promise<unknown> {
  return cluster.write("auth/token/renew-self", {}, { token });
}

/** Gives the policy `external` to the members of a group of the auth method. */
export async function addExternalGroup(cluster: MemoryCluster, type: string, name: string): Promise<void> {
  const { id } = await cluster.write("identity/group", { type: "external", policies: ["external"] });
  await cluster.write("identity/group-alias", { name, canonical_id: id, mount_accessor: await cluster.accessor(type) });
}

export async function identityPolicies(cluster: MemoryCluster, token: string): Promise<unknown> {
  return (await cluster.write("auth/token/lookup", { token }))["identity_policies"] ?? [];
}
