/** Lets the API server reach a process as if it were a pod. An endpoint cannot be on loopback, so a proxy moves it there. */
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pipeline } from "node:stream";
import { afterAll, beforeAll } from "vitest";

/** An address for documentation. No packet is sent to it. */
export const POD_ADDRESS = "198.51.100.7";

export interface PodTunnel {
  /** The flag that sends the API server's calls of pods and Services through the tunnel. */
  readonly flag: string;
  /** Maps the ports of `POD_ADDRESS` to ports on loopback. */
  readonly ports: Map<number, number>;
}

/** Call at the top of a test file, before the control plane starts. */
export function podTunnel(): PodTunnel {
  const folder = mkdtempSync(join(tmpdir(), "tunnel-"));
  const [udsName, file] = [join(folder, "tunnel.sock"), join(folder, "egress.json")];
  const ports = new Map<number, number>();
  const server = createServer().on("connect", ({ url }, socket) => {
    const { hostname, port } = new URL(`tcp://${url}`);
    const [host, to] = hostname === POD_ADDRESS ? ["127.0.0.1", ports.get(Number(port))] : [hostname, Number(port)];
    if (to === undefined || !host.startsWith("127.")) return void socket.destroy();
    socket.write("HTTP/1.1 200 OK\r\n\r\n");
    pipeline(socket, connect(to, host), socket, () => {});
  });
  beforeAll(async () => {
    const connection = { proxyProtocol: "HTTPConnect", transport: { uds: { udsName } } };
    const type = { apiVersion: "apiserver.k8s.io/v1beta1", kind: "EgressSelectorConfiguration" };
    writeFileSync(file, JSON.stringify({ ...type, egressSelections: [{ name: "cluster", connection }] }));
    await once(server.listen(udsName), "listening");
  });
  afterAll(() => {
    server.close();
    rmSync(folder, { recursive: true, force: true });
  });
  return { flag: `--egress-selector-config-file=${file}`, ports };
}
