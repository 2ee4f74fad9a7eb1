import { PassThrough } from "node:stream";
import { sleep } from "@strongroom/runtime";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { AbortedError } from "../errors.ts";
import { DENIED, UNAVAILABLE, virtualContext } from "../testing/virtual-context.ts";
import type { CacheOptions, Secret } from "../types.ts";
import { SecretCache } from "./secret-cache.ts";

/** A cache that holds the secret "a". Each secret's data is `{ n: server.n }`. */
async function start(options: Partial<CacheOptions> = {}) {
  const { context, pass, reported } = virtualContext();
  const events = new PassThrough({ objectMode: true });
  const server = {
    n: 1,
    reads: 0,
    delayMs: 0,
    version: {},
    error: undefined as Error | undefined,
    disconnect: () => {},
  };
  const cache = new SecretCache({ maxEntries: 10, maxAgeMs: 60_000, maxStaleMs: 100_000, ...options }, context, {
    read: async () => {
      const { n, error, delayMs } = server;
      server.reads++;
      if (delayMs > 0) await sleep(context.timers, delayMs);
      if (error) throw error;
      return { data: { n }, version: server.version } as unknown as Secret;
    },
    watch: (onDisconnect) => {
      server.disconnect = onDisconnect;
      return events;
    },
  });
  const send = (type: string) => {
    events.write(type === "put" || type === "delete" ? { type, path: "a" } : { type });
    return pass(0);
  };
  const get = (path = "a") => cache.get(path, {});
  const fail = (error: Error) => {
    server.error = error;
    server.disconnect();
  };
  await get();
  await send("bookmark");
  server.reads = 0;
  return { cache, context, server, events, send, get, fail, pass, reported };
}

describe("SecretCache", () => {
  it("serves copies from memory until their maximum age", async () => {
    const { server, get, pass } = await start();
    Object.assign((await get())?.data ?? {}, { n: 9 });
    expect([await get(), server.reads]).toEqual([{ data: { n: 1 }, version: {} }, 0]);
    await pass(60_000);
    await Promise.all([get(), get()]);
    expect(server.reads).toBe(1);
  });

  it("does not serve a version after the time of its deletion, not even in an outage", async () => {
    const { server, context, send, get, pass } = await start();
    server.version = { deletionTime: new Date(context.clock.wallMs() + 5000) };
    await send("put");
    server.error = UNAVAILABLE;
    await pass(4750);
    expect(await get()).toEqual({ data: { n: 1 }, version: server.version });
    await pass(250);
    await expect(get()).rejects.toBe(UNAVAILABLE);
  });

  it("never serves a version older than a reported change, however reads and changes interleave", async () => {
    const steps = fc.array(fc.tuple(fc.constantFrom("put", "resync", "get", "wait"), fc.nat(700)), {
      maxLength: 30,
      size: "max",
    });
    const property = fc.asyncProperty(steps, async (script) => {
      const { server, send, get, pass } = await start();
      const lags: Promise<number>[] = [];
      for (const [step, ms] of script) {
        const { n } = server;
        server.delayMs = ms;
        if (step === "get") lags.push(get().then((secret) => n - Number(secret?.data?.["n"])));
        else if (step === "wait") await pass(ms);
        else {
          server.n++;
          await send(step);
        }
      }
      await pass(1000);
      expect(Math.max(0, ...(await Promise.all(lags)))).toBe(0);
    });
    await fc.assert(property, { seed: 1 });
  });

  it("serves the newest version through an outage, marked as stale and for a limited time", async () => {
    const { server, send, get, fail, pass } = await start();
    server.n = 2;
    await send("put");
    fail(UNAVAILABLE);
    expect(await get()).toEqual({ data: { n: 2 }, version: {}, stale: true });
    await expect(get("never-read")).rejects.toBe(UNAVAILABLE);
    await pass(100_000);
    await expect(get()).rejects.toBe(UNAVAILABLE);
  });

  it.each([
    ["put", { data: { n: 2 }, version: {}, stale: true }],
    ["delete", UNAVAILABLE],
  ])("never falls back to an older version than it returned, if a %s overtakes the read", async (type, expected) => {
    const { server, send, get, fail, pass } = await start();
    Object.assign(server, { n: 2, delayMs: 100 });
    server.disconnect();
    const reading = get();
    Object.assign(server, { error: UNAVAILABLE, delayMs: 0 });
    await send(type);
    await pass(100);
    expect(await reading).toEqual({ data: { n: 2 }, version: {} });
    fail(UNAVAILABLE);
    expect(await get().catch((error: unknown) => error)).toEqual(expected);
  });

  it("waits only once for a cluster that hangs", async () => {
    const { server, get, fail, pass } = await start();
    server.delayMs = 10_000;
    fail(UNAVAILABLE);
    const [first] = await Promise.all([get(), pass(1000)]);
    expect([first?.stale, (await get())?.stale, server.reads]).toEqual([true, true, 1]);
  });

  it("does not fall back to a secret that was deleted or refused", async () => {
    const [deleted, refused] = [await start(), await start()];
    deleted.fail(UNAVAILABLE);
    await deleted.send("delete");
    refused.fail(DENIED);
    await expect(refused.get()).rejects.toBe(DENIED);
    refused.fail(UNAVAILABLE);
    for (const { get } of [deleted, refused]) await expect(get()).rejects.toBe(UNAVAILABLE);
  });

  it("reads each time if the watch is refused", async () => {
    const { server, events, get, pass, reported } = await start();
    events.destroy(DENIED);
    await pass(0);
    server.n = 2;
    expect([await get(), reported]).toEqual([{ data: { n: 2 }, version: {} }, [DENIED]]);
  });

  it("drops the least recently used secret", async () => {
    const { server, get } = await start({ maxEntries: 2 });
    for (const path of ["b", "a", "c", "a", "b"]) await get(path);
    expect(server.reads).toBe(3);
  });

  it("continues a shared read when one caller aborts", async () => {
    const { cache, server, get, pass } = await start();
    server.delayMs = 500;
    const abort = new AbortController();
    const [aborted, other] = [cache.get("b", abort), get("b")];
    abort.abort();
    await expect(aborted).rejects.toThrow(AbortedError);
    await pass(500);
    expect(await other).toEqual({ data: { n: 1 }, version: {} });
  });
});
