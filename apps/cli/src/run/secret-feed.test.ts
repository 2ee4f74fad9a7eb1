import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startTestServer } from "@strongroom/api/testing";
import { auth, type DeliveryParts, type Rollout } from "@strongroom/delivery";
import { HttpClient, type HttpResponse } from "@strongroom/network/http";
import { fromUtf8, utf8 } from "@strongroom/runtime";
import { nodeClock, nodeEntropy, nodeRandom, nodeTimers } from "@strongroom/runtime/node";
import { kvFactory } from "@strongroom/secrets";
import { MemoryStore } from "@strongroom/storage/testing";
import { authOf } from "@strongroom/system/testing";
import { describe, expect, it, onTestFinished } from "vitest";
import type { Connection } from "../http/connection.ts";
import { startHarness } from "../testing/harness.ts";
import { CacheFile } from "./cache-file.ts";
import { SecretFeed } from "./secret-feed.ts";
import { sourceOf } from "./sources.ts";

async function open() {
  const server = await startTestServer(kvFactory, { store: new MemoryStore({ clock: nodeClock, timers: nodeTimers }) });
  const { node } = server;
  const address = `http://127.0.0.1:${server.port}`;
  // The feed goes on to the addresses of the members.
  const members = node.cluster.summary.members.map((member) => ({ ...member, apiAddress: address }));
  node.cluster.summary = { ...node.cluster.summary, members };
  const folder = mkdtempSync(join(tmpdir(), "strongroom-feed-"));
  onTestFinished(async () => {
    await server.close();
    rmSync(folder, { recursive: true });
  });
  const put = (data: object, name = "app") => node.call("update", `secret/data/${name}`, { body: { data } });
  await put({ password: "first" });
  const { token: rootChild } = authOf(await node.call("update", "auth/token/create", { body: {} }));
  const warnings: string[] = [];
  const feedOf = ({
    at = address,
    path = "secret/app",
    follows = false,
    appliesRemovals = false,
    token = rootChild,
    cache = undefined as CacheFile | undefined,
    rollout = undefined as object | undefined,
    parts = undefined as DeliveryParts | undefined,
  }) => {
    const connection = { address: new URL(at), caCertificates: [], token, timeoutMs: 20_000 } as Partial<Connection>;
    const feed = new SecretFeed({
      connection: connection as Connection,
      login: auth.token(token),
      sources: path.split(" ").map(sourceOf),
      names: {},
      follows,
      appliesRemovals,
      cache,
      sharesToken: false,
      openRollout: rollout && (() => rollout as Rollout),
      ...(parts && { parts }),
      warn: (text) => warnings.push(text),
    });
    onTestFinished(() => feed.close());
    return feed;
  };
  return { node, folder, put, warnings, feedOf };
}

/** The real world, in which `around` decides when a request is sent, and what it returns. */
function partsWith(around: (url: string, send: () => Promise<HttpResponse>) => Promise<HttpResponse>): DeliveryParts {
  const client = new HttpClient();
  const http: DeliveryParts["http"] = () => ({
    send: (request) => around(String(request.url), () => client.send(request)),
    open: (request) => client.open(request),
    close: () => client.close(),
  });
  return { clock: nodeClock, timers: nodeTimers, random: nodeRandom, entropy: nodeEntropy, http };
}

