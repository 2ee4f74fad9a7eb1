/** A real nginx before gRPC listeners. It answers a client's pings itself, and its time limits are an hour. */
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { freePort, issue, startService } from "@strongroom/network/testing";

export interface Nginx {
  /** The value of `VAULT_ADDR` that leads a library to each listener. */
  readonly addresses: readonly string[];
  readonly caCert: string;
  /** Lets the open connections behind nginx go silent, as if their node hung. New ones work. */
  silence(): void;
  stop(): Promise<void>;
}

export async function startNginx(listeners: readonly string[]): Promise<Nginx> {
  const sockets = new Set<Socket>();
  const relays = listeners.map((listener) =>
    createServer((client) => {
      const server = connect(Number(listener.split(":")[1]), "127.0.0.1");
      for (const [from, to] of [
        [client, server],
        [server, client],
      ] as const) {
        sockets.add(from.setNoDelay());
        from.on("error", () => undefined).on("close", () => sockets.delete(from) && to.destroy());
        from.pipe(to);
      }
    }).listen(0, "127.0.0.1"),
  );
  await Promise.all(relays.map((relay) => once(relay, "listening")));
  const ports: number[] = [];
  for (const _ of relays) ports.push(await freePort());
  const servers = relays.map(
    (relay, index) => `server {
      listen 127.0.0.1:${ports[index]} ssl http2;
      client_max_body_size 0;
      client_body_timeout 1h;
      grpc_read_timeout 1h;
      location / { grpc_pass grpcs://127.0.0.1:${(relay.address() as AddressInfo).port}; }
    }`,
  );
  const ca = issue("ca");
  const { cert, key } = issue("nginx", { issuer: ca });
  const probe = async (port: number): Promise<void> => {
    const socket = connect(port, "127.0.0.1");
    await once(socket, "connect").finally(() => socket.destroy());
  };
  const nginx = await startService("nginx", probe, {
    "tls.crt": cert,
    "tls.key": key,
    "grpc.servers": servers.join("\n"),
  });
  return {
    addresses: ports.map((port) => `https://127.0.0.1:${port - 2}`),
    caCert: ca.cert,
    silence() {
      for (const socket of sockets) socket.unpipe().resume();
    },
    async stop() {
      await nginx.stop();
      for (const socket of sockets) socket.destroy();
      for (const relay of relays) relay.close();
    },
  };
}
