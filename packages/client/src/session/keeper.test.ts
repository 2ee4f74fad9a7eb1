import { sleep } from "@strongroom/runtime";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import { CallError } from "../errors.ts";
import { DENIED, UNAVAILABLE, virtualContext } from "../testing/virtual-context.ts";
import { Keeper } from "./keeper.ts";

const DATABASE_AWAY = new CallError("away", { code: "external_error", address: "", grpcStatus: 9 });

/** A keeper of credentials from a model of the server. */
async function start({ ttlSeconds = 60, maxSeconds = 600, renewable = true, seed = 1 } = {}) {
  const { context, pass, reported } = virtualContext(seed);
  const now = () => context.clock.monotonicMs() / 1000;
  const faults: { acquire?: Error; renew?: Error; extend?: Error; ttlSeconds?: number; adopt?: () => Promise<void> } =
    {};
  const state = { issued: 0, renewals: 0, held: { number: 0, end: 0 } };
  const keeper = new Keeper(context, async () => {
    if (faults.acquire) throw faults.acquire;
    const credential = { number: ++state.issued, end: now() + ttlSeconds };
    const limit = now() + maxSeconds;
    const adopt = async () => {
      await faults.adopt?.();
      state.held = credential;
    };
    const renew = async () => {
      if (faults.renew || credential.end <= now()) throw faults.renew ?? DENIED;
      state.renewals++;
      const granted = Math.min(faults.ttlSeconds ?? ttlSeconds, Math.floor(limit - now()));
      credential.end = now() + granted;
      if (faults.extend) throw faults.extend;
      return { ttlSeconds: granted, renewable };
    };
    return { ttlSeconds, renewable, adopt, renew };
  });
  await keeper.replace();
  const staysValid = async (seconds: number) => {
    for (let i = 0; i < seconds; i++) {
      await pass(1000);
      expect(state.held.end).toBeGreaterThan(now());
    }
  };
  return { keeper, state, faults, reported, pass, staysValid, context };
}

describe("Keeper", () => {
  it("always holds a valid credential, and uses each for at least half of its life", async () => {
    const seconds = fc.integer({ min: 6, max: 60 });
    const property = fc.asyncProperty(
      seconds,
      fc.nat(90),
      fc.boolean(),
      fc.nat(),
      async (ttlSeconds, more, renewable, seed) => {
        const maxSeconds = ttlSeconds + more;
        const { state, staysValid } = await start({ ttlSeconds, maxSeconds, renewable, seed });
        await staysValid(300);
        expect(state.issued).toBeLessThanOrEqual(1 + 600 / (renewable ? maxSeconds : ttlSeconds));
      },
    );
    await fc.assert(property, { seed: 1, numRuns: 25 });
  });

  it("keeps its credential through a short outage", async () => {
    const { state, faults, reported, staysValid } = await start();
    faults.renew = UNAVAILABLE;
    while (reported.length < 3) await staysValid(1);
    delete faults.renew;
    await staysValid(100);
    expect(state.issued).toBe(1);
  });

  it("recovers from an outage that outlasts the credential", async () => {
    const { faults, reported, pass, staysValid } = await start();
    faults.renew = faults.acquire = UNAVAILABLE;
    await pass(300_000);
    expect(reported.length).toBeLessThan(140);
    delete faults.renew;
    delete faults.acquire;
    await pass(10_000);
    await staysValid(100);
  });

  it("replaces a credential whose renewal is refused", async () => {
    const { faults, reported, staysValid } = await start();
    faults.renew = DENIED;
    await staysValid(65);
    expect(reported).toEqual([DENIED]);
  });

  it.each([13, 200])("goes on renewing without a successor after the database was away for %i s", async (seconds) => {
    const { state, faults, reported, staysValid } = await start({ maxSeconds: 3600 });
    Object.assign(faults, { acquire: DENIED, extend: DATABASE_AWAY });
    while (reported.length === 0) await staysValid(1);
    await staysValid(seconds);
    delete faults.extend;
    await staysValid(200);
    expect(state.issued).toBe(1);
  });

  it("goes on renewing without a successor after the TTL was lowered", async () => {
    const ttls = fc.integer({ min: 2, max: 59 });
    const property = fc.asyncProperty(ttls, fc.nat(), async (ttlSeconds, seed) => {
      const { faults, staysValid } = await start({ seed });
      Object.assign(faults, { acquire: DENIED, ttlSeconds });
      await staysValid(200);
    });
    await fc.assert(property, { seed: 1, numRuns: 8 });
  });

  it("goes on renewing without a successor after a policy was mended", async () => {
    const { faults, reported, staysValid } = await start();
    faults.renew = faults.acquire = DENIED;
    while (reported.length === 0) await staysValid(1);
    delete faults.renew;
    await staysValid(200);
  });

  it("stops renewing at the end of a credential without a successor", async () => {
    const { state, faults, reported, pass } = await start({ maxSeconds: 100 });
    faults.acquire = UNAVAILABLE;
    await pass(101_000);
    const { renewals } = state;
    faults.renew = DATABASE_AWAY;
    await pass(100_000);
    expect(renewals).toBeLessThan(10);
    expect(new Set(reported)).toEqual(new Set([UNAVAILABLE]));
  });

  it("renews both credentials while the new one is adopted", async () => {
    const { keeper, state, faults, context, staysValid } = await start();
    faults.adopt = () => sleep(context.timers, 100_000);
    await Promise.all([keeper.replace(), keeper.replace(), staysValid(200)]);
    expect([state.issued, state.held.number]).toEqual([2, 2]);
  });

  it("keeps renewing the old credential if the new one is rejected", async () => {
    const { keeper, state, faults, staysValid } = await start();
    faults.adopt = () => Promise.reject(new Error("no pool"));
    await expect(keeper.replace()).rejects.toThrow("no pool");
    await staysValid(200);
    expect(state.held.number).toBe(1);
  });

  it("does nothing for a credential without an end, or after it was stopped", async () => {
    const [endless, stopped] = [await start({ ttlSeconds: Number.POSITIVE_INFINITY }), await start()];
    await stopped.keeper.stop();
    for (const { state, pass } of [endless, stopped]) {
      await pass(100_000);
      expect(state).toMatchObject({ issued: 1, renewals: 0 });
    }
  });
});
