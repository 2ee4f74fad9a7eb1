/** Users and policies for tests of identities. */
import type { BackendFactory } from "@strongroom/logical";
import { present } from "@strongroom/runtime";
import { type MemoryCluster, openCluster } from "../memory-cluster.ts";

/** Has KV version 1 at `secret/`, the policies `app` and `home`, and the users alice and bob, who have not logged in. */
export async function identityScene(backends: readonly BackendFactory[] = []): Promise<MemoryCluster> {
  const cluster = await openCluster({ role: "leader", backends });
  await cluster.fill({
    "sys/mounts/secret": { type: "kv" },
    "sys/auth/userpass": { type: "userpass" },
    "sys/auth/approle": { type: "approle" },
    "secret/app": { value: "1" },
    "auth/userpass/users/alice": { password: "pw" },
    "auth/userpass/users/bob": { password: "pw" },
  });
  await cluster.policy("home", { "secret/{{identity.entity.name}}/*": "read update create" });
  await cluster.policy("app", { "secret/app": "read update create" });
  return cluster;
}

export async function firstAliasId(cluster: MemoryCluster, entityId: string): Promise<string> {
  const { aliases } = await cluster.read<{ aliases: { id: string }[] }>(`identity/entity/id/${entityId}`);
  return present(aliases[0], "the entity has an alias").id;
}
