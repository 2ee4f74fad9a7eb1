/** A node in memory behind a real listener on loopback, with KV at `secret/`. */

import type { BackendFactory } from "@strongroom/logical";
import { silentLogger, type Timers } from "@strongroom/runtime";
import { nodeTimers } from "@strongroom/runtime/node";
import type { TestNodeOptions } from "@strongroom/system/testing";
import { TestNode } from "@strongroom/system/testing";
import { testBodies } from "../../testing/test-bodies.ts";
import { WebSockets } from "../../websocket/web-sockets.ts";
import { type HttpServer, type HttpServerOptions, startHttpServer } from "../server.ts";
import { LOCALHOST_CERTIFICATE, LOCALHOST_KEY } from "./localhost-certificate.ts";
import { RawClient, type RawResponse } from "./raw-client.ts";

export interface TestServer {
  readonly node: TestNode;
  readonly server: HttpServer;
  readonly port: number;
  open(): Promise<RawClient>;
  /** Sends one request on its own connection, by default with the root token. */
  request(method: string, target: string, options?: RequestOptions): Promise<RawResponse>;
  close(): Promise<void>;
}

interface RequestOptions {
  readonly token?: string | null;
  readonly body?: string | Uint8Array;
  readonly headers?: readonly string[];
}

interface ListenerOptions extends Partial<HttpServerOptions> {
  readonly protocol?: "http" | "https";
  readonly timers?: Timers;
  readonly bodyMemoryBytes?: number;
}

/** Starts a node and its listener; `kv` is the engine at `secret/`. */
export async function startTestServer(
  kv: BackendFactory,
  options: ListenerOptions &
    Pick<TestNodeOptions, "kdf" | "seed" | "store"> & {
      initialize?: boolean;
      backends?: readonly BackendFactory[];
    } = {},
): Promise<TestServer> {
  const { initialize = true, backends = [], kdf, store, seed = 1, ...rest } = options;
  const node = new TestNode([kv, ...backends], { seed, ...(kdf && { kdf }), ...(store && { store }) });
  if (initialize) {
    await node.initialize();
    await node.call("update", "sys/mounts/secret", { body: { type: "kv", options: { version: "2" } } });
  }
  return serveNode(node, rest);
}

/** Puts a listener in front of a node. Closing it closes the node too. */
export async function serveNode(node: TestNode, options: ListenerOptions = {}): Promise<TestServer> {
  const { protocol = "http", timers = nodeTimers, bodyMemoryBytes, ...rest } = options;
  const tls = protocol === "https" ? { tls: { cert: LOCALHOST_CERTIFICATE, key: LOCALHOST_KEY } } : undefined;
  const { clock, entropy } = node.dependencies;
  const parts = { core: node.core, clock, timers, entropy, logger: silentLogger };
  const server = await startHttpServer(
    { host: "127.0.0.1", port: 0, ...tls, ...rest },
    {
      ...parts,
      bodies: testBodies(bodyMemoryBytes),
      upgrades: new WebSockets(parts),
    },
  );
  const { port } = server.address;
  const open = (): Promise<RawClient> => RawClient.open(port, protocol);
  return {
    node,
    server,
    port,
    open,
    request: async (method, target, { token = node.rootToken, body, headers = [] } = {}) => {
      const client = await open();
      const lines = [`${method} ${target} HTTP/1.1`, "Host: localhost", ...headers];
      if (token !== null) lines.push(`X-Vault-Token: ${token}`);
      if (body !== undefined) lines.push(`Content-Length: ${Buffer.byteLength(body)}`);
      await client.send(Buffer.concat([Buffer.from(`${lines.join("\r\n")}\r\n\r\n`), Buffer.from(body ?? "")]));
      const response = await client.response();
      client.close();
      if (response === undefined) throw new Error("the server closed without an answer");
      return response;
    },
    close: async () => {
      await server.close(0);
      await node.close();
    },
  };
}