describe("SecretFeed", () => {
  it("passes each new value on, and keeps the last one with a warning when the secret is deleted", async () => {
    const { node, put, warnings, feedOf } = await open();
    const feed = feedOf({ follows: true });
    const passed = new Set<unknown>();
    feed.onChange = async (variables) => void passed.add(variables.get("password"));
    expect(feed.hasDelivered).toBe(false);
    expect(await feed.start()).toEqual(new Map([["password", "first"]]));
    await put({ password: "second" });
    await expect.poll(() => [...passed]).toEqual(["second"]);
    await node.call("delete", "secret/data/app");
    await expect
      .poll(() => warnings)
      .toEqual(["The command keeps its values of secret/app. No data found at secret/app"]);
    expect([[...passed], feed.hasDelivered, feed.validForMs]).toEqual([["second"], true, Number.POSITIVE_INFINITY]);
  });

  it("names the request that fails in the background, in one line", async () => {
    const { node, warnings, feedOf } = await open();
    const allow = (path: string) =>
      node.call("update", "sys/policies/acl/app", { body: { policy: `path "${path}" { capabilities = ["read"] }` } });
    await allow("secret/data/*");
    const { token } = authOf(await node.call("update", "auth/token/create", { body: { policies: ["app"] } }));
    const feed = feedOf({ follows: true, token });
    feed.onChange = async () => {};
    await feed.start();
    await allow("secret/data/other");
    await expect
      .poll(() => warnings)
      .toContain("The command keeps its values of secret/app. read secret/data/app: permission denied");
    expect(warnings.filter((text) => text.includes("\n"))).toEqual([]);
  });

  it("starts from the cache in an outage, and removes the cache once the secret is gone", async () => {
    const { node, folder, warnings, feedOf } = await open();
    const failing = await startHarness();
    onTestFinished(() => failing.close());
    failing.routes = new Proxy({}, { get: () => [500, { errors: ["internal error"] }] });
    const path = join(folder, "cache");
    const options = { path, key: "a key of the cache", scopes: ["one"], maxAgeMs: Number.POSITIVE_INFINITY };
    const cache = new CacheFile(options, { clock: nodeClock, entropy: nodeEntropy });
    const inOutage = () => feedOf({ at: failing.address, cache }).start();
    await expect(inOutage()).rejects.toThrow(/internal error.*\nCannot use the cache .* has not been written yet/s);
    const variables = await feedOf({ cache }).start();
    expect(await inOutage()).toEqual(variables);
    expect(warnings).toEqual([expect.stringMatching(/^The cluster is unavailable. Using the secrets cached at 2/)]);
    await node.call("delete", "secret/data/app");
    await expect(feedOf({ cache }).start()).rejects.toThrow(/^No data found at secret.app$/);
    expect(existsSync(path)).toBe(false);
  });

  it("does not save values whose secret is deleted while the program's health is checked", async () => {
    const { node, folder, warnings, feedOf } = await open();
    const path = join(folder, "cache");
    const options = { path, key: "a key of the cache", scopes: ["one"], maxAgeMs: Number.POSITIVE_INFINITY };
    const cache = new CacheFile(options, { clock: nodeClock, entropy: nodeEntropy });
    const checked = Promise.withResolvers<boolean>();
    const rollout = { start: undefined as object | undefined, isHealthy: () => checked.promise, close() {} };
    const feed = feedOf({ follows: true, cache, rollout });
    await feed.start();
    rollout.start = {};
    const changed = new Promise((resolve) => (feed.onChange = async () => resolve(undefined)));
    await node.call("update", "secret/data/app", { body: { data: { password: "second" } } });
    await changed;
    await node.call("delete", "secret/data/app");
    await expect.poll(() => warnings).toHaveLength(1);
    checked.resolve(true);
    await checked.promise;
    expect(existsSync(path)).toBe(false);
  });
});

it("follows the secrets that are added to a folder", async () => {
  const { feedOf, put } = await open();
  const feed = feedOf({ path: "secret/", follows: true });
  let variables = await feed.start();
  feed.onChange = async (next) => {
    variables = next;
  };
  await put({ value: "k" }, "API_KEY");
  await expect.poll(() => Object.fromEntries(variables)).toEqual({ password: "first", API_KEY: "k" });
});

it("drops an added secret that is deleted after a failed turn, and still keeps what it has kept", async () => {
  const { node, put, warnings, feedOf } = await open();
  const rollout = { hasFailed: false, close() {} };
  await put({ other: "1" }, "other");
  const feed = feedOf({ path: "secret/", follows: true, rollout });
  let variables = await feed.start();
  feed.onChange = async (next) => {
    variables = next;
    rollout.hasFailed = next.has("bad");
  };
  await node.call("delete", "secret/data/app");
  await expect.poll(() => warnings).toHaveLength(1);
  await put({ bad: "1" }, "added");
  await expect.poll(() => rollout.hasFailed).toBe(true);
  await node.call("delete", "secret/data/added");
  await expect.poll(() => Object.fromEntries(variables)).toEqual({ password: "first", other: "1" });
});

it("applies the removal of a named key if it is told to, and caches no state that a start would refuse", async () => {
  const { folder, put, feedOf } = await open();
  const options = { path: join(folder, "cache"), key: "key", scopes: ["one"], maxAgeMs: Number.POSITIVE_INFINITY };
  const cache = new CacheFile(options, { clock: nodeClock, entropy: nodeEntropy });
  await put({ user: "u", pw: "p" }, "db");
  const feed = feedOf({ path: "U=secret/db#user P=secret/db#pw", follows: true, appliesRemovals: true, cache });
  let variables = await feed.start();
  feed.onChange = async (next) => {
    variables = next;
  };
  await put({ pw: "q" }, "db");
  await expect.poll(() => Object.fromEntries(variables)).toEqual({ P: "q" });
  expect(Object.fromEntries(cache.load().variables)).toEqual({ U: "u", P: "p" });
});

