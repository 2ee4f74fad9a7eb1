/** OpenBao as the old server of a move: a development server with a second listener that has TLS. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { freePort, issue } from "@strongroom/network/testing";
import { DevServer } from "../dev-process.ts";

export interface OldBao {
  readonly server: DevServer;
  /** The port with TLS. It takes a client's address from `X-Forwarded-For`. */
  readonly port: number;
  readonly caFile: string;
}

export async function startOldBao(home: string): Promise<OldBao> {
  const { cert, key } = issue("old");
  const [caFile, keyFile, config] = [join(home, "old.crt"), join(home, "old.key"), join(home, "old.json")];
  const port = await freePort();
  const tcp = {
    address: `127.0.0.1:${port}`,
    cluster_address: `127.0.0.1:${await freePort()}`,
    tls_cert_file: caFile,
    tls_key_file: keyFile,
    x_forwarded_for_authorized_addrs: "127.0.0.1/32",
    x_forwarded_for_reject_not_present: false,
  };
  writeFileSync(caFile, cert);
  writeFileSync(keyFile, key);
  writeFileSync(config, JSON.stringify({ listener: [{ tcp }] }));
  return { server: await DevServer.start(home, "OpenBao", { flags: [`-config=${config}`] }), port, caFile };
}

/** Stores the policy that `bridge open -plan` has printed, and returns a token as that output describes it. */
export async function bridgeToken({ address }: DevServer, policy: string, namespace = ""): Promise<string> {
  const post = (path: string, body: object) =>
    fetch(`${address}/v1/${namespace}${path}`, {
      method: "POST",
      headers: { "X-Vault-Token": "root" },
      body: JSON.stringify(body),
    });
  await post("sys/policies/acl/strongroom-bridge", { policy });
  const wish = { policies: ["strongroom-bridge"], period: "72h", no_default_policy: true };
  const created = (await (await post("auth/token/create-orphan", wish)).json()) as { auth: { client_token: string } };
  return created.auth.client_token;
}
