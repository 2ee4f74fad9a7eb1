/** How a client's certificate gets from each listener, or from a proxy before it, to the cert method. */
import { randomUUID } from "node:crypto";
import type { IncomingMessage } from "node:http";
import { Agent, request } from "node:https";
import type { TLSSocket } from "node:tls";
import { credentials, Metadata } from "@grpc/grpc-js";
import { startHttpServer } from "@strongroom/api";
import { type GrpcServerOptions, startGrpcServer } from "@strongroom/api/grpc";
import { testBodies } from "@strongroom/api/testing";
import { GrpcClient, LogicalService, Operation } from "@strongroom/proto";
import { silentLogger } from "@strongroom/runtime";
import { nodeClock, nodeEntropy, nodeTimers } from "@strongroom/runtime/node";
import { CA, newCertificate } from "@strongroom/x509/testing";
import { beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { type Data, type LoginMount, openMount } from "./login-mount.ts";

const root = newCertificate("/CN=root", { extensions: [CA] });
const middle = newCertificate("/CN=middle", { by: root, extensions: [CA] });
const leaf = newCertificate("/CN=web", { by: middle });
const withChain = { cert: leaf.cert + middle.cert, key: leaf.key };
const own = newCertificate("/CN=localhost", { by: root, extensions: ["subjectAltName=DNS:localhost"] });
let mount: LoginMount;

type Shown = typeof withChain | undefined;

beforeAll(async () => {
  mount = await openMount("cert");
  await mount.write("certs/web", { certificate: root.cert });
});

async function listen(
  start: typeof startGrpcServer | typeof startHttpServer,
  options: Partial<GrpcServerOptions> = {},
): Promise<number> {
  const parts = {
    core: mount.world.leader.core,
    bodies: testBodies(),
    clock: mount.time,
    timers: nodeTimers,
    entropy: nodeEntropy,
    logger: silentLogger,
  };
  const server = await start({ host: "127.0.0.1", port: 0, tls: own, ...options }, parts);
  onTestFinished(() => server.close(0));
  return server.address.port;
}

async function postLogin(port: number, shown: Shown, headers: Data = {}, agent = new Agent()) {
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const options = { method: "POST", servername: "localhost", ca: root.cert, headers, agent, ...shown };
    request(`https://127.0.0.1:${port}/v1/auth/it/login`, options, resolve).on("error", reject).end();
  });
  const resumed = (response.socket as TLSSocket).isSessionReused();
  await response.toArray();
  return { admitted: response.statusCode === 200, resumed };
}

async function admitsByGrpc(port: number, shown: Shown, headers: Data = {}): Promise<boolean> {
  const tls = credentials.createSsl(
    Buffer.from(root.cert),
    shown && Buffer.from(shown.key),
    shown && Buffer.from(shown.cert),
  );
  const client = new GrpcClient(`127.0.0.1:${port}`, tls, {
    "grpc.enable_http_proxy": 0,
    "grpc.ssl_target_name_override": "localhost",
  });
  onTestFinished(() => client.close());
  const login = { operation: Operation.WRITE, path: "auth/it/login" };
  const deadline = nodeClock.wallMs() + 30_000;
  try {
    return (
      (await client.unary(LogicalService.method.execute, login, Metadata.fromHttp2Headers(headers), { deadline }))
        .status === 200
    );
  } catch (error) {
    if (String(error).includes("no client certificate")) return false;
    throw error;
  }
}

const admitsByHttps: typeof admitsByGrpc = async (...parts) => (await postLogin(...parts)).admitted;

describe.each([
  ["HTTPS", startHttpServer, admitsByHttps],
  ["gRPC", startGrpcServer, admitsByGrpc],
])("the %s listener", (_name, start, admits) => {
  const behind = (proxy: string) =>
    listen(start, {
      forwardedFor: {
        authorized: [proxy],
        hopSkips: 0,
        rejectNotAuthorized: false,
        rejectNotPresent: false,
        clientCertHeader: "client-cert",
      },
    });

  it("passes on the chain of each connection, unless that is disabled", async () => {
    const port = await listen(start);
    expect(await Promise.all([withChain, undefined, leaf].map((shown) => admits(port, shown)))).toEqual([
      true,
      false,
      false,
    ]);
    expect(await admits(await listen(start, { tls: { ...own, disableClientCerts: true } }), withChain)).toBe(false);
  });

  it("takes a header only from a proxy, and then ignores the proxy's own certificate", async () => {
    const [proxied, direct] = [await behind("127.0.0.1"), await behind("127.0.0.2")];
    const der = own.x509.raw.toString("base64");
    for (const value of [encodeURIComponent(withChain.cert), btoa(withChain.cert), der, `:${der}:`]) {
      expect(await admits(proxied, undefined, { "client-cert": value })).toBe(true);
      expect(await admits(direct, undefined, { "client-cert": value })).toBe(false);
    }
    expect(await admits(proxied, undefined, { "client-cert": `${der},${der}` })).toBe(false);
    expect(await admits(proxied, withChain)).toBe(false);
    expect(await admits(direct, withChain)).toBe(true);
  });
});

describe("a certificate login", () => {
  it("keeps its intermediate CA in a resumed TLS session", async () => {
    const [port, agent] = [await listen(startHttpServer), new Agent()];
    expect(await postLogin(port, withChain, {}, agent)).toEqual({ admitted: true, resumed: false });
    expect(await postLogin(port, withChain, {}, agent)).toEqual({ admitted: true, resumed: true });
  });

  it("is not replayed for its idempotency key alone", async () => {
    const port = await listen(startHttpServer);
    const time = mount.time.wallMs().toString(16).padStart(12, "0");
    const headers = { "idempotency-key": `${time.slice(0, 8)}-${time.slice(8)}-7${randomUUID().slice(15)}` };
    for (const shown of [withChain, undefined, withChain])
      expect(await admitsByHttps(port, shown, headers)).toBe(shown !== undefined);
  });
});
