import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { connect as connectTls } from "node:tls";
import { credentials, Metadata } from "@grpc/grpc-js";
import type { CoreRequest, CoreResult } from "@strongroom/core";
import { GrpcClient, KvService } from "@strongroom/proto";
import { silentLogger } from "@strongroom/runtime";
import { nodeClock, nodeEntropy, nodeTimers } from "@strongroom/runtime/node";
import { kvFactory } from "@strongroom/secrets";
import { afterEach, describe, expect, it } from "vitest";
import { startGrpcServer } from "./grpc/server.ts";
import { LOCALHOST_CERTIFICATE, LOCALHOST_KEY } from "./http/testing/localhost-certificate.ts";
import { startTestServer, type TestServer } from "./http/testing/test-server.ts";
import { type ProxyProtocolOptions, parseProxyHeader } from "./proxy-protocol.ts";
import { testBodies } from "./testing/test-bodies.ts";

const VERSION_1 = Buffer.from("PROXY TCP4 198.51.100.7 127.0.0.1 5555 8200\r\n");
const SIGNATURE = "0d0a0d0a000d0a515549540a";
const VERSION_2 = Buffer.from(`${SIGNATURE}2111000cc63364077f00000115b32008`, "hex");
const VERSION_2_IPV6 = Buffer.from(
  `${SIGNATURE}21210027${"20010db8000000000000000000000001".repeat(2)}15b320080400`.concat("00"),
  "hex",
);
const CLIENT = { address: "198.51.100.7", port: 5555 };

describe("parseProxyHeader", () => {
  it.each([
    ["version 1", VERSION_1, CLIENT],
    ["version 2", VERSION_2, CLIENT],
    ["version 2 with IPv6 and an extension", VERSION_2_IPV6, { address: "2001:db8::1", port: 5555 }],
    ["an unknown protocol", Buffer.from("PROXY UNKNOWN\r\n"), undefined],
    ["a health check", Buffer.from(`${SIGNATURE}20000000`, "hex"), undefined],
  ])("reads %s, however it is split", (_what, header, client) => {
    expect(parseProxyHeader(Buffer.concat([header, Buffer.from("GET /")]))).toEqual({ length: header.length, client });
    for (let length = 0; length < header.length; length++) {
      expect(parseProxyHeader(header.subarray(0, length))).toBe("more");
    }
  });

  it.each([
    ["GET / HTTP/1.1\r\n", "none"],
    ["POST / HTTP/1.1\r\n", "none"],
    ["PROXY TCP4 ::1 ::1 1 2\r\n", "bad"],
    ["PROXY TCP4 1.1.1.1 2.2.2.2 70000 2\r\n", "bad"],
    [`PROXY ${"x".repeat(200)}`, "bad"],
  ])("accepts %j as %s", (text, result) => {
    expect(parseProxyHeader(Buffer.from(text))).toBe(result);
  });

  it("refuses a version 2 header that is too long or too short for its addresses", () => {
    expect(parseProxyHeader(Buffer.from(`${SIGNATURE}2111ffff`, "hex"))).toBe("bad");
    expect(parseProxyHeader(Buffer.from(`${SIGNATURE}2111000401020304`, "hex"))).toBe("bad");
    expect(parseProxyHeader(Buffer.from(`${SIGNATURE}1111000c`, "hex"))).toBe("bad");
  });
});

const REQUEST = "GET /v1/secret/data/none HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";
const AUTHORIZED: ProxyProtocolOptions = { behavior: "deny_unauthorized", authorized: ["127.0.0.0/8"] };
let server: TestServer;
afterEach(() => server?.close());

/** Sends the header in pieces, then a request; resolves with the received data when the connection has ended. */
async function exchange(protocol: "http" | "https", header: readonly Buffer[]): Promise<string> {
  let text = "";
  const ended = Promise.withResolvers<string>();
  const socket = connect({ port: server.port, host: "127.0.0.1", noDelay: true });
  const listenTo = (stream: Socket): void => {
    stream.on("error", () => ended.resolve(text)).on("close", () => ended.resolve(text));
  };
  const collect = (chunk: Buffer): void => {
    text += chunk.toString("latin1");
  };
  listenTo(socket);
  await once(socket, "connect");
  for (const chunk of header) {
    socket.write(chunk);
    await new Promise((done) => setTimeout(done, 5));
  }
  if (protocol === "http") socket.on("data", collect).write(REQUEST);
  else if (!socket.destroyed) {
    const tls = connectTls({ socket, ca: LOCALHOST_CERTIFICATE, servername: "localhost" });
    listenTo(tls);
    tls.on("data", collect).write(REQUEST);
  }
  return ended.promise;
}

