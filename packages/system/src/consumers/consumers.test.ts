/** Reports and their listing, on one node with virtual time. */
import { approleFactory } from "@strongroom/auth";
import { valueDigest } from "@strongroom/json/digest";
import { VirtualTime } from "@strongroom/runtime/testing";
import { kvFactory } from "@strongroom/secrets";
import { MemoryStore } from "@strongroom/storage/testing";
import { describe, expect, it } from "vitest";
import { authOf, bodyOf, type CallOptions, TestNode } from "../testing/test-node.ts";

interface Listing {
  readonly consumers: Record<"path" | "host" | "identity" | "state" | "version" | "current_version", string>[];
  readonly complete: boolean;
}

const DB = "kv/data/app/db";
const MINUTE_MS = 60_000;
const query = (given: Record<string, string>) => new Map(Object.entries(given).map(([name, text]) => [name, [text]]));

async function world(namespace = "") {
  const time = new VirtualTime();
  const store = new MemoryStore({ clock: time, timers: time });
  const node = new TestNode([kvFactory, approleFactory], { store, background: false });
  await node.initialize();
  if (namespace !== "") await node.call("update", `sys/namespaces/${namespace}`, { body: {} });
  const write = (path: string, body: object) => node.call("update", path, { body, namespace });
  const tokenWith = async (name: string, rules: Record<string, string[]>, more: object = {}) => {
    const policy = Object.entries(rules).map(
      ([path, may]) => `path "${path}" { capabilities = ${JSON.stringify(may)} }`,
    );
    await write(`sys/policies/acl/${name}`, { policy: policy.join("\n") });
    return authOf(await write("auth/token/create", { policies: [name], no_default_policy: true, ...more })).token;
  };
  const send = async (token: string, body: object, options: CallOptions = {}) =>
    bodyOf(
      await node.call("update", "sys/consumer-reports", {
        token,
        namespace,
        body: { instance: "1", ...body },
        ...options,
      }),
    ) as { refresh_seconds: number; refused: { path: string; error: string }[] };
  const report = (token: string, host: string, version: number, path = DB) =>
    send(token, { host, secrets: [{ path, version }] });
  const list = async (path = "kv/app/db", options: CallOptions = {}) =>
    bodyOf(await node.call("read", `sys/consumers/${path}`, { namespace, ...options })) as Listing;
  const states = async (path?: string, options?: CallOptions) =>
    (await list(path, options)).consumers
      .map(({ host, state, version }) => `${host} ${state} ${version}`.trim())
      .sort();
  const readers = async (options: CallOptions = {}) => {
    const body = bodyOf(
      await node.call("read", "sys/unreported-readers", { namespace, query: query({ path: "kv/app" }), ...options }),
    );
    return (body as { readers: { client: string; address: string }[] }).readers;
  };
  await write("sys/mounts/kv", { type: "kv", options: { version: "2" } });
  await write(DB, { data: { password: "one" } });
  const app = await tokenWith("app", { "kv/data/app/*": ["read"], "plain/*": ["read"] });
  return { time, node, write, tokenWith, send, report, list, states, readers, app };
}

