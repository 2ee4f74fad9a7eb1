/** The bridge. One namespace of the cluster plays the old server for another. */
import { strictEqual } from "node:assert";
import { readFile } from "node:fs/promises";
import type { Reply, Writer } from "./writer.ts";

const login = (name: string, password = "moved") => ({ path: `new/auth/userpass/login/${name}`, body: { password } });

export async function storeBridgeData(writer: Writer): Promise<void> {
  const { nodes, caCertificateFile } = writer.cluster.local;
  const { cluster_id } = (await writer.call("sys/seal-status")) as Reply & { readonly cluster_id: string };
  for (const namespace of ["old", "new"]) {
    await writer.call(`sys/namespaces/${namespace}`, {});
    await writer.call(`${namespace}/sys/auth/userpass`, { type: "userpass" });
  }
  for (const name of ["ada", "bob"]) {
    await writer.call(`old/auth/userpass/users/${name}`, { password: "moved" });
    const imported_from = `${cluster_id}/old/auth/userpass/`;
    await writer.call(`new/auth/userpass/users/${name}`, { password: "discarded", imported_from });
  }
  const mounts = { mounts: ["auth/userpass/"], namespace: "new", remote_namespace: "old" };
  const { policy } = (await writer.call("sys/bridge/policy", mounts)).data;
  await writer.call("old/sys/policies/acl/bridge", { policy });
  const wish = { policies: ["bridge"], period: "72h", no_default_policy: true };
  await writer.call("sys/bridge/open", {
    ...mounts,
    address: nodes[0]?.apiAddress,
    ca_cert: await readFile(caCertificateFile, "utf8"),
    token: (await writer.call("old/auth/token/create-orphan", wish)).auth.client_token,
    until: "24h",
  });
  const logIn = async (name: string) => (await writer.send(login(name).path, login(name).body)).status;
  strictEqual(await logIn("ada"), 200);

  writer.expect("lasting", { path: "sys/bridge", mentions: "auth/userpass/" });
  writer.expect("once", { path: "sys/bridge/close", body: {} }, login("ada"), {
    ...login("ada", "discarded"),
    status: 400,
  });
  writer.liveChecks.push({
    async verify() {
      strictEqual(await logIn("ada"), 200);
    },
    async consume() {
      // Only the old server knows this password so far.
      strictEqual(await logIn("bob"), 200);
    },
  });
}