const recorded = () =>
  server.node.auditRecords().flatMap(({ request }) => {
    if (request === undefined) return [];
    const { remote_address: address, remote_port: port } = request as { remote_address: string; remote_port: number };
    return { address, port };
  });

describe.each(["http", "https"] as const)("a listener for %s behind a load balancer", (protocol) => {
  it("takes the client's address from the header, in one piece or in many", async () => {
    server = await startTestServer(kvFactory, { protocol, proxyProtocol: AUTHORIZED });
    expect(await exchange(protocol, [VERSION_1])).toMatch(/^HTTP\/1.1 403/);
    expect(recorded().at(-1)).toEqual(CLIENT);
    expect(await exchange(protocol, [VERSION_2.subarray(0, 5), VERSION_2.subarray(5)])).toMatch(/^HTTP\/1.1 403/);
    expect(recorded().at(-1)).toEqual(CLIENT);
    expect(await exchange(protocol, [])).toMatch(/^HTTP\/1.1 403/);
    expect(recorded().at(-1)?.address).toBe("127.0.0.1");
  });

  it("ignores the header from other addresses", async () => {
    const authorized = ["192.0.2.1"];
    server = await startTestServer(kvFactory, {
      protocol,
      proxyProtocol: { behavior: "deny_unauthorized", authorized },
    });
    expect(await exchange(protocol, [VERSION_1])).toBe("");
    await server.close();
    server = await startTestServer(kvFactory, {
      protocol,
      proxyProtocol: { behavior: "allow_authorized", authorized },
    });
    expect(await exchange(protocol, [VERSION_1])).not.toMatch(/^HTTP\/1.1 (?:2|403)/);
    expect(await exchange(protocol, [])).toMatch(/^HTTP\/1.1 403/);
    expect(recorded().every(({ address }) => address !== CLIENT.address)).toBe(true);
  });
});

describe.each(["plain", "tls"] as const)("a gRPC listener behind a load balancer (%s)", (protocol) => {
  it("takes the client's address from the header", async () => {
    const clients: unknown[] = [];
    const core = {
      checkToken: async () => ({ tenant: "root", client: "" }),
      giveWay: () => undefined,
      refused: async (_request: unknown, error: unknown) => error,
      handle: async ({ remoteAddress, remotePort }: CoreRequest): Promise<CoreResult> => {
        clients.push({ address: remoteAddress, port: remotePort });
        return { kind: "empty" };
      },
    };
    const tls = protocol === "tls" ? { tls: { cert: LOCALHOST_CERTIFICATE, key: LOCALHOST_KEY } } : undefined;
    const grpc = await startGrpcServer(
      { host: "127.0.0.1", port: 0, proxyProtocol: AUTHORIZED, ...tls },
      { core, bodies: testBodies(), clock: nodeClock, timers: nodeTimers, entropy: nodeEntropy, logger: silentLogger },
    );
    const balancer = createServer((client) => {
      const upstream = connect({ port: grpc.address.port, host: "127.0.0.1" });
      upstream.write(VERSION_2);
      client.pipe(upstream).pipe(client);
      client.on("error", () => upstream.destroy());
      upstream.on("error", () => client.destroy());
    });
    await new Promise<void>((resolve) => balancer.listen(0, "127.0.0.1", resolve));
    const { port } = balancer.address() as AddressInfo;
    const channel =
      protocol === "tls" ? credentials.createSsl(Buffer.from(LOCALHOST_CERTIFICATE)) : credentials.createInsecure();
    const client = new GrpcClient(`localhost:${port}`, channel, { "grpc.enable_http_proxy": 0 });
    const metadata = new Metadata();
    metadata.set("x-vault-token", "hvs.alice");
    try {
      await client.unary(KvService.method.delete, { mount: "kv", path: "a" }, metadata, {
        deadline: Date.now() + 10_000,
      });
      expect(clients).toEqual([CLIENT]);
    } finally {
      client.close();
      await grpc.close(0);
      balancer.close();
    }
  });
});
