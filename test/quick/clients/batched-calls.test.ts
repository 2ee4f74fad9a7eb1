/** `BatchService` on a real listener, called directly and by the client library. */
import { connect, createServer, type Socket } from "node:net";
import { credentials, Metadata, status } from "@grpc/grpc-js";
import { startGrpcServer } from "@strongroom/api/grpc";
import { testBodies } from "@strongroom/api/testing";
import { type ConnectOptions, StrongroomClient } from "@strongroom/client";
import type { CoreRequest } from "@strongroom/core";
import {
  BATCH_CALLS_MAX,
  type BatchedResult,
  BatchService,
  create,
  fromBinary,
  GrpcClient,
  KvService,
  methodDefinition,
  RunRequestSchema,
  type RunResponse,
  toBinary,
} from "@strongroom/proto";
import { fromUtf8, silentLogger, utf8 } from "@strongroom/runtime";
import { nodeTimers } from "@strongroom/runtime/node";
import { kvFactory } from "@strongroom/secrets";
import { TestNode } from "@strongroom/system/testing";
import fc from "fast-check";
import { afterEach, beforeEach, describe, expect, it } from "vitest";

let node: TestNode;
let cleanups: (() => unknown)[];

beforeEach(async () => {
  cleanups = [];
  node = new TestNode([kvFactory]);
  await node.initialize();
  await node.call("update", "sys/mounts/secret", { body: { type: "kv", options: { version: "2" } } });
  await node.call("update", "secret/data/a", { body: { data: { n: 1 } } });
});
afterEach(async () => {
  for (const cleanup of cleanups.reverse()) await cleanup();
  await node.core.close();
});

/** Starts a listener that holds requests for the secret `slow` until `release`, or until they are cancelled. */
async function listen() {
  const requests: CoreRequest[] = [];
  const held: CoreRequest[] = [];
  const errors: string[] = [];
  const gate = Promise.withResolvers<void>();
  const { core } = node;
  const handle = async (request: CoreRequest) => {
    requests.push(request);
    if (request.path.endsWith("/slow")) {
      held.push(request);
      await Promise.race([gate.promise, new Promise((resolve) => request.signal?.addEventListener("abort", resolve))]);
    }
    return core.handle(request);
  };
  const { clock, entropy } = node.dependencies;
  const bodies = testBodies();
  const server = await startGrpcServer(
    { host: "127.0.0.1", port: 0 },
    {
      core: {
        handle,
        refused: core.refused.bind(core),
        checkToken: core.checkToken.bind(core),
        giveWay: core.giveWay.bind(core),
      },
      logger: { ...silentLogger, error: (text) => errors.push(text) },
      timers: nodeTimers,
      clock,
      entropy,
      bodies,
    },
  );
  cleanups.push(() => server.close(0));
  const { port } = server.address;
  /** The calls of one stream share their function for the client's certificates. */
  const wasBatched = (request: CoreRequest | undefined) =>
    requests.some((other) => other !== request && other.clientCertificates === request?.clientCertificates);
  return {
    server,
    port,
    address: `127.0.0.1:${port}`,
    requests,
    held,
    errors,
    bodies,
    wasBatched,
    release: gate.resolve,
  };
}

function openStream(address: string, token = node.rootToken, options = {}) {
  const client = new GrpcClient(address, credentials.createInsecure(), { "grpc.enable_http_proxy": 0, ...options });
  cleanups.push(() => client.close());
  const metadata = new Metadata();
  metadata.set("x-vault-token", token);
  const { path, requestSerialize, responseDeserialize } = methodDefinition(BatchService.method.run);
  const call = client.raw.makeBidiStreamRequest(path, requestSerialize, responseDeserialize, metadata);
  const responses: RunResponse[] = [];
  call.on("data", (response) => responses.push(response)).on("error", () => {});
  const results = () => responses.flatMap((response) => response.results);
  return {
    call,
    responses,
    results,
    send: (request: object) => call.write(create(RunRequestSchema, request)),
    ended: new Promise((resolve) => call.once("status", resolve)),
    result: async (id: number) => {
      await expect.poll(() => results().some((result) => result.id === id)).toBe(true);
      return results().find((result) => result.id === id) as BatchedResult;
    },
  };
}

