import { kvFactory } from "@strongroom/secrets";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { startTestServer, type TestServer } from "./testing/test-server.ts";

let server: TestServer;

beforeAll(async () => {
  server = await startTestServer(kvFactory, { headersTimeoutMs: 200, requestTimeoutMs: 200, maxRequestBytes: 1024 });
});
afterAll(() => server.close());

const head = (path: string, token: string): string =>
  `POST /v1/${path} HTTP/1.1\r\nHost: localhost\r\nX-Vault-Token: ${token}\r\nContent-Length: 4000\r\nExpect: 100-continue\r\n\r\n`;

describe("the upload of a snapshot", () => {
  it("may be larger and take longer than other requests", async () => {
    let received = 0;
    vi.spyOn(server.node.dependencies.backups, "load").mockImplementationOnce(async (id, file) => {
      for await (const chunk of file) received += chunk.length;
      return { id, nodeId: 1, clusterId: "", index: 1, logTimeMs: 0 };
    });
    const [upload, other] = [await server.open(), await server.open()];
    await upload.send(head("sys/storage/raft/snapshot-load", server.node.rootToken));
    expect((await upload.response())?.status).toBe(100);
    await upload.send(new Uint8Array(2000));
    // A request that began later has timed out, so the upload is past the limit too.
    await other.send("POST /v1/secret/data/a HTTP/1.1\r\nHost: localhost\r\nContent-Length: 2\r\n\r\n{");
    expect((await other.response())?.status).toBe(408);
    await upload.send(new Uint8Array(2000));
    expect([(await upload.response())?.status, received]).toEqual([200, 4000]);
    upload.close();
  });

  it("is not requested from a client without permission", async () => {
    const client = await server.open();
    await client.send(head("sys/storage/raft/snapshot-load", "unknown"));
    expect((await client.response())?.status).toBe(403);
    client.close();
  });
});

describe("RECOVER", () => {
  it("writes nothing without the id of a snapshot", async () => {
    expect((await server.request("RECOVER", "/v1/secret/data/a", { body: '{"data":{"a":"b"}}' })).status).toBe(400);
    expect((await server.request("GET", "/v1/secret/data/a")).status).toBe(404);
  });
});