describe("sys/consumers", () => {
  it("follows each consumer from outdated to current, silent and stopped", async () => {
    const { time, write, send, report, list, states, app } = await world();
    for (const host of ["a", "b", "c"]) await report(app, host, 1);
    expect(await states()).toEqual(["a current 1", "b current 1", "c current 1"]);
    await write(DB, { data: { password: "two" } });
    await report(app, "a", 2);
    await send(app, { host: "c", released: [DB] });
    expect(await states()).toEqual(["a current 2", "b outdated 1", "c stopped 1"]);
    expect((await list()).consumers[0]).toMatchObject({
      path: "kv/app/db",
      identity: "token(app)",
      current_version: "2",
    });
    time.advance(31 * MINUTE_MS);
    expect(await states()).toEqual(["a current 2", "b silent 1", "c stopped 1"]);
    expect(await states("kv/app/db", { query: query({ limit: "0" }) })).toEqual(["b silent 1"]);
    time.advance(24 * 60 * MINUTE_MS);
    expect(await states()).toEqual(["a current 2", "b silent 1"]);
  });

  it("does not take a version of a deleted secret for that of its successor", async () => {
    const { time, node, write, send, states, app } = await world();
    const read = bodyOf(await node.call("read", DB)) as { metadata: { created_time: string } };
    await send(app, { host: "a", secrets: [{ path: DB, version: 1, time: read.metadata.created_time }] });
    expect(await states()).toEqual(["a current 1"]);
    await node.call("delete", "kv/metadata/app/db");
    expect(await states()).toEqual(["a outdated 1"]);
    time.advance(1000);
    await write(DB, { data: { password: "another" } });
    expect(await states()).toEqual(["a outdated 1"]);
  });

  it("compares a secret without versions by its digest, and never shows that", async () => {
    const { write, send, list, app } = await world();
    await write("sys/mounts/plain", { type: "kv" });
    await write("plain/db", { b: [1, { y: 2, x: "é" }], a: "one" });
    const digest = valueDigest({ a: "one", b: [1, { x: "é", y: 2 }] });
    await send(app, { host: "a", secrets: [{ path: "plain/db", digest }] });
    expect((await list("plain/db")).consumers).toMatchObject([{ state: "current" }]);
    await write("plain/db", { a: "two" });
    expect((await list("plain")).consumers).toMatchObject([{ state: "outdated" }]);
    expect(JSON.stringify(await list("plain"))).not.toContain(digest);
  });

  it("lists a folder without the secrets that the token may not ask about", async () => {
    const { write, tokenWith, report, list, states, app } = await world();
    for (const name of ["app/db/replica", "app/private"]) {
      await write(`kv/data/${name}`, { data: { a: 1 } });
      await report(app, name, 1, `kv/data/${name}`);
    }
    await report(app, "db", 1);
    expect(await states("kv/app/db")).toEqual(["db current 1"]);
    expect(await states("kv/app/db/")).toEqual(["app/db/replica current 1"]);
    expect(await states("kv/ap")).toEqual([]);
    expect(await states("kv")).toHaveLength(3);
    const token = await tokenWith("ops", { "sys/consumers/kv/*": ["read"], "sys/consumers/kv/app/private": ["deny"] });
    expect(await states("kv/app", { token })).toEqual(["app/db/replica current 1", "db current 1"]);
    expect(await list("kv/app", { token, query: query({ accept_readers: "true" }) })).toMatchObject({
      complete: false,
      verdict: { answer: "unknown", reasons: ["the token may not ask about some secrets in the folder"] },
    });
  });

  it("shows a consumer nothing about others, and lets it forget none", async () => {
    const { node, report, list, readers, app } = await world();
    await report(app, "a", 1);
    expect(await report(app, "b", 1)).toEqual({ refresh_seconds: 600, refused: [] });
    await expect(list("kv/app/db", { token: app })).rejects.toThrow("permission denied");
    await expect(readers({ token: app })).rejects.toThrow("permission denied");
    const forget = (token?: string) =>
      node.call("delete", "sys/consumers/kv/app/db", { query: query({ consumer: "a" }), ...(token && { token }) });
    await expect(forget(app)).rejects.toThrow("permission denied");
    expect(bodyOf(await forget())).toEqual({ forgotten: 1, remaining: 0 });
    expect((await list()).consumers.map(({ state }) => state)).toEqual(["current", "stopped"]);
  });

  it("forgets a consumer in a mount with references, also that of a follower", async () => {
    const { node, write, report, states, app } = await world();
    await write("kv/references/app/web", { keys: { password: "kv/app/db#password" } });
    await report(app, "a", 1);
    await report(app, "a", 1, "kv/data/app/web");
    const response = await node.call("delete", "sys/consumers/kv/app/db", { query: query({ consumer: "a" }) });
    expect(bodyOf(response)).toEqual({ forgotten: 2, remaining: 0 });
    expect(await states()).toEqual(["a stopped 1", "a stopped 1"]);
  });
});

