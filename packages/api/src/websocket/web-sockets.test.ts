import { on, once } from "node:events";
import type { VirtualTime } from "@strongroom/runtime/testing";
import { kvFactory } from "@strongroom/secrets";
import { authOf, bodyOf } from "@strongroom/system/testing";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { WebSocket } from "ws";
import { startTestServer, type TestServer } from "../http/testing/test-server.ts";

const WATCH = "sys/watch/secret";
const PATIENT = { timeout: 20_000 };

let server: TestServer;
beforeEach(async () => {
  server = await startTestServer(kvFactory);
});
afterEach(() => server.close());

const asRoot = () => ({ "X-Vault-Token": server.node.rootToken });
const write = (path: string, body: object) => server.node.call("update", path, { body });
const time = () => server.node.store.clock as VirtualTime;
const ticketFor = async (path: string) =>
  (bodyOf(await write("sys/websocket-ticket", { path })) as { ticket: string }).ticket;

/** Rejects with the status if the handshake is refused. */
async function connect(target: string, headers: Record<string, string> = {}) {
  const socket = new WebSocket(`ws://127.0.0.1:${server.port}/v1/${target}`, { headers });
  const messages = on(socket, "message");
  const closed = new Promise((resolve) => socket.once("close", (code, reason) => resolve([code, String(reason)])));
  await once(socket, "open");
  return { socket, closed, next: async (): Promise<unknown> => JSON.parse(String((await messages.next()).value?.[0])) };
}

async function openStreams(): Promise<number | undefined> {
  const [metrics] = await server.node.dependencies.allMetrics();
  return metrics?.families.find(({ name }) => name === "strongroom_watch_streams")?.series[0]?.value;
}

describe("a stream over a WebSocket", () => {
  it("sends changes, and the reason for its end", async () => {
    const { next, closed } = await connect(`${WATCH}?values=true`, asRoot());
    expect(await next()).toMatchObject({ type: "bookmark" });
    await write("secret/data/db", { data: { a: 1 } });
    expect(await next()).toMatchObject({ type: "change", mount: "secret/", path: "db", data: { a: 1 } });
    await write("auth/token/revoke-self", {});
    time().advance(1000);
    expect(await next()).toMatchObject({ type: "error", code: "permission_denied", status: 403 });
    expect(await closed).toEqual([1008, "permission_denied"]);
  });

  it("serves the request of Vault's Secrets Operator", async () => {
    const { next, closed } = await connect("sys/events/subscribe/kv%2A?json=true", {
      ...asRoot(),
      "X-Vault-Namespace": "",
    });
    await write("secret/data/db", { data: { a: 1 } });
    expect(await next()).toMatchObject({
      data: { namespace: "", event: { metadata: { path: "secret/data/db", modified: "true" } } },
    });
    server.node.core.endStreams();
    expect(await closed).toEqual([1001, "closing"]);
  });

  it.each(["sys/leases/watch", "sys/approvals/watch"])("serves %s", async (path) => {
    await write("auth/token/roles/people", { allowed_entity_aliases: "ada" });
    const { token } = authOf(await write("auth/token/create/people", { entity_alias: "ada", policies: ["default"] }));
    expect(await (await connect(path, { "X-Vault-Token": token })).next()).toMatchObject({ type: "bookmark" });
  });

  it("is refused without a token, with a wrong one, and with one in the query", async () => {
    await expect(connect(WATCH)).rejects.toThrow("403");
    await expect(connect(WATCH, { "X-Vault-Token": "wrong" })).rejects.toThrow("403");
    await expect(connect(`${WATCH}?token=${server.node.rootToken}`)).rejects.toThrow("403");
    await expect(connect(`${WATCH}?ticket=${server.node.rootToken}`)).rejects.toThrow("403");
  });

  it("is refused for a page of a foreign origin, unless CORS allows that origin", async () => {
    const from = (origin: string) => connect(WATCH, { ...asRoot(), Origin: origin });
    await from(`http://127.0.0.1:${server.port}`);
    for (const origin of ["https://app.example", "http://127.0.0.1:1", "null"])
      await expect(from(origin)).rejects.toThrow("403");
    await write("sys/config/cors", { allowed_origins: ["https://app.example"] });
    await from("https://app.example");
    await expect(from("https://other.example")).rejects.toThrow("403");
  });

  it("accepts a ticket once, for its path, within 30 seconds", async () => {
    const [ticket, late] = [await ticketFor(WATCH), await ticketFor(WATCH)];
    await expect(connect(`sys/monitor?ticket=${ticket}`)).rejects.toThrow("403");
    const racing = await Promise.allSettled([1, 2, 3].map(() => connect(`${WATCH}?ticket=${ticket}`)));
    expect(racing.map(({ status }) => status).sort()).toEqual(["fulfilled", "rejected", "rejected"]);
    time().jumpWall(30_000);
    await expect(connect(`${WATCH}?ticket=${late}`)).rejects.toThrow("403");
    expect(JSON.stringify(server.node.auditRecords())).not.toContain(ticket);
  });

  it("accepts a ticket of a namespace", async () => {
    await write("sys/namespaces/team", {});
    await write("team/sys/mounts/secret", { type: "kv" });
    const { ticket } = bodyOf(await write("team/sys/websocket-ticket", { path: WATCH })) as { ticket: string };
    expect(await (await connect(`team/${WATCH}?ticket=${ticket}`)).next()).toMatchObject({ type: "bookmark" });
  });

  it("closes after an oversized message, and releases the subscription", async () => {
    const { socket, closed, next } = await connect(WATCH, asRoot());
    await next();
    expect(await openStreams()).toBe(1);
    socket.send("x".repeat(2048));
    await closed;
    await expect.poll(openStreams, PATIENT).toBe(0);
  });
});

describe("a stream without an upgrade", () => {
  it("has one message a line, whatever white space a secret has, and its error last", async () => {
    const response = await fetch(`http://127.0.0.1:${server.port}/v1/${WATCH}?values=true`, { headers: asRoot() });
    await server.request("POST", "/v1/secret/data/db", { body: '{"data":{\r\n"a": "x\\ny"\n}}' });
    let text = "";
    for await (const chunk of response.body ?? []) {
      text += Buffer.from(chunk).toString();
      if (text.includes('"data":')) server.node.core.endStreams();
    }
    const messages = text
      .trimEnd()
      .split("\n")
      .map((line): unknown => JSON.parse(line));
    expect(messages).toMatchObject([{ type: "bookmark" }, { data: { a: "x\ny" } }, { type: "error", status: 503 }]);
  });

  it("responds before its first message, and is released when the client leaves", async () => {
    const response = await fetch(`http://127.0.0.1:${server.port}/v1/sys/monitor`, { headers: asRoot() });
    expect(await openStreams()).toBe(1);
    await response.body?.cancel();
    await expect.poll(openStreams, PATIENT).toBe(0);
  });
});