function get(id: number, path: string, timeoutMs = 0) {
  const { input } = KvService.method.get;
  const request = toBinary(input, create(input, { mount: "secret", path }));
  return { id, method: "strongroom.v1.KvService/Get", request, timeoutMs };
}

async function readerToken(more = {}) {
  const policy = 'path "secret/data/a" { capabilities = ["read"] }';
  await node.call("update", "sys/policies/acl/reader", { body: { policy } });
  const created = await node.call("update", "auth/token/create", { body: { policies: ["reader"], ...more } });
  if (created.kind !== "data" || created.auth === undefined) throw new Error("no token was created");
  return fromUtf8(created.auth.clientToken);
}

describe("a stream of calls", () => {
  it("authorizes and audits each call alone", async () => {
    const stream = openStream((await listen()).address, await readerToken());
    stream.send({ calls: [get(1, "a"), get(2, "b"), get(3, "a")] });
    const results = [await stream.result(1), await stream.result(2), await stream.result(3)];
    expect(results.map(({ error }) => error?.code)).toEqual([undefined, "permission_denied", undefined]);
    expect(fromBinary(KvService.method.get.output, (await stream.result(1)).response).data).toEqual(utf8('{"n":1}'));
    for (const { requestId } of results) {
      const records = node.auditRecords().filter((record) => JSON.stringify(record).includes(requestId));
      expect(records).toMatchObject([{ type: "request" }, { type: "response" }]);
    }
  });

  it("refuses calls once their token is revoked", async () => {
    const token = await readerToken();
    const stream = openStream((await listen()).address, token);
    stream.send({ calls: [get(1, "a")] });
    expect((await stream.result(1)).error).toBeUndefined();
    await node.call("update", "auth/token/revoke", { body: { token } });
    stream.send({ calls: [get(2, "a")] });
    expect((await stream.result(2)).error).toMatchObject({ status: status.PERMISSION_DENIED });
  });

  it("counts each call against a token's uses and against a quota", async () => {
    const { address } = await listen();
    const successes = async (token: string) => {
      const stream = openStream(address, token);
      stream.send({ calls: [1, 2, 3, 4, 5].map((id) => get(id, "a")) });
      await expect.poll(() => stream.results().length).toBe(5);
      return stream.results().filter(({ error }) => error === undefined).length;
    };
    expect(await successes(await readerToken({ num_uses: 2 }))).toBe(2);
    const token = await readerToken();
    await node.call("update", "sys/quotas/rate-limit/few", { body: { path: "secret/", rate: 3, interval: "1h" } });
    expect(await successes(token)).toBe(3);
  });

  it("answers other calls while one is slow, and gives each its own deadline", async () => {
    const { address, held, requests, release } = await listen();
    const stream = openStream(address);
    stream.send({ calls: [get(1, "slow", 50_000), get(2, "a", 10_000)] });
    await stream.result(2);
    expect(stream.results()).toHaveLength(1);
    expect(Number(held[0]?.deadlineMs) - Number(requests[1]?.deadlineMs)).toBeGreaterThan(39_000);
    stream.call.end();
    release();
    expect((await stream.result(1)).error?.code).toBe("not_found");
    expect(await stream.ended).toMatchObject({ code: status.OK });
  });

  it("cancels one call, and all with the stream, without an error in the log", async () => {
    const { address, held, errors, bodies } = await listen();
    const stream = openStream(address);
    stream.send({ calls: [get(1, "slow"), get(2, "slow")], cancel: [1, 77] });
    expect((await stream.result(1)).error?.code).toBe("cancelled");
    expect(held.map(({ signal }) => signal?.aborted)).toEqual([true, false]);
    stream.call.cancel();
    await expect.poll(() => bodies.usedBytes).toBe(0);
    expect(held[1]?.signal?.aborted).toBe(true);
    expect(errors).toEqual([]);
  });

  it("finishes its running calls when the listener closes", async () => {
    const { address, server, held, release } = await listen();
    const stream = openStream(address);
    stream.send({ calls: [get(1, "slow")] });
    await expect.poll(() => held.length).toBe(1);
    const closed = server.close(60_000);
    await expect.poll(() => stream.responses.some(({ closing }) => closing)).toBe(true);
    release();
    await stream.result(1);
    expect(await stream.ended).toMatchObject({ code: status.OK });
    await closed;
  });

  it("answers every call, whatever its method and bytes", async () => {
    const { address, errors } = await listen();
    const stream = openStream(address, await readerToken());
    const method = fc.oneof(
      fc.string(),
      fc.constantFrom("strongroom.v1.KvService/Get", "strongroom.v1.KvService/Put", "strongroom.v1.BatchService/Run"),
    );
    const calls = fc.sample(fc.record({ method, request: fc.uint8Array() }), { numRuns: 200, seed: 41 });
    stream.send({ calls: calls.map((call, id) => ({ ...call, id })) });
    await expect.poll(() => stream.results().length).toBe(calls.length);
    expect(new Set(stream.results().map(({ error }) => error?.status))).toEqual(new Set([status.INVALID_ARGUMENT]));
    expect(errors).toEqual([]);
  });

  it.each([
    ["too many calls", Array.from({ length: BATCH_CALLS_MAX + 1 }, (_, id) => get(id, "slow")), /512 calls/],
    ["the id of a running call", [get(1, "slow"), get(1, "a")], /belongs to a running call/],
    ["a long message", [get(1, "a".repeat(70_000))], /65536 bytes/],
  ])("fails for %s, and frees its memory", async (_name, calls, details) => {
    const { address, bodies } = await listen();
    const stream = openStream(address);
    stream.send({ calls });
    expect(await stream.ended).toMatchObject({
      code: status.INVALID_ARGUMENT,
      details: expect.stringMatching(details),
    });
    await expect.poll(() => bodies.usedBytes).toBe(0);
  });

  it("fails for a message that is long once it is decompressed", async () => {
    const { address, requests } = await listen();
    const stream = openStream(address, node.rootToken, { "grpc.default_compression_algorithm": 2 });
    stream.send({ calls: [get(1, "a".repeat(70_000))] });
    expect(await stream.ended).toMatchObject({ code: status.INTERNAL });
    expect(requests).toEqual([]);
  });
});

