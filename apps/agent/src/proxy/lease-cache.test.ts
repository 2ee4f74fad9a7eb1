import { utf8 } from "@strongroom/runtime";
import { VirtualTime } from "@strongroom/runtime/testing";
import { describe, expect, it } from "vitest";
import { testParts } from "../testing/test-parts.ts";
import { type ApiCall, keyOf } from "./api-call.ts";
import { LeaseCache } from "./lease-cache.ts";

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

  it("does not answer a login that 0.3.0 has saved", () => {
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
