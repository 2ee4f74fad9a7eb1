/** The two servers of a comparison: a real Vault, and a node in memory behind a real listener, which halves the CPU time. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { serveNode } from "@strongroom/api/testing";
import { run } from "@strongroom/cli/testing";
import { BACKENDS } from "@strongroom/server/testing";
import { openCluster } from "@strongroom/system/testing";
import type { Peer } from "../../support/peers.ts";
import { DevServer } from "../dev-process.ts";

export interface Server {
  readonly port: number;
  readonly rootToken: string;
  /** The listener for requests with a client certificate. */
  readonly tls?: { readonly port: number; readonly ca: string };
}

export interface Servers {
  readonly vault: Server;
  readonly ours: Server;
  close(): Promise<void>;
}

/** Returns the objects that the plan of an import names as having another effect here. */
export async function namedByImport({ vault, ours }: Servers): Promise<readonly Record<"effect" | "path", string>[]> {
  const addressOf = ({ port }: Server): string => `http://127.0.0.1:${port}`;
  const environment = { VAULT_ADDR: addressOf(ours), VAULT_TOKEN: ours.rootToken, VAULT_REMOTE_TOKEN: vault.rootToken };
  const { out, err } = await run(["import", "-plan", "-rate=0", "-format=json", addressOf(vault)], { environment });
  if (out === "") throw new Error(err);
  return JSON.parse(out).data.other_effects;
}

export async function startServers(peer: Peer): Promise<Servers> {
  const home = mkdtempSync(join(tmpdir(), "strongroom-difference-"));
  const vault = await DevServer.start(home, peer, { flags: ["-log-level=error"] });
  const cluster = await openCluster({ backends: BACKENDS, background: true, realTime: true });
  await cluster.write("sys/mounts/secret", { type: "kv-v2" });
  const ours = await serveNode(cluster.node);
  return {
    vault: { port: vault.port, rootToken: "root" },
    ours: { port: ours.port, rootToken: ours.node.rootToken },
    async close() {
      await Promise.all([vault.close(), ours.close()]);
      rmSync(home, { recursive: true, force: true });
    },
  };
}
