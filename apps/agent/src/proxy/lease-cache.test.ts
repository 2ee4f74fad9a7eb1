import { setImmediate as turn } from "node:timers/promises";
import { fromUtf8, utf8 } from "@strongroom/runtime";
import { VirtualTime } from "@strongroom/runtime/testing";
import { describe, expect, it } from "vitest";
import { testParts } from "../testing/test-parts.ts";
import { type ApiCall, keyOf } from "./api-call.ts";
import { LeaseCache } from "./lease-cache.ts";
import type { Forwarded } from "./upstream.ts";

const LEASE = utf8('{"lease_id":"database/creds/app/1","renewable":true,"lease_duration":100}');

function callTo(path: string, token: string): ApiCall {
  return { request: { method: "GET", target: path, headers: {}, body: undefined }, path, token, namespace: "" };
}

/** The cluster never answers, so nothing is renewed. */
function cacheAt(time: VirtualTime, restored?: string): LeaseCache {
  const upstream = { open: () => new Promise<never>(() => {}) };
  return new LeaseCache({ ...testParts(time), upstream, saved: { restored, save: () => {} }, ownToken: () => "own" });
}

describe("LeaseCache", () => {
  const read = callTo("/v1/database/creds/app", "own");
  const login = callTo("/v1/auth/userpass/login/app", "");

  it("never hands out a lease near or after its end", () => {
    const time = new VirtualTime();
    const cache = cacheAt(time);
    cache.observe(read, LEASE, time.wallMs());
    time.advance(89_000);
    expect(String(cache.find(keyOf(read))?.body)).toContain('"lease_duration":11');
    for (const stepMs of [1000, 10_000, 1000]) {
      time.advance(stepMs);
      expect(cache.find(keyOf(read))).toBeUndefined();
    }
  });

  it("gives a lease only to the token that has got it", () => {
    const time = new VirtualTime();
    const cache = cacheAt(time);
    cache.observe(read, LEASE, time.wallMs());
    expect(cache.find(keyOf({ ...read, token: "other" }))).toBeUndefined();
  });

  it("renews the newest tokens of equal logins, and caches their leases", () => {
    const time = new VirtualTime();
    const cache = cacheAt(time);
    for (let number = 1; number <= 40; number++) {
      const auth = {
        client_token: `t${number}`,
        accessor: `a${number}`,
        orphan: true,
        renewable: true,
        lease_duration: 100,
      };
      cache.observe(login, utf8(JSON.stringify({ auth })), time.wallMs());
    }
    expect([cache.size, cache.find(keyOf(login))]).toEqual([32, undefined]);
    const isCached = (token: string): boolean => {
      cache.observe({ ...read, token }, LEASE, time.wallMs());
      return cache.find(keyOf({ ...read, token })) !== undefined;
    };
    expect(["t8", "t9", "t40"].map(isCached)).toEqual([false, true, true]);
  });

  it("does not answer a login from a cache of the first format", () => {
    const time = new VirtualTime();
    const times = { storedMs: time.wallMs(), ttlMs: 1000, endMs: time.wallMs() + 1000, isCapped: false };
    const issued = { owner: "", leaseId: "", token: "t", accessor: "a", body: '{"auth":{}}' };
    const cache = cacheAt(
      time,
      JSON.stringify([{ key: keyOf(login), path: login.path, namespace: "", ...issued, ...times }]),
    );
    expect([cache.size, cache.find(keyOf(login))]).toEqual([1, undefined]);
  });
});

/** The cache has the lease `own` of the agent's token, a token `child` with the lease `below`, and its child `last`. */
function family(grant: (request: Forwarded) => number | string | { seconds: number } = () => ({ seconds: 90 })) {
  const time = new VirtualTime();
  const sent: string[] = [];
  const saved = {
    restored: undefined,
    text: "[]",
    save(text: string) {
      this.text = text;
    },
  };
  const open = async (request: Forwarded) => {
    const { target, headers, body = utf8("") } = request;
    sent.push(`${target} ${Object.values(headers).join(" ")} ${fromUtf8(body)}`.trim());
    const granted = grant(request);
    if (typeof granted === "string") {
      return { address: "", status: 500, headers: { "strongroom-code": granted }, body: utf8("{}") };
    }
    if (typeof granted === "number") return { address: "", status: granted, headers: {}, body: utf8("{}") };
    return {
      address: "",
      status: 200,
      headers: {},
      body: utf8(JSON.stringify({ auth: { lease_duration: granted.seconds } })),
    };
  };
  const cache = new LeaseCache({ ...testParts(time), upstream: { open }, saved, ownToken: () => "own" });
  const observe = (path: string, token: string, response: object, fields?: object, namespace = "") => {
    const call = callTo(`/v1/${path}`, token);
    const request = { ...call.request, body: fields && utf8(JSON.stringify(fields)) };
    cache.observe({ ...call, request, namespace }, utf8(JSON.stringify(response)), time.wallMs());
  };
  const lifetime = { renewable: true, lease_duration: 90 };
  const tokenOf = (name: string) => ({ auth: { client_token: name, accessor: `${name}-accessor`, ...lifetime } });
  observe("team/db/own", "own", { lease_id: "db/own/1", ...lifetime }, undefined, "outer");
  observe("auth/token/create", "own", tokenOf("child"));
  observe("db/below", "child", { lease_id: "db/below/1", ...lifetime });
  observe("auth/token/create", "child", tokenOf("last"));
  const pass = async (seconds: number) => {
    for (let passed = 0; passed < seconds; passed++) {
      time.advance(1000);
      await turn();
    }
  };
  /** Closes the cache, and returns the names that it has saved. */
  const left = () => {
    cache.close();
    const entries = JSON.parse(saved.text) as { token: string; leaseId: string }[];
    return entries.map(({ token, leaseId }) => token || leaseId.split("/")[1]).join(" ");
  };
  return { cache, sent, observe, pass, left };
}

