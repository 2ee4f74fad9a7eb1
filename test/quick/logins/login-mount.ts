/** An auth method at `auth/it` of two nodes in memory. The operator uses one node and clients the other. */
import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import {
  azureAuthFactory,
  certFactory,
  gcpAuthFactory,
  githubFactory,
  jwtFactory,
  kubernetesAuthFactory,
  oidcFactory,
  oktaFactory,
} from "@strongroom/auth";
import type { ProviderServer } from "@strongroom/cloud/testing";
import { authOf, type CallOptions, oldId, tokenScene } from "@strongroom/system/testing";
import { onTestFinished } from "vitest";

export type Data = Readonly<Record<string, string>>;

const FACTORIES = [
  jwtFactory,
  oidcFactory,
  certFactory,
  kubernetesAuthFactory,
  gcpAuthFactory,
  azureAuthFactory,
  githubFactory,
  oktaFactory,
];

/** `time` starts at the real time, which other programs put into tokens and certificates. */
export async function openMount(type: string) {
  const world = await tokenScene({ role: "leader", backends: FACTORIES, startMs: Date.now() });
  await world.write("sys/auth/it", { type });
  const send = (operation: "read" | "update", path: string, options: CallOptions) =>
    world.other.call(operation, `auth/it/${path}`, { token: null, ...options });
  return {
    world,
    time: world.time,
    send,
    write: (path: string, body: object) => world.write<Data>(`auth/it/${path}`, body),
    read: (path: string) => world.read<unknown>(`auth/it/${path}`),
    login: async (path: string, options: CallOptions) => authOf(await send("update", path, options)),
    renew: async (options: CallOptions) => authOf(await world.call("update", "auth/token/renew-self", options)),
    /** Brings the token that Vault would have given for such a login, and returns it. */
    async moved(this: void, { policies, metadata }: Pick<ReturnType<typeof authOf>, "metadata" | "policies">) {
      await world.call("update", "sys/move", { body: { source: "old/", addresses: ["http://127.0.0.1:1"] } });
      const nowMs = Math.floor(world.store.logTimeMs());
      const token = { name: "a", id: oldId("a"), accessor: "a", path: "auth/it/login", policies, meta: metadata };
      const terms = { issue_time: nowMs, expire_time: nowMs + 3_600_000, renewable: true };
      await world.call("update", "sys/move/tokens", { body: { items: [{ ...token, ...terms }] } });
      return token.id;
    },
    runJobs: () => world.leader.core.background.run("scheduler"),
  };
}

export type LoginMount = Awaited<ReturnType<typeof openMount>>;

/** Returns the origin of a server on loopback that ends with the test. */
export async function serve(handler: RequestListener): Promise<string> {
  const server = createServer(handler);
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Starts the server of a provider, which ends with the test. */
export async function listening<Server extends ProviderServer>(server: Server): Promise<Server> {
  await server.listen();
  onTestFinished(() => server.close());
  return server;
}
