/** Clients that do not read their responses, on real listeners. */
import { once } from "node:events";
import { connect as connectHttp2 } from "node:http2";
import { connect, type Socket } from "node:net";
import { startHttpServer } from "@strongroom/api";
import { startGrpcServer } from "@strongroom/api/grpc";
import { testBodies } from "@strongroom/api/testing";
import { ROOT_NAMESPACE } from "@strongroom/core/common";
import {
  BatchService,
  create,
  type DescMethod,
  KvService,
  LogicalService,
  methodDefinition,
  methodName,
  toBinary,
  WatchService,
} from "@strongroom/proto";
import { silentLogger } from "@strongroom/runtime";
import { nodeTimers } from "@strongroom/runtime/node";
import { kvFactory } from "@strongroom/secrets";
import { authOf, TestNode } from "@strongroom/system/testing";
import { describe, expect, it, onTestFinished, vi } from "vitest";

const MIB = 1024 * 1024;
const LIMIT_BYTES = 16 * MIB;
/** What one client may hold. */
const SHARE_BYTES = (9 / 16) * LIMIT_BYTES;
const VALUE = { data: { value: "x".repeat(900_000) } };
const PATIENT = { timeout: 20_000 };

async function serve() {
  const node = new TestNode([kvFactory], { limits: { responses: LIMIT_BYTES } });
  await node.initialize();
  await node.call("update", "sys/mounts/secret", { body: { type: "kv", options: { version: "2" } } });
  await node.call("update", "secret/data/large", { body: VALUE });
  const { token } = authOf(await node.call("update", "auth/token/create", { body: {} }));
  const { clock, entropy, budgets } = node.dependencies;
  const parts = { core: node.core, clock, entropy, timers: nodeTimers, logger: silentLogger, bodies: testBodies() };
  const local = { host: "127.0.0.1", port: 0 };
  const [http, grpc] = [await startHttpServer(local, parts), await startGrpcServer(local, parts)];
  const session = connectHttp2(`http://127.0.0.1:${grpc.address.port}`).on("error", () => {});
  onTestFinished(async () => {
    session.destroy();
    await Promise.all([http.close(0), grpc.close(0)]);
    await node.core.close();
  });
  const responses = (): Record<string, unknown>[] =>
    node
      .auditRecords()
      .filter(({ type, request }) => type === "response" && (request as { operation: string }).operation === "read");
  return {
    node,
    session,
    responses,
    used: () => budgets.responses.used,
    streams: () => budgets.streams.used,
    refusals: () => responses().filter(({ error }) => String(error).includes("limits.response_memory")).length,
    /** Sends requests on a new connection, and reads nothing. */
    sendHttp: (head: string, { body = "", times = 1 } = {}): Socket => {
      const text = `${head} HTTP/1.1\r\nHost: localhost\r\nX-Vault-Token: ${token}\r\nContent-Length: ${body.length}\r\n\r\n${body}`;
      const socket = connect(http.address.port, "127.0.0.1").on("error", () => {});
      socket.write(text.repeat(times));
      return socket.pause();
    },
    /** Starts a call, and reads nothing. */
    sendGrpc: (method: DescMethod, request: Record<string, unknown>): void => {
      const message = toBinary(method.input, create(method.input, request));
      const prefix = Buffer.alloc(5);
      prefix.writeUInt32BE(message.length, 1);
      const headers = { ":method": "POST", ":path": methodDefinition(method).path, "content-type": "application/grpc" };
      const stream = session.request({ ...headers, te: "trailers", "x-vault-token": token }).on("error", () => {});
      stream.end(Buffer.concat([prefix, message]));
    },
  };
}

type Served = Awaited<ReturnType<typeof serve>>;

/** Checks that the client is held to its share, that another one is served, and that all returns when the client goes. */
async function expectShare({ node, used, refusals }: Served, leave: () => void): Promise<void> {
  await expect.poll(refusals, PATIENT).toBeGreaterThan(0);
  await expect.poll(used, PATIENT).toBeGreaterThan(SHARE_BYTES / 2);
  expect(used()).toBeLessThanOrEqual(SHARE_BYTES);
  expect((await node.call("read", "secret/data/large")).kind).toBe("data");
  leave();
  await expect.poll(used, PATIENT).toBe(0);
}

