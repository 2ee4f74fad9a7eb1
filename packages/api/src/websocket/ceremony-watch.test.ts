import { once } from "node:events";
import { kvFactory } from "@strongroom/secrets";
import { bodyOf } from "@strongroom/system/testing";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { WebSocket } from "ws";
import { startTestServer, type TestServer } from "../http/testing/test-server.ts";

type Body = Record<string, unknown>;

let server: TestServer;
beforeEach(async () => {
  server = await startTestServer(kvFactory);
});
afterEach(() => server.close());

const call = async (operation: "read" | "update" | "delete", path: string, body?: object): Promise<Body> =>
  bodyOf(await server.node.call(operation, path, body === undefined ? {} : { body })) as Body;

/** Resolves with each message in turn. */
function watch(id: string): { readonly socket: WebSocket; readonly next: () => Promise<Body> } {
  const socket = new WebSocket(`ws://127.0.0.1:${server.port}/v1/sys/ceremony/${id}/watch`);
  const received: Body[] = [];
  const waiting: ((body: Body) => void)[] = [];
  socket.on("message", (data: Buffer) => {
    const body = JSON.parse(data.toString()) as Body;
    const resolve = waiting.shift();
    if (resolve === undefined) received.push(body);
    else resolve(body);
  });
  const next = (): Promise<Body> => {
    const body = received.shift();
    return body === undefined ? new Promise((resolve) => waiting.push(resolve)) : Promise.resolve(body);
  };
  return { socket, next };
}

const start = () => call("update", "sys/generate-root/attempt", { otp: "k".repeat(28) });

describe("a ceremony's WebSocket", () => {
  it("shows who gave a share, a wrong share, and the end, and then closes", async () => {
    await call("update", "sys/custodians", { custodians: ["Ana", "Bo", "Chen"] });
    const { nonce, ceremony_id: id } = await start();
    const { socket, next } = watch(String(id));
    expect(await next()).toMatchObject({ kind: "generate-root", state: "collecting", nonce, required: 2, progress: 0 });
    const give = (key: string | undefined) => call("update", "sys/generate-root/update", { key, nonce });
    await give(server.node.unsealKeys[1]);
    const given = await next();
    expect(given["custodians"]).toEqual([
      { share: 1, label: "Ana", given_at: "" },
      { share: 2, label: "Bo", given_at: expect.stringMatching(/^20/) },
      { share: 3, label: "Chen", given_at: "" },
    ]);
    await expect(give("11".repeat(33))).rejects.toThrow();
    expect(await next()).toMatchObject({ progress: 1, wrong_shares: 1 });
    const closed = once(socket, "close");
    await give(server.node.unsealKeys[0]);
    let last = await next();
    while (last["state"] === "collecting") last = await next();
    expect(last).toMatchObject({ state: "complete", progress: 2, result: { encoded_token: expect.any(String) } });
    expect((await closed)[0]).toBe(1000);
  });

  it("works while the cluster is sealed, for those who gave a share", async () => {
    await call("update", "sys/seal");
    const { ceremony_id: id } = await call("update", "sys/unseal", { key: server.node.unsealKeys[0] });
    const { next } = watch(String(id));
    expect(await next()).toMatchObject({ kind: "unseal", progress: 1 });
    await call("update", "sys/unseal", { key: server.node.unsealKeys[1] });
    let last = await next();
    while (last["state"] === "collecting") last = await next();
    expect(last).toMatchObject({ state: "complete" });
  });

  it("is refused for an unknown id, with a broken handshake, and to clients that do not wait for it", async () => {
    const { socket } = watch("00000000-0000-4000-8000-000000000000");
    const [error] = (await once(socket, "error")) as [Error];
    expect(error.message).toContain("404");
    const { ceremony_id: id } = await start();
    const head = `GET /v1/sys/ceremony/${String(id)}/watch HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n`;
    const client = await server.open();
    await client.send(`${head}\r\n`);
    expect((await client.response())?.status).toBe(400);
    const hasty = await server.open();
    await hasty.send(`${head}Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n\x81\x00`);
    expect(await hasty.response()).toBeUndefined();
  });

  it("is closed when the listener closes", async () => {
    const { ceremony_id: id } = await start();
    const { socket, next } = watch(String(id));
    await next();
    const closed = once(socket, "close");
    await server.server.close(1_000);
    expect((await closed)[0]).toBe(1001);
  });

  it("is no other request's business: one to upgrade to HTTP/2 is served as usual", async () => {
    const headers = ["Connection: Upgrade, HTTP2-Settings", "Upgrade: h2c", "HTTP2-Settings: AAMAAABkAAQAoAAAAAIAAAAA"];
    expect((await server.request("GET", "/v1/sys/seal-status", { headers })).status).toBe(200);
  });
});