describe("the client library", () => {
  /** Its clock stands still, so the client counts as busy however slow the machine is. */
  async function busyClient(listener: Awaited<ReturnType<typeof listen>>, options: ConnectOptions = {}) {
    const time = { nowMs: 0 };
    const clock = { monotonicMs: () => time.nowMs, wallMs: () => Date.now() };
    const client = await StrongroomClient.connect(
      {
        address: options.addresses === undefined ? listener.address : undefined,
        insecure: true,
        discover: false,
        token: node.rootToken,
        deadlineMs: 60_000,
        ...options,
      },
      { environment: {}, random: { below: () => 0 }, clock },
    );
    cleanups.push(() => client.close());
    const kv = client.kv("secret");
    while (!listener.wasBatched(listener.requests.at(-1))) await kv.get("a");
    const requestId = () =>
      `${node.dependencies.store.presentMs().toString(16).padStart(12, "0").replace(/^.{8}/, "$&-")}-7000-8000-${crypto.randomUUID().slice(-12)}`;
    return { kv, time, requestId };
  }

  it("gives each of thousands of concurrent calls its own result", async () => {
    const listener = await listen();
    const { kv, requestId } = await busyClient(listener);
    const names = Array.from({ length: 300 }, (_, n) => `name-${n}`);
    await Promise.all(names.map((name) => kv.put(name, { name, pad: "p".repeat(2000) }, { requestId: requestId() })));
    const wanted = Array.from({ length: 2000 }, (_, n) => names[n % names.length] as string);
    const secrets = await Promise.all(wanted.map((name) => kv.get(name)));
    expect(secrets.map((secret) => secret?.data?.["name"])).toEqual(wanted);
    expect(listener.wasBatched(listener.requests.at(-1))).toBe(true);
  });

  it("batches most of the calls with which it starts", async () => {
    const listener = await listen();
    const clock = { monotonicMs: () => 0, wallMs: () => Date.now() };
    const options = {
      address: listener.address,
      insecure: true,
      discover: false,
      token: node.rootToken,
      deadlineMs: 60_000,
    };
    await using client = await StrongroomClient.connect(options, { environment: {}, clock });
    const kv = client.kv("secret");
    await Promise.all(Array.from({ length: 600 }, () => kv.get("a")));
    expect(listener.requests).toHaveLength(600);
    expect(listener.requests.filter((request) => !listener.wasBatched(request))).toHaveLength(32);
  });

  it("reports the errors of batched calls as those of unary ones, and sends a long request alone", async () => {
    const listener = await listen();
    const { kv, requestId } = await busyClient(listener);
    expect(await kv.get("missing")).toBeUndefined();
    await expect(kv.put("a", {}, { cas: 7, requestId: requestId() })).rejects.toMatchObject({
      name: "CheckAndSetError",
      grpcStatus: status.FAILED_PRECONDITION,
      recordedAs: expect.stringMatching(/^[0-9a-f-]{36}$/),
    });
    expect(listener.wasBatched(listener.requests.at(-1))).toBe(true);
    await kv.put("long", { value: "v".repeat(100_000) }, { requestId: requestId() });
    expect(listener.wasBatched(listener.requests.at(-1))).toBe(false);
  });

  it("cancels a call at its deadline or by its signal, and continues with the others", async () => {
    const listener = await listen();
    const { kv } = await busyClient(listener, { retry: { maxTries: 1 } });
    const abort = new AbortController();
    const aborted = kv.get("slow", { signal: abort.signal });
    await expect.poll(() => listener.held.length).toBe(1);
    abort.abort();
    await expect(aborted).rejects.toMatchObject({ code: "aborted" });
    await expect(kv.get("slow", { deadlineMs: 50 })).rejects.toThrow("did not answer in time");
    await expect.poll(() => listener.held.every(({ signal }) => signal?.aborted)).toBe(true);
    expect((await kv.get("a"))?.data).toEqual({ n: 1 });
  });

  it("replaces an old stream without failing its calls", async () => {
    const listener = await listen();
    const { kv, time } = await busyClient(listener, { retry: { maxTries: 1 } });
    const slow = kv.get("slow");
    await expect.poll(() => listener.held.length).toBe(1);
    time.nowMs += 20_000;
    await kv.get("a");
    expect(listener.requests.at(-1)?.clientCertificates).not.toBe(listener.held[0]?.clientCertificates);
    listener.release();
    expect(await slow).toBeUndefined();
  });

  it("repeats a write whose stream broke on another node, where it takes effect once", async () => {
    const [first, second] = [await listen(), await listen()];
    const sockets: Socket[] = [];
    let dropsResponses = false;
    const proxy = createServer((socket) => {
      const upstream = connect(first.port, "127.0.0.1");
      sockets.push(
        socket.on("error", () => {}),
        upstream.on("error", () => {}),
      );
      socket.pipe(upstream);
      upstream.on("data", (chunk) => dropsResponses || socket.write(chunk));
    });
    await new Promise<void>((resolve) => proxy.listen(0, "127.0.0.1", resolve));
    cleanups.push(() => proxy.close());
    const addresses = [`127.0.0.1:${(proxy.address() as { port: number }).port}`, second.address];
    const { kv, requestId } = await busyClient(first, { addresses });
    dropsResponses = true;
    const written = kv.put("once", {}, { requestId: requestId() });
    await expect.poll(async () => (await node.call("read", "secret/data/once")).kind).toBe("data");
    for (const socket of sockets) socket.destroy();
    expect((await written).number).toBe(1);
    expect(second.requests.map(({ path }) => path)).toEqual(["secret/data/once"]);
  });
});
