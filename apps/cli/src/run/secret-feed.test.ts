import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startTestServer } from "@strongroom/api/testing";
import { auth, type Rollout } from "@strongroom/delivery";
import { nodeClock, nodeEntropy, nodeTimers } from "@strongroom/runtime/node";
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
    token = rootChild,
    cache = undefined as CacheFile | undefined,
    rollout = undefined as object | undefined,
  }) => {
    const connection = { address: new URL(at), caCertificates: [], token, timeoutMs: 20_000 } as Partial<Connection>;
    const feed = new SecretFeed({
      connection: connection as Connection,
      login: auth.token(token),
      sources: path.split(" ").map(sourceOf),
      names: {},
      follows,
      cache,
      sharesToken: false,
      openRollout: rollout && (() => rollout as Rollout),
      warn: (text) => warnings.push(text),
    });
    onTestFinished(() => feed.close());
    return feed;
  };
  return { node, folder, put, warnings, feedOf };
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
    ["loses a key", "db", { user: "v", renamed: "q" }, 'has no key "pw"'],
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

  it("does not hold up a variable that moves between two other folders", async () => {
    const secrets = { "one/env": { A: "a" }, "two/env": { B: "b", C: "c" } };
    const { node, put, has } = await follow("secret/one/ secret/two/ secret/app", secrets);
    await node.call("delete", "secret/data/app");
    await put({ A: "a", C: "moved" }, "one/env");
    await put({ B: "b" }, "two/env");
    await has({ A: "a", B: "b", C: "moved", password: "first" });
  });
});
