/** The services as an independent client sees them: grpcurl knows the schema only through reflection. */
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { resolve } from "node:path";
import { promisify } from "node:util";
import { silentLogger } from "@strongroom/runtime";
import { nodeClock, nodeEntropy, nodeTimers } from "@strongroom/runtime/node";
import { kvFactory, transitFactory } from "@strongroom/secrets";
import { TestNode } from "@strongroom/system/testing";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { testBodies } from "../testing/test-bodies.ts";
import { type GrpcServer, startGrpcServer } from "./server.ts";

const run = promisify(execFile);
const node = new TestNode([kvFactory, transitFactory]);
let server: GrpcServer;
let program = "";

const world = { clock: nodeClock, timers: nodeTimers, entropy: nodeEntropy, logger: silentLogger };
const listen = () =>
  startGrpcServer({ host: "127.0.0.1", port: 0 }, { ...world, core: node.core, bodies: testBodies() });

beforeAll(async () => {
  program = (await run(resolve(import.meta.dirname, "../../../../test/programs/grpcurl.sh"))).stdout.trim();
  await node.initialize();
  await node.call("update", "sys/mounts/secret", { body: { type: "kv", options: { version: "2" } } });
  await node.call("update", "sys/mounts/plain", { body: { type: "kv" } });
  await node.call("update", "sys/mounts/transit", { body: { type: "transit" } });
  server = await listen();
}, 900_000);

afterAll(async () => {
  await server.close(0);
  await node.core.close();
});

async function grpcurl(options: readonly string[], ...args: string[]): Promise<string> {
  return (await run(program, ["-plaintext", ...options, `127.0.0.1:${server.address.port}`, ...args])).stdout;
}
const flags = (request: object, token = node.rootToken) => [
  "-H",
  `x-vault-token: ${token}`,
  "-d",
  JSON.stringify(request),
];
const call = async (method: string, request: object, token?: string) =>
  JSON.parse(await grpcurl(flags(request, token), `strongroom.v1.${method}`));
const json = (value: object) => btoa(JSON.stringify(value));

async function execute(operation: string, path: string, more: object = {}, token?: string) {
  const response = await call("LogicalService/Execute", { operation: `OPERATION_${operation}`, path, ...more }, token);
  return { status: response.status, ...JSON.parse(atob(response.body ?? json({}))) };
}

describe("reflection", () => {
  it("describes the public services, and not those between nodes", async () => {
    expect(await grpcurl([], "list")).toContain("strongroom.v1.DatabaseService\n");
    const described = await grpcurl([], "describe");
    expect(described).toContain("rpc GenerateCredentials");
    expect(described).not.toContain("cluster");
    expect(await grpcurl([], "describe", "strongroom.v1.KvService.Get")).toContain("is a method");
    await expect(grpcurl([], "describe", "strongroom.cluster.v1.ControlService")).rejects.toThrow("not found");
  });

  it("ends a stream that sends more than a client without a token may", async () => {
    const requests = JSON.stringify({ fileByFilename: "x".repeat(1000) }).repeat(100);
    const method = "grpc.reflection.v1.ServerReflection/ServerReflectionInfo";
    await expect(grpcurl(["-d", requests], method)).rejects.toThrow("RST_STREAM");
  });
});

