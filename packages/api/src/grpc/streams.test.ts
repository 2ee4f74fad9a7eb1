import { type ClientReadableStream, credentials, Metadata, type ServiceError, status } from "@grpc/grpc-js";
import {
  ChangeKind,
  create,
  type DescMessage,
  type DescMethod,
  GrpcClient,
  type MessageInitShape,
  type MessageShape,
  methodDefinition,
  SysService,
  type WatchCeremonyResponse,
  WatchService,
} from "@strongroom/proto";
import { fromUtf8, silentLogger, utf8 } from "@strongroom/runtime";
import { nodeTimers } from "@strongroom/runtime/node";
import { kvFactory } from "@strongroom/secrets";
import { bodyOf, TestNode } from "@strongroom/system/testing";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { testBodies } from "../testing/test-bodies.ts";
import { type GrpcServer, startGrpcServer } from "./server.ts";

let node: TestNode;
let server: GrpcServer;
let client: GrpcClient;

beforeEach(async () => {
  node = new TestNode([kvFactory]);
  await node.initialize();
  const { clock, entropy } = node.dependencies;
  server = await startGrpcServer(
    { host: "127.0.0.1", port: 0 },
    { core: node.core, clock, timers: nodeTimers, entropy, logger: silentLogger, bodies: testBodies() },
  );
  client = new GrpcClient(`localhost:${server.address.port}`, credentials.createInsecure(), {
    "grpc.enable_http_proxy": 0,
  });
});
afterEach(async () => {
  client.close();
  await server.close(0);
});

function open<I extends DescMessage, O extends DescMessage>(
  method: DescMethod & { readonly input: I; readonly output: O },
  request: MessageInitShape<I>,
  token?: string,
): ClientReadableStream<MessageShape<O>> {
  const { path, requestSerialize, responseDeserialize } = methodDefinition(method);
  const metadata = new Metadata();
  if (token !== undefined) metadata.set("x-vault-token", token);
  return client.raw.makeServerStreamRequest(
    path,
    requestSerialize,
    responseDeserialize,
    create(method.input, request),
    metadata,
  );
}

const watch = (id: string): AsyncIterable<WatchCeremonyResponse> => open(SysService.method.watchCeremony, { id });

const call = async (path: string, body: object) =>
  bodyOf(await node.call("update", path, { body })) as Record<string, string>;

describe("SysService.WatchCeremony", () => {
  it("streams who gave a share, and ends with the ceremony", async () => {
    await call("sys/custodians", { custodians: ["Ana", "Bo", "Chen"] });
    const { ceremony_id: id = "", nonce } = await call("sys/generate-root/attempt", { otp: "k".repeat(28) });
    const seen: string[] = [];
    for await (const { ceremony } of watch(id)) {
      const given = ceremony?.custodians.filter(({ givenAt }) => givenAt !== undefined).map(({ label }) => label);
      seen.push(`${ceremony?.state} ${given?.join(" ")}`);
      const key = node.unsealKeys[ceremony?.progress ?? 0];
      if (ceremony?.state === "collecting" && (ceremony.progress ?? 0) < 2) {
        await call("sys/generate-root/update", { key, nonce });
      }
      if (ceremony?.state === "complete") expect(ceremony.encodedToken).not.toBe("");
    }
    expect(seen.slice(0, 2)).toEqual(["collecting ", "collecting Ana"]);
    expect(seen.at(-1)).toBe("complete Ana Bo");
  });

  it("refuses an id that no ceremony has", async () => {
    const messages = watch("00000000-0000-4000-8000-000000000000")[Symbol.asyncIterator]();
    const error = (await messages.next().catch((thrown: unknown) => thrown)) as ServiceError;
    expect([error.code, error.metadata.get("strongroom-code")]).toEqual([status.NOT_FOUND, ["not_found"]]);
  });
});

describe("WatchService", () => {
  const { method } = WatchService;

  it("streams changes after a revision, and ends with the reason", async () => {
    await call("sys/mounts/secret", { type: "kv-v2" });
    const from = (after: string) =>
      open(method.watch, { mount: "secret", after, values: true }, node.rootToken).iterator();
    const first = from(`${"0".repeat(20)}-00000000`);
    const { revision, event } = (await first.next()).value;
    expect(event.case).toBe("resync");
    await call("secret/data/db", { data: { a: 1 } });
    const change = await first.next();
    expect(change.value.event.value).toMatchObject({
      path: "db",
      kind: ChangeKind.PUT,
      version: 1n,
      data: new Uint8Array(utf8('{"a":1}')),
    });
    const second = from(revision);
    expect((await second.next()).value).toMatchObject({ revision, event: { case: "bookmark" } });
    expect(await second.next()).toEqual(change);
    node.core.endStreams();
    for (const stream of [first, second])
      await expect(stream.next()).rejects.toMatchObject({ code: status.UNAVAILABLE });
  });

  it("sends the last audit records, and a cursor", async () => {
    const [record, bookmark] = await open(method.tailAudit, { last: 1, types: ["request"] }, node.rootToken).toArray();
    expect(JSON.parse(fromUtf8(record.event.value))).toMatchObject({
      type: "request",
      request: { path: "sys/audit-tail" },
    });
    expect(bookmark.cursor).toMatch(/^\d+-\w+:\d+$/);
  });

  it("streams the log until the client cancels", async () => {
    const stream = open(method.monitor, {}, node.rootToken);
    const monitors = () => expect.poll(() => node.logs.listeners.size, { timeout: 20_000 });
    await monitors().toBe(1);
    node.logs.write("a line");
    expect((await stream.iterator().next()).value).toMatchObject({ line: "a line" });
    stream.cancel();
    await monitors().toBe(0);
  });
});