describe("the batches of a client that has gone", () => {
  it("end without reading, also over HTTP", async () => {
    const { node, sendHttp, used } = await serve();
    const never = () => new Promise<void>(() => {});
    const { budgets } = node.dependencies;
    for (let count = 0; count < 8; count++)
      void budgets.fanOut({ tenant: ROOT_NAMESPACE.id, client: String(count) }, 0, undefined, never);
    const socket = sendHttp("POST /v1/sys/batch-read", { body: '{"paths":["secret/data/large"]}' });
    await expect.poll(used, PATIENT).toBeGreaterThan(0);
    socket.destroy();
    await expect.poll(used, PATIENT).toBe(0);
  });

  it("return the memory of what they had read", async () => {
    const { node, sendHttp, used } = await serve();
    const { turns } = node.dependencies.budgets;
    const take = turns.take.bind(turns);
    const handle = vi.spyOn(node.core, "handle");
    // The client leaves between two groups of reads, and the second group has to wait for its turn.
    vi.spyOn(turns, "take").mockImplementation(async (...asked) => {
      const signal = handle.mock.calls[0]?.[0].signal;
      if (signal?.aborted === false && used() > VALUE.data.value.length) {
        socket.destroy();
        await once(signal, "abort");
        turns.spend(asked[0], 50);
      } else await take(...asked);
    });
    const paths = ["secret/data/large", ...Array(100).fill("secret/data/missing")];
    const socket = sendHttp("POST /v1/sys/batch-read", { body: JSON.stringify({ paths }) });
    await once(socket, "close");
    await expect(handle.mock.results[0]?.value).rejects.toThrow("the client has closed its connection");
    await expect.poll(used, PATIENT).toBe(0);
  });
});

describe("a client that does not read", () => {
  const get = { mount: "secret", path: "large" };

  it("holds only its share with batched calls that each read many secrets", async () => {
    const served = await serve();
    const { getMany } = KvService.method;
    const request = toBinary(getMany.input, create(getMany.input, { mount: "secret", paths: ["large", "large"] }));
    const calls = Array.from({ length: 20 }, (_, id) => ({ id, method: methodName(getMany), request }));
    served.sendGrpc(BatchService.method.run, { calls });
    await expectShare(served, () => served.session.destroy());
  });

  it("holds only its share with single gRPC calls", async () => {
    const served = await serve();
    for (let index = 0; index < 20; index++) served.sendGrpc(KvService.method.get, get);
    await expectShare(served, () => served.session.destroy());
  });

  it("holds only its share with downloads, and no stream after it has gone", async () => {
    const served = await serve();
    const { download } = LogicalService.method;
    served.sendGrpc(download, { path: "sys/leases/watch" });
    await expect.poll(served.streams, PATIENT).toBe(1);
    for (let index = 0; index < 20; index++) served.sendGrpc(download, { path: "secret/data/large" });
    await expectShare(served, () => served.session.destroy());
    expect(served.streams()).toBe(0);
  });

  it("holds only its share with batches over HTTP", async () => {
    const served = await serve();
    const body = JSON.stringify({ paths: Array(8).fill("secret/data/large") });
    const sockets = Array.from({ length: 3 }, () => served.sendHttp("POST /v1/sys/batch-read", { body }));
    await expectShare(served, () => {
      for (const socket of sockets) socket.destroy();
    });
  });

  it("holds one value of a watch, however many change", async () => {
    const served = await serve();
    served.sendGrpc(WatchService.method.watch, { ...get, values: true });
    await expect.poll(served.streams, PATIENT).toBe(1);
    for (let index = 0; index < 4; index++) await served.node.call("update", "secret/data/large", { body: VALUE });
    await expect.poll(served.used, PATIENT).toBeGreaterThan(900_000);
    expect(
      served.responses().filter(({ request }) => (request as { path: string }).path === "secret/data/large"),
    ).toHaveLength(1);
    served.session.destroy();
    await expect.poll(() => served.used() + served.streams(), PATIENT).toBe(0);
  });

  it("holds one response of pipelined requests, and gets them all when it reads", async () => {
    const served = await serve();
    const socket = served.sendHttp("GET /v1/secret/data/large", { times: 30 });
    await expect.poll(served.used, PATIENT).toBeGreaterThan(900_000);
    expect(served.used()).toBeLessThan(2 * 900_000);
    let bytes = 0;
    socket.on("data", ({ length }) => {
      bytes += length;
    });
    socket.resume();
    await expect.poll(() => bytes, PATIENT).toBeGreaterThan(30 * 900_000);
    expect([served.responses().length, served.refusals()]).toEqual([30, 0]);
    await expect.poll(served.used, PATIENT).toBe(0);
    socket.destroy();
  });

  it("loses a connection on which it pipelines too many requests", async () => {
    const served = await serve();
    await once(served.sendHttp("GET /v1/secret/data/large", { times: 102 }).resume(), "close");
    await expect.poll(served.used, PATIENT).toBe(0);
  });
});