it("keeps what a start from the cache has got, and caches no secret that is deleted", async () => {
  const { node, folder, put, feedOf } = await open();
  const options = { path: join(folder, "cache"), key: "key", scopes: ["one"], maxAgeMs: Number.POSITIVE_INFINITY };
  const cache = new CacheFile(options, { clock: nodeClock, entropy: nodeEntropy });
  await put({ other: "1" }, "other");
  await feedOf({ path: "secret/", cache }).start();
  await node.call("delete", "secret/data/app");
  await put({ other: "2" }, "other");
  let isDown = true;
  const parts = partsWith(async (_, send) => (isDown ? { status: 500, headers: {}, body: utf8("{}") } : send()));
  const feed = feedOf({ path: "secret/", cache, follows: true, parts });
  let variables = await feed.start();
  feed.onChange = async (next) => {
    variables = next;
  };
  isDown = false;
  await expect.poll(() => Object.fromEntries(variables)).toEqual({ password: "first", other: "2" });
  expect(Object.fromEntries(cache.load().variables)).toEqual({ other: "2" });
});

describe.each([
  ["a server with lists in a batch", false],
  ["a server without them", true],
])("a change of several secrets between two reads, on %s,", (_, dropsLists) => {
  it.each([
    ["new values", { a: { A: "2" }, b: { B: "2" } }, { A: "2", B: "2" }],
    ["a new secret", { a: { A: "2" }, c: { C: "2" } }, { A: "2", B: "1", C: "2" }],
    ["a key that moves", { a: { D: "2" }, b: { A: "2", B: "2" } }, { A: "2", B: "2", D: "2" }],
  ])("arrives whole with %s", async (_name, change, expected) => {
    const { node, put, feedOf } = await open();
    await put({ A: "1" }, "f/a");
    await put({ B: "1" }, "f/b");
    const writes = Object.fromEntries(
      Object.entries(change).map(([name, data]) => [`secret/data/f/${name}`, { data }]),
    );
    const hasRead = Promise.withResolvers<void>();
    const changed = hasRead.promise.then(() => node.call("update", "sys/batch-write", { body: { writes } }));
    const parts = partsWith(async (url, send) => {
      if (url.endsWith("/data/f/b")) await changed;
      const response = await send();
      if (url.endsWith("/data/f/a")) hasRead.resolve();
      return dropsLists ? { ...response, body: utf8(fromUtf8(response.body).replace('"lists"', '"other"')) } : response;
    });
    expect(Object.fromEntries(await feedOf({ path: "secret/f/", parts }).start())).toEqual(expected);
  });
});

describe("a source that fails", () => {
  async function follow(path: string, secrets: Readonly<Record<string, object>>) {
    const world = await open();
    for (const [name, data] of Object.entries(secrets)) await world.put(data, name);
    const feed = world.feedOf({ path, follows: true });
    let variables = await feed.start();
    feed.onChange = async (next) => {
      variables = next;
    };
    const has = (expected: object) => expect.poll(() => Object.fromEntries(variables)).toEqual(expected);
    return { ...world, has };
  }

  it.each([
    ["has a value that is too long", "db", { user: "v", pw: "x".repeat(200_000) }, "too long"],
    ["gets a copy of a secret", "one/copy", { A: "a" }, "both set A"],
    ["gets a variable of another folder", "one/env", { A: "x", B: "x" }, "both set B"],
    ["gets a variable that loads code", "one/env", { A: "x", LD_PRELOAD: "x" }, "LD_PRELOAD"],
  ])("keeps all its values when it %s, and stops no other", async (_, name, data, reason) => {
    const secrets = { db: { user: "u", pw: "p" }, "one/env": { A: "a" }, "two/env": { B: "b" } };
    const path = "U=secret/db#user P=secret/db#pw secret/one/ secret/two/ secret/app";
    const { put, has, warnings } = await follow(path, secrets);
    await put(data, name);
    await put({ password: "second" });
    await has({ U: "u", P: "p", A: "a", B: "b", password: "second" });
    await put({ B: "c" }, "two/env");
    await has({ U: "u", P: "p", A: "a", B: "c", password: "second" });
    expect(warnings).toEqual([expect.stringContaining(reason)]);
  });

  it("keeps a named key that is removed, and takes the others of its secret", async () => {
    const { put, has, warnings } = await follow("U=secret/db#user P=secret/db#pw", { db: { user: "u", pw: "p" } });
    await put({ user: "v", renamed: "q" }, "db");
    await has({ U: "v", P: "p" });
    expect(warnings).toEqual(["P is gone from secret/db. The command keeps what is gone until run is started again."]);
  });

  it("does not hold up a variable that moves between two other folders", async () => {
    const secrets = { "one/env": { A: "a" }, "two/env": { B: "b", C: "c" } };
    const { node, put, has } = await follow("secret/one/ secret/two/ secret/app", secrets);
    await node.call("delete", "secret/data/app");
    await put({ A: "a", C: "moved" }, "one/env");
    await put({ B: "b" }, "two/env");
    await has({ A: "a", B: "b", C: "moved", password: "first" });
  });
});