describe("LogicalService", () => {
  it("writes, patches, reads, lists and deletes", async () => {
    await execute("WRITE", "secret/data/a b?", { body: json({ data: { a: 1 } }) });
    await execute("PATCH", "secret/data/a b?", { body: json({ data: { b: 2 } }) });
    expect((await execute("READ", "secret/data/a b?")).data.data).toEqual({ a: 1, b: 2 });
    expect((await execute("READ", "secret/data/a b?", { query: "version=1" })).data.data).toEqual({ a: 1 });
    expect((await execute("LIST", "secret/metadata")).data.keys).toEqual(["a b?"]);
    expect(await execute("DELETE", "secret/data/a b?")).toEqual({ status: 204 });
    expect(await execute("READ", "secret/data/a b?")).toMatchObject({ status: 404, data: { data: null } });
    await expect(execute("READ", "secret/data/none")).rejects.toThrow("NotFound");
  });

  it("needs a token exactly where HTTP does", async () => {
    expect(await execute("READ", "sys/health", {}, "")).toMatchObject({ status: 200, sealed: false });
    await expect(execute("READ", "sys/mounts", {}, "")).rejects.toThrow("PermissionDenied");
  });

  it("wraps a response", async () => {
    const { data, wrap_info } = await execute("READ", "sys/mounts", { wrapTtlSeconds: 60 });
    expect(data).toBeNull();
    expect((await execute("WRITE", "sys/wrapping/unwrap", {}, wrap_info.token)).data).toHaveProperty("secret/");
  });

  it.each([
    ["UNSPECIFIED", "sys/mounts", {}],
    ["READ", "", {}],
    ["READ", "secret/../sys/mounts", {}],
    ["READ", "sys/mounts", { query: "a=%" }],
    ["DELETE", "plain/a", { body: json({}) }],
    ["WRITE", "plain/a", { body: btoa("{") }],
    ["READ", "sys/storage/raft/snapshot", {}],
  ])("refuses %s of %j with %j", async (operation, path, more) => {
    await expect(execute(operation, path, more)).rejects.toThrow("InvalidArgument");
  });

  it("downloads a stream", async () => {
    const output = await grpcurl(flags({ path: "sys/storage/raft/snapshot" }), "strongroom.v1.LogicalService/Download");
    expect([...output.matchAll(/"chunk": "(.*)"/g)].map(([, chunk = ""]) => atob(chunk)).join("")).toBe("snapshot");
  });
});

describe("typed services", () => {
  it("return the id under which the audit has the call", async () => {
    const output = await grpcurl(["-v", ...flags({})], "strongroom.v1.TokenService/LookupSelf");
    const request = { id: /strongroom-request-id: (.*)/.exec(output)?.[1], path: "auth/token/lookup-self" };
    expect(node.auditRecords().at(-1)).toMatchObject({ request });
  });

  it("send only the fields that are set, so that policies on parameters apply", async () => {
    const policy =
      'path "transit/encrypt/a" { capabilities = ["create", "update"], allowed_parameters = { plaintext = [] } }';
    await node.call("update", "sys/policies/acl/narrow", { body: { policy } });
    const { token } = await call("TokenService/CreateToken", { policies: ["narrow"] });
    const request = { mount: "transit", key: "a" };
    expect(await call("TransitService/Encrypt", request, token)).toMatchObject({ keyVersion: 1 });
    await expect(call("TransitService/Encrypt", { ...request, keyVersion: 1 }, token)).rejects.toThrow(
      "PermissionDenied",
    );
  });

  it("do not store a plaintext in another kind of engine", async () => {
    const request = { mount: "plain", key: "a", plaintext: btoa("card") };
    await expect(call("TransitService/Encrypt", request)).rejects.toThrow("there is no transit engine at plain/");
    expect(await node.call("read", "plain/encrypt/a")).toEqual({ kind: "not-found" });
  });
});

describe("Health", () => {
  const check = async (service: string) =>
    JSON.parse(await grpcurl(flags({ service }, ""), "grpc.health.v1.Health/Check")).status;

  it("refuses an unknown service", async () => {
    await expect(check("other")).rejects.toThrow("NotFound");
  });

  it("follows the seal, and ends its streams with the listener", async () => {
    const second = await listen();
    const watch = spawn(program, ["-plaintext", `127.0.0.1:${second.address.port}`, "grpc.health.v1.Health/Watch"]);
    const closed = once(watch, "close");
    let output = "";
    for (const stream of [watch.stdout, watch.stderr])
      stream.on("data", (chunk: Buffer) => (output += chunk.toString()));
    try {
      await expect.poll(() => output, { timeout: 30_000 }).toContain('"SERVING"');
      await node.call("update", "sys/seal");
      expect([await check(""), await check("strongroom.v1.SysService")]).toEqual(["NOT_SERVING", "SERVING"]);
      await expect.poll(() => output, { timeout: 30_000 }).toContain('"NOT_SERVING"');
    } finally {
      await second.close(30_000);
    }
    await closed;
    expect(output).toContain("this listener is closing");
  });
});