describe("a cached credential", () => {
  it.each([
    ["sys/leases/revoke", { lease_id: "db/own/1" }, "child below last"],
    ["team/sys/revoke/db/below/1", {}, "own child last"],
    ["sys/leases/revoke", {}, "own child below last"],
    ["sys/leases/revoke-prefix/db", {}, "child last"],
    ["sys/leases/revoke-force/auth/token/create", {}, "own"],
    ["auth/token/revoke", { token: "child" }, "own"],
    ["auth/token/revoke-self", {}, "own child below"],
    ["auth/token/revoke-accessor", { accessor: "child-accessor" }, "own"],
    ["auth/token/revoke-accessor", {}, "own child below last"],
    ["auth/token/revoke-orphan", { token: "child" }, "own last"],
  ])("after a client's %s with %j is one of: %s", (path, fields, names) => {
    const { observe, left } = family();
    observe(path, "last", {}, fields);
    expect(left()).toBe(names);
  });

  it.each([
    ["lease", "db/o", "", "child below last"],
    ["request_path", "/v1/team/", "/outer/", "child below last"],
    ["request_path", "/v1/db", "", "own child last"],
    ["token", "own", "", ""],
  ] as const)("after a clearing by %s %s in the namespace %j is one of: %s", (criterion, value, namespace, names) => {
    const { cache, left } = family();
    cache.clear(criterion, value, namespace);
    expect(left()).toBe(names);
  });

  it("is renewed after two thirds of its lifetime, with its own token and in its namespace", async () => {
    const { sent, observe, pass, left } = family();
    observe("auth/token/renew-self", "last", { auth: { accessor: "last-accessor", lease_duration: 300 } });
    await pass(59);
    expect(sent).toEqual([]);
    await pass(1);
    expect(sent).toEqual([
      '/v1/team/sys/leases/renew own outer {"lease_id":"db/own/1","increment":90}',
      '/v1/auth/token/renew-self child {"increment":90}',
      '/v1/sys/leases/renew child {"lease_id":"db/below/1","increment":90}',
    ]);
    await pass(60);
    expect([sent.length, left()]).toEqual([6, "own child below last"]);
  });

  it.each([
    ["at a refusal", 400, 60, 1],
    ["at its end if the cluster fails", 500, 90, 16],
    ["at its end if the cluster throttles", 429, 90, 16],
    ["when no time is granted", { seconds: 0 }, 61, 1],
  ])("is dropped %s", async (_, answer, seconds, attempts) => {
    const { cache, sent, pass } = family(({ headers }) =>
      headers["x-vault-token"] === "own" ? answer : { seconds: 90 },
    );
    await pass(seconds - 1);
    expect(cache.size).toBe(4);
    await pass(1);
    expect([cache.size, sent.filter((line) => line.includes("db/own")).length]).toEqual([3, attempts]);
  });

  it.each([
    ["after its TTL was lowered", { seconds: 20 }],
    ["while its database is away", "external_error"],
  ])("is still renewed %s", async (_, answer) => {
    const { cache, sent, pass } = family(({ headers }) =>
      headers["x-vault-token"] === "own" ? answer : { seconds: 90 },
    );
    await pass(200);
    expect(cache.size).toBe(4);
    expect(sent.filter((line) => line.includes("db/own")).length).toBeGreaterThan(9);
  });

  it.each([
    ["child", 403, 403, 2, "own"],
    ["own", 403, 403, 3, ""],
    ["child", 403, { seconds: 90 }, 2, "own child below last"],
    ["child", 200, 403, 1, "own child below last"],
    ["stranger", 403, 403, 0, "own child below last"],
  ])(
    "is checked once for %s, whose look-up gets %i and renewal %j",
    async (token, lookup, renewal, requests, names) => {
      const { cache, sent, left } = family(({ method }) => (method === "GET" ? lookup : renewal));
      await Promise.all([cache.check(token), cache.check(token)]);
      expect([sent.length, left()]).toEqual([requests, names]);
    },
  );
});
