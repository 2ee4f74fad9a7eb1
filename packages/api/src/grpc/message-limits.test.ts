import { once } from "node:events";
import { type ClientHttp2Session, type ClientHttp2Stream, connect } from "node:http2";
import { status } from "@grpc/grpc-js";
import { silentLogger, type Timers } from "@strongroom/runtime";
import { nodeTimers } from "@strongroom/runtime/node";
import { kvFactory } from "@strongroom/secrets";
import { TestNode } from "@strongroom/system/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { testBodies } from "../testing/test-bodies.ts";
import { type GrpcServer, startGrpcServer } from "./server.ts";

const MIB = 1024 * 1024;
const node = new TestNode([kvFactory]);
const bodies = testBodies(4 * MIB);
/** Timers for clients that stopped in the middle of a message. */
const stalls = new Set<() => void>();
/** Timers for the longest duration of a call. */
const limits: (() => void)[] = [];
const after: Timers["after"] = (delayMs, callback) => {
  if (delayMs === 90_000) limits.push(callback);
  if (delayMs !== 10_000) return nodeTimers.after(delayMs, callback);
  stalls.add(callback);
  return () => void stalls.delete(callback);
};

let server: GrpcServer;
let session: ClientHttp2Session;

beforeAll(async () => {
  await node.initialize();
  const { clock, entropy } = node.dependencies;
  const forwardedFor = { authorized: ["127.0.0.1"], hopSkips: 0, rejectNotAuthorized: true, rejectNotPresent: false };
  server = await startGrpcServer(
    { host: "127.0.0.1", port: 0, forwardedFor },
    { core: node.core, bodies, clock, timers: { ...nodeTimers, after }, entropy, logger: silentLogger },
  );
  session = connect(`http://127.0.0.1:${server.address.port}`);
});

afterAll(async () => {
  session.destroy();
  await server.close(0);
  await node.core.close();
});

interface Ended {
  readonly grpcStatus: number | undefined;
  readonly code: string | undefined;
  readonly rstCode: number;
}

/** Starts a message of `length` bytes and sends the first `sent` of them. */
function begin(
  token: string,
  length: number,
  sent: number,
  client?: string,
): { stream: ClientHttp2Stream; ended: Promise<Ended> } {
  const stream = session.request({
    ":method": "POST",
    ":path": "/strongroom.v1.KvService/Put",
    "content-type": "application/grpc",
    te: "trailers",
    "x-vault-token": token,
    "x-forwarded-for": client,
  });
  const headers: Record<string, unknown>[] = [];
  stream.on("response", (received) => headers.push(received));
  stream.on("trailers", (received) => headers.push(received));
  stream.on("error", () => {});
  stream.resume();
  const ended = new Promise<Ended>((resolve) =>
    stream.once("close", () => {
      const all: Record<string, unknown> = Object.assign({}, ...headers);
      const grpcStatus = all["grpc-status"] === undefined ? undefined : Number(all["grpc-status"]);
      resolve({ grpcStatus, code: all["strongroom-code"] as string | undefined, rstCode: stream.rstCode });
    }),
  );
  const prefix = Buffer.alloc(5);
  prefix.writeUInt32BE(length, 1);
  stream.write(Buffer.concat([prefix, Buffer.alloc(sent)]));
  return { stream, ended };
}

describe("a long message", () => {
  it("is not read without a valid token", async () => {
    const { ended } = begin("hvs.bad", 3 * MIB, 1000);
    expect(await ended).toMatchObject({ grpcStatus: status.PERMISSION_DENIED, code: "permission_denied" });
    const refused = node.auditRecords().at(-1);
    expect(refused).toMatchObject({ error: "permission denied", request: { path: "strongroom.v1.KvService/Put" } });
  });

  it("has its token checked against the client's address, and not a proxy's", async () => {
    const role = { token_bound_cidrs: "198.51.100.0/24", allowed_policies: "default" };
    await node.call("update", "auth/token/roles/web", { body: role });
    await node.call("update", "auth/token/create/web", { body: { id: "bound", policies: "default" } });

    const inside = begin("bound", 3 * MIB, 2 * MIB, "198.51.100.7");
    await expect.poll(() => bodies.usedBytes).toBeGreaterThan(MIB);
    inside.stream.close();
    await expect.poll(() => bodies.usedBytes).toBe(0);

    const outside = begin("bound", 3 * MIB, 1000, "203.0.113.9");
    expect(await outside.ended).toMatchObject({ code: "permission_denied" });
    expect(node.auditRecords().at(-1)).toMatchObject({ request: { remote_address: "203.0.113.9" } });
  });

  it("is refused while unfinished ones have reached their common limit", async () => {
    const calls = Array.from({ length: 4 }, () => begin(node.rootToken, 2 * MIB, MIB));
    const refused = await Promise.race(calls.map(({ ended }) => ended));
    expect(refused).toMatchObject({ grpcStatus: status.RESOURCE_EXHAUSTED, code: "overloaded" });
    for (const { stream } of calls) stream.close();
    await expect.poll(() => bodies.usedBytes).toBe(0);
  });

  it("is abandoned when its client stops in the middle", async () => {
    stalls.clear();
    const { ended } = begin(node.rootToken, 2 * MIB, 1000);
    await expect.poll(() => stalls.size).toBe(1);
    await expect
      .poll(() => {
        // Each callback may add another.
        const now = [...stalls];
        for (const elapse of now) elapse();
        return Promise.race([ended, Promise.resolve(undefined)]);
      })
      .toBeDefined();
    expect(bodies.usedBytes).toBe(0);
  });
});

describe("a stream of reflection requests, which needs no token,", () => {
  it("is ended after the longest duration of a call", async () => {
    limits.length = 0;
    const stream = session.request({
      ":method": "POST",
      ":path": "/grpc.reflection.v1.ServerReflection/ServerReflectionInfo",
      "content-type": "application/grpc",
      te: "trailers",
    });
    const closed = new Promise((resolve) => stream.on("error", () => {}).once("close", resolve));
    // The message asks for the list of services.
    stream.write(Uint8Array.of(0, 0, 0, 0, 2, 0x3a, 0));
    await once(stream, "data");
    expect(limits).toHaveLength(1);
    limits[0]?.();
    await closed;
  });
});