describe("sys/consumer-reports", () => {
  it("takes a report only of a secret that the token may read, and says no more about others", async () => {
    const { write, send, states, app } = await world();
    await write("kv/data/other", { data: { a: 1 } });
    const paths = ["kv/data/other", "kv/data/absent", "nowhere/x", "sys/health", "kv/data/app/absent", DB];
    const { refused } = await send(app, { host: "a", secrets: paths.map((path) => ({ path, version: 1 })) });
    expect(refused.map(({ path }) => path)).toEqual(paths.slice(0, 5));
    expect(new Set(refused.slice(0, 4).map(({ error }) => error)).size).toBe(1);
    expect(await states("kv")).toEqual(["a current 1"]);
  });

  it("keeps another identity from replacing or withdrawing a report", async () => {
    const { write, tokenWith, send, report, states, app } = await world();
    await report(app, "a", 1);
    await write(DB, { data: { password: "two" } });
    const other = await tokenWith("other", { [DB]: ["read"] });
    await report(other, "a", 2);
    await send(other, { host: "a", released: [DB] });
    expect(await states()).toEqual(["a outdated 1", "a stopped 2"]);
  });

  it("keeps a tenant within its namespace, however it names the path", async () => {
    const { node, tokenWith, send, list, states } = await world("team");
    await node.call("update", "sys/mounts/kv", { body: { type: "kv", options: { version: "2" } } });
    await node.call("update", DB, { body: { data: { a: 1 } } });
    await node.call("update", "sys/policies/acl/all", { body: { policy: 'path "*" { capabilities = ["read"] }' } });
    const token = await tokenWith("all", { "*": ["read"] });
    const secrets = [DB, `team/${DB}`].map((path) => ({ path, version: 1 }));
    expect((await send(token, { host: "a", secrets }, { namespace: "" })).refused).toMatchObject([{ path: DB }]);
    expect(await states("kv", { namespace: "" })).toEqual([]);
    expect((await list("team/kv", { namespace: "" })).consumers).toMatchObject([{ path: "team/kv/app/db" }]);
    await send(token, { host: "b", secrets: secrets.slice(0, 1) });
    expect(await states()).toEqual(["a current 1", "b current 1"]);
  });

  it("writes nothing for a repetition, and changes no secret", async () => {
    const { time, node, report, app } = await world();
    const applied = () => {
      const snapshot = node.store.localSnapshot();
      snapshot.release();
      return snapshot.appliedIndex;
    };
    await report(app, "a", 1);
    const before = applied();
    await report(app, "a", 1);
    expect(applied()).toBe(before);
    time.advance(10 * MINUTE_MS);
    await report(app, "a", 1);
    expect(applied()).toBeGreaterThan(before);
  });

  it("lets a report expire after half an hour", async () => {
    const { time, report, list, app } = await world();
    await report(app, "a", 1);
    time.advance(29 * MINUTE_MS);
    expect((await list()).consumers).toMatchObject([{ expired: false }]);
    time.advance(2 * MINUTE_MS);
    expect((await list()).consumers).toMatchObject([{ expired: true }]);
  });

  it("takes no report from a token with limited uses, and spends none of them", async () => {
    const { node, tokenWith, report, states } = await world();
    const token = await tokenWith("once", { [DB]: ["read"] }, { num_uses: 1 });
    expect([(await report(token, "a", 1)).refresh_seconds, await states()]).toEqual([0, []]);
    await node.call("read", DB, { token });
    await expect(report(token, "a", 1)).rejects.toThrow("permission denied");
  });

  it.each([
    [{ host: "" }, "host must have"],
    [{ host: "a\u001b[2J" }, "printable"],
    [{ host: "a", secrets: {} }, "list of objects"],
    [{ host: "a", secrets: [{ path: DB }] }, "needs a version"],
    [{ host: "a", secrets: [{ path: DB, digest: "hunter2" }] }, "64 hexadecimal"],
    [{ host: "a", secrets: [{ path: DB, version: 1, time: "soon" }] }, "RFC 3339"],
    [{ host: "a", secrets: [{ path: "kv/data//x", version: 1 }] }, "empty segments"],
    [{ host: "a", released: ["kv/data/".padEnd(4001, "x")] }, "4000 bytes"],
    [{ host: "a", released: Array.from({ length: 257 }, () => DB) }, "at most 256"],
  ])("refuses malformed input (%#)", async (body, message) => {
    const { send, app } = await world();
    await expect(send(app, body)).rejects.toThrow(message);
  });
});

describe("sys/unreported-readers", () => {
  it.each(["", "team"])("names the readers that no report covers, in the namespace %j", async (namespace) => {
    const { time, node, write, tokenWith, report, readers } = await world(namespace);
    await write("sys/auth/approle", { type: "approle" });
    const role = { role_id: "id", bind_secret_id: false, token_bound_cidrs: "0.0.0.0/0", token_policies: "app" };
    await write("auth/approle/role/web", role);
    const read = (token: string, remoteAddress = "127.0.0.1") =>
      node.call("read", DB, { token, namespace, remoteAddress });
    const logIn = async () => authOf(await write("auth/approle/login", { role_id: "id" })).token;
    const batch = await tokenWith("batch", { [DB]: ["read"] }, { type: "batch" });
    for (const token of [await logIn(), await logIn(), batch]) {
      await read(token);
      time.advance(1000);
      await report(token, "agent", 1);
    }
    await read(await tokenWith("refused", { elsewhere: ["read"] })).catch(() => undefined);
    // The report names only the second login.
    expect(await readers()).toMatchObject([{ role: "auth/approle/role/web", tokens: 1 }]);
    time.advance(1000);
    await read(await logIn());
    time.advance(1000);
    await read(batch, "127.0.0.9");
    expect(await readers()).toMatchObject([
      { address: "127.0.0.9" },
      { role: "auth/approle/role/web", version: 1, tokens: 2 },
    ]);
  });

  it("names the readers of a follower too, until they report it", async () => {
    const { time, node, write, tokenWith, report, readers } = await world();
    await write("kv/references/web", { keys: { password: "kv/app/db#password" } });
    const token = await tokenWith("web", { "kv/data/web": ["read"] });
    await node.call("read", "kv/data/web", { token });
    const ofFollower = async () => (await readers()).filter(({ client }) => client !== "root");
    expect(await ofFollower()).toMatchObject([{ path: "kv/web" }]);
    time.advance(1000);
    await report(token, "agent", 1, "kv/data/web");
    expect(await ofFollower()).toEqual([]);
  });
});
