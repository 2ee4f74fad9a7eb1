/** The bridge of cluster version 9. One namespace of the cluster plays the old server for another. */
import { strictEqual } from "node:assert";
import { readFile } from "node:fs/promises";
import type { LocalCluster } from "@strongroom/cli";
import type { Answer, Api } from "./api.ts";
import type { StoredData } from "./stored-data.ts";

export async function storeBridgeData({ send, call }: Api, cluster: LocalCluster): Promise<StoredData> {
  const { cluster_id } = (await call(0, "sys/seal-status")) as Answer & { readonly cluster_id: string };
  for (const namespace of ["old", "new"]) {
    await call(0, `sys/namespaces/${namespace}`, {});
    await call(0, `${namespace}/sys/auth/userpass`, { type: "userpass" });
  }
  for (const name of ["ada", "bob"]) {
    await call(0, `old/auth/userpass/users/${name}`, { password: "moved" });
    const imported_from = `${cluster_id}/old/auth/userpass/`;
    await call(0, `new/auth/userpass/users/${name}`, { password: "discarded", imported_from });
  }
  const mounts = { mounts: ["auth/userpass/"], namespace: "new", remote_namespace: "old" };
  const { policy } = (await call(0, "sys/bridge/policy", mounts)).data;
  await call(0, "old/sys/policies/acl/bridge", { policy });
  const wish = { policies: ["bridge"], period: "72h", no_default_policy: true };
  await call(0, "sys/bridge/open", {
    ...mounts,
    address: cluster.nodes[0]?.apiAddress,
    ca_cert: await readFile(cluster.caCertificateFile, "utf8"),
    token: (await call(0, "old/auth/token/create-orphan", wish)).auth.client_token,
    until: "24h",
  });
  const logIn = async (node: number, name: string, password = "moved") =>
    (await send(node, `new/auth/userpass/login/${name}`, { password })).status;
  strictEqual(await logIn(0, "ada"), 200);

  return {
    async verify(node) {
      strictEqual(await logIn(node, "ada"), 200);
    },
    async consume(node) {
      // Only the old server knows this password so far.
      strictEqual(await logIn(node, "bob"), 200);
      await call(node, "sys/bridge/close", {});
      for (const name of ["ada", "bob"]) strictEqual(await logIn(node, name), 200);
      strictEqual(await logIn(node, "ada", "discarded"), 400);
    },
  };
}
