/** Nodes that list each other, in states that real nodes on one machine cannot have: far away, or of another cluster. */
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { type handleUnaryCall, Server, ServerCredentials } from "@grpc/grpc-js";
import { create, type ExecuteRequest, LogicalService, serviceDefinition } from "@strongroom/proto";
import { utf8 } from "@strongroom/runtime";
import type { Issued } from "@strongroom/x509/testing";
import type { TestContext } from "vitest";

export interface ScriptedNode {
  address: string;
  /** The paths of the requests that came with a token. */
  readonly paths: string[];
  /** Replaces members of its health. */
  health?: object;
  delayMs?: number;
  isListed?: boolean;
  /** It answers nothing. */
  hangs?: boolean;
  /** The calls that one connection carries at a time. */
  maxCalls?: number;
  /** Default: it has no TLS. */
  certificate?: Issued;
  stop(): void;
  /** Ends its connections, and listens again at its address. */
  restart(certificate: Issued | undefined): Promise<void>;
}

const DELAYS_MS: Readonly<Record<string, number>> = { slow: 2000, "slow/creds/app": 9000 };

/** Any path other than the health and the list returns the node's address, those of `DELAYS_MS` after that time. */
export async function scriptedCluster<Name extends string>(
  settings: Record<Name, Partial<ScriptedNode>>,
  onTestFinished: TestContext["onTestFinished"],
): Promise<Record<Name, ScriptedNode>> {
  const entries = Object.entries<Partial<ScriptedNode>>(settings);
  const nodes = new Map(
    entries.map(([name, node]) => [name, { address: "127.0.0.1:0", paths: [], stop() {}, ...node } as ScriptedNode]),
  );
  const bodyOf = (node: ScriptedNode, path: string): object => {
    const members = [...nodes.values()].flatMap((each) =>
      each.isListed === false ? [] : { grpc_address: each.address },
    );
    const health = { sealed: false, cluster_id: "ours", members_digest: JSON.stringify(members), ...node.health };
    return path === "sys/health" ? health : { data: { cluster_id: "ours", members, address: node.address } };
  };
  for (const node of nodes.values()) {
    const execute: handleUnaryCall<ExecuteRequest, unknown> = ({ request: { path }, metadata }, reply) => {
      if (metadata.get("x-vault-token")[0]) node.paths.push(path);
      if (node.hangs) return;
      const response = { status: 200, contentType: "application/json", body: utf8(JSON.stringify(bodyOf(node, path))) };
      void sleep(DELAYS_MS[path] ?? node.delayMs).then(() =>
        reply(null, create(LogicalService.method.execute.output, response)),
      );
    };
    node.restart = async (certificate) => {
      node.stop();
      const server = new Server({ "grpc.max_concurrent_streams": node.maxCalls ?? 256 });
      server.addService(serviceDefinition(LogicalService), { execute });
      node.stop = () => server.forceShutdown();
      const port = await promisify(server.bindAsync.bind(server))(node.address, credentialsOf(certificate));
      node.address = `127.0.0.1:${port}`;
    };
    onTestFinished(() => node.stop());
    await node.restart(node.certificate);
  }
  return Object.fromEntries(nodes) as Record<Name, ScriptedNode>;
}

/** The variables that lead a library to one node. */
export function variablesOf({ address }: ScriptedNode, caFile = ""): Record<string, string> {
  const api = address.replace(/\d+$/, (port) => String(Number(port) - 2));
  return { VAULT_ADDR: `${caFile === "" ? "http" : "https"}://${api}`, VAULT_CACERT: caFile };
}

function credentialsOf(certificate: Issued | undefined): ServerCredentials {
  if (certificate === undefined) return ServerCredentials.createInsecure();
  const { cert, key } = certificate;
  return ServerCredentials.createSsl(null, [{ cert_chain: Buffer.from(cert), private_key: Buffer.from(key) }]);
}
