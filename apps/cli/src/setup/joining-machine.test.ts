import { once } from "node:events";
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { caFingerprint, createClusterCa, encodeJoinToken, signNodeCertificate } from "@strongroom/cluster";
import { NodeIdentity } from "@strongroom/cluster/node";
import { SeededRandom } from "@strongroom/runtime/testing";
import { describe, expect, it, onTestFinished } from "vitest";
import type { ServerApi } from "../http/server-api.ts";
import type { Terminal } from "../input/terminal.ts";
import { createJoinLine } from "./join-line.ts";
import { joinMachine } from "./joining-machine.ts";
import { layoutOf, writePhase } from "./layout.ts";
import { Machine } from "./machine.ts";
import type { NodeFlags } from "./node-questions.ts";

const NOT_STARTED = "this test starts no server";

/** Returns a line whose member accepts connections. */
async function lineOf(fingerprint: string): Promise<string> {
  const member = createServer((socket) => socket.destroy()).listen(0, "127.0.0.1");
  onTestFinished(() => void member.close());
  await once(member, "listening");
  const token = encodeJoinToken({
    addresses: [`127.0.0.1:${(member.address() as AddressInfo).port}`],
    caFingerprint: fingerprint,
    id: new Uint8Array(16),
    secret: new Uint8Array(32),
  });
  const call = async ({ method }: { method: string }) => ({ json: method === "POST" ? { data: { token } } : {} });
  return (await createJoinLine({ call } as unknown as ServerApi, { ttl: undefined, seal: undefined })).line;
}

/** A machine whose join has failed. Its node is a member whose state no snapshot has brought, as on a first node. */
function afterFailedJoin() {
  const root = mkdtempSync(join(tmpdir(), "strongroom-joining-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const layout = layoutOf(root);
  mkdirSync(layout.config);
  writePhase(layout, "joining");
  const identity = NodeIdentity.open(layout.data);
  mkdirSync(join(layout.data, "state-0-0"));
  const node = { clusterId: "0b0c5c5e-6a37-4d2a-9c39-1a2b3c4d5e6f", nodeId: 5 };
  const entropy = new SeededRandom(1);
  const ca = createClusterCa({ clusterId: node.clusterId, entropy });
  identity.adopt({
    ...node,
    name: "n1",
    certificateDer: signNodeCertificate(ca, { ...node, publicKeySpki: identity.publicKeySpki, entropy }),
    caCertificateDer: ca.certificateDer,
    clusterAddress: "127.0.0.1:8201",
    apiAddress: "https://127.0.0.1:8200",
    grpcAddress: "127.0.0.1:8202",
  });
  const joinCluster = async (fingerprint: string): Promise<number> => {
    const line = await lineOf(fingerprint);
    const terminal = { out: () => {}, error: () => {}, promptHidden: async () => line } as unknown as Terminal;
    const flags = { "tls-alt-name": [], "seal-option": [], yes: true } as unknown as NodeFlags;
    const machine = new Machine({ terminal, layout, flags, readCa: () => undefined });
    machine.connect = () => Promise.reject(new Error(NOT_STARTED));
    return joinMachine(machine, { patienceMs: 1000, token: undefined });
  };
  return { joinCluster, own: caFingerprint(ca.certificateDer), files: () => readdirSync(layout.data).sort() };
}

describe("joinMachine", () => {
  it("keeps a node of another cluster, which may have been initialized since a failed join", async () => {
    const { joinCluster, files } = afterFailedJoin();
    const before = files();
    const error = await joinCluster("ab".repeat(32)).catch(String);
    expect([files(), error]).toEqual([before, expect.stringContaining("the data of another cluster")]);
  });

  it("begins again with a node that this cluster has admitted and never reached", async () => {
    const { joinCluster, own, files } = afterFailedJoin();
    await expect(joinCluster(own)).rejects.toThrow(NOT_STARTED);
    expect(files()).toEqual([]);
  });
});
