import { existsSync, linkSync, renameSync, statSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { credentials, Metadata, status } from "@grpc/grpc-js";
import { temporaryDirectory } from "@strongroom/network/testing";
import { GrpcClient } from "@strongroom/proto";
import { KeyManagementService } from "@strongroom/proto/kubernetes";
import { fromUtf8, utf8 } from "@strongroom/runtime";
import { until } from "@strongroom/runtime/testing";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { MemoryNode } from "../testing/memory-node.ts";
import { startInProcess } from "../testing/running-program.ts";
import { type KmsOptions, runKms } from "./kms.ts";

const { method } = KeyManagementService;
let node: MemoryNode;

beforeAll(async () => {
  node = await MemoryNode.start();
  await node.ask("POST", "sys/mounts/transit", { type: "transit" });
});
afterAll(() => node.close());

async function start(more: Partial<KmsOptions> = {}) {
  const folder = temporaryDirectory();
  const [path, tokenFile] = [join(folder, "run", "kms.sock"), join(folder, "token")];
  writeFileSync(tokenFile, node.token);
  const upstream = { server: { addresses: [node.address] }, login: { method: "token", tokenFile } };
  const options = { ...upstream, endpoint: `unix://${path}`, key: "transit/none", parts: node.parts, ...more };
  const program = await startInProcess((own) => runKms({ ...own, ...options }));
  const client = new GrpcClient(`unix://${path}`, credentials.createInsecure(), {});
  onTestFinished(() => client.close());
  const rest = [new Metadata(), {}] as const;
  return {
    program,
    path,
    check: () => client.unary(method.status, {}, ...rest),
    encrypt: (text: string) => client.unary(method.encrypt, { plaintext: utf8(text) }, ...rest),
    decrypt: async (ciphertext: Uint8Array) =>
      fromUtf8((await client.unary(method.decrypt, { ciphertext }, ...rest)).plaintext),
  };
}

describe("the KMS plugin", () => {
  it("encrypts under the newest version, which its key id names, and decrypts all versions", async () => {
    await node.ask("POST", "transit/keys/a", { auto_rotate_period: "1h" });
    const createdSeconds = Math.floor(node.time.wallMs() / 1000);
    const { program, path, check, encrypt, decrypt } = await start({ key: "transit/keys/a" });
    const keyId = `transit/a:v1:${createdSeconds}`;
    expect(await check()).toMatchObject({ version: "v2", healthz: "ok", keyId });
    const first = await encrypt("seed");
    expect([first.keyId, await program.health("/readyz"), statSync(path).mode & 0o777]).toEqual([
      keyId,
      "200 ok\n",
      0o600,
    ]);

    node.time.skip(3_601_000);
    const second = await encrypt("next");
    expect(second.keyId).toBe(`transit/a:v2:${createdSeconds + 3601}`);
    expect([await decrypt(first.ciphertext), await decrypt(second.ciphertext)]).toEqual(["seed", "next"]);
    await expect(decrypt(utf8("vault:v1:AAAA"))).rejects.toMatchObject({
      details: expect.stringContaining("transit/decrypt/a"),
    });
    const metrics = await program.health("/metrics");
    expect(metrics).toMatch(/method="decrypt",result="ok"\} 2\n/);
    expect(metrics).toMatch(/method="decrypt",result="error"\} 1\n/);
    expect(program.log.filter((line) => line.startsWith("warn"))).toEqual([expect.stringContaining("a call failed")]);
    await program.stop();
    expect([existsSync(path), existsSync(`${path}.h2`)]).toEqual([false, false]);
  });

  it("is ready only while it can also decrypt, creates no key, and recovers without a call", async () => {
    const { program, check, encrypt } = await start({ key: "transit/b" });
    await expect(encrypt("seed")).rejects.toThrow("transit/keys/b");
    expect([await node.ask("GET", "transit/keys/b"), await program.health("/readyz")]).toEqual([
      undefined,
      "503 not ready\n",
    ]);
    await node.ask("POST", "transit/keys/b", {});
    await until(async () => {
      await node.pass(2);
      return (await program.health("/readyz")) === "200 ok\n";
    });
    await node.allow({ "transit/decrypt/b": ["deny"] });
    const logged = program.log.length;
    for (const _ of [1, 2]) await expect(check()).rejects.toMatchObject({ code: status.PERMISSION_DENIED });
    expect(await program.health("/readyz")).toBe("503 not ready\n");
    expect(program.log.slice(logged)).toEqual([
      expect.stringMatching(/^warn the key cannot be used: transit\/decrypt\/b/),
    ]);
  });

  it("replaces the socket of a killed process, but neither a live one nor a file", async () => {
    const endpoint = join(temporaryDirectory(), "sock");
    const old = createServer().listen(endpoint);
    await expect(start({ endpoint })).rejects.toThrow("another process serves it");
    linkSync(endpoint, `${endpoint}.kept`);
    old.close();
    writeFileSync(endpoint, "");
    await expect(start({ endpoint })).rejects.toThrow("is not a socket");
    renameSync(`${endpoint}.kept`, endpoint);
    expect((await start({ endpoint })).program.log).toContain("info listening");
  });

  it.each([
    [{ endpoint: "kms.sock" }, "an absolute path"],
    [{ endpoint: `/${"a".repeat(104)}` }, "at most 104 bytes"],
    [{ endpoint: "unix:///@kms" }, "an abstract socket"],
    [{ key: "kubernetes" }, "is not a transit key"],
    [{ key: "transit/../a" }, "is not a transit key"],
    [{ login: { method: "kubernetes" } }, "cannot depend on Kubernetes"],
    [{ login: { method: "cert" } }, "needs -client-cert"],
    [{ login: { method: "token" } }, "needs -token-file"],
    [{ login: { method: "approle" } }, "needs -role-id-file"],
    [{ server: { addresses: [] } }, "-address must name a node"],
    [{ healthAddress: "8080" }, "is not HOST:PORT"],
  ])("does not start with %j", async (options, message) => {
    const listeners = process.listenerCount("SIGTERM");
    await expect(start(options)).rejects.toThrow(message);
    expect(process.listenerCount("SIGTERM")).toBe(listeners);
  });
});
