import { setTimeout as sleep } from "node:timers/promises";
import fc from "fast-check";
import { describe, expect, it, vi } from "vitest";
import { NEW_CONNECTION, settingsOf } from "../connection-row.ts";
import { SessionPool } from "./session-pool.ts";

/** Sessions are numbers. */
function world(limits = {}) {
  const open = new Set<number>();
  const dead = new Set<number>();
  const counts = { made: 0, most: 0 };
  const close = (session: number): void => {
    open.delete(session);
  };
  const kind = {
    open: async () => {
      counts.made += 1;
      open.add(counts.made);
      counts.most = Math.max(counts.most, open.size);
      return counts.made;
    },
    isAlive: async (session: number) => !dead.has(session),
    end: close,
    destroy: close,
  };
  return {
    open,
    dead,
    counts,
    pool: new SessionPool(kind, {
      maxOpenConnections: 2,
      maxIdleConnections: 1,
      maxConnectionLifetimeSeconds: 0,
      ...limits,
    }),
  };
}

const never = new AbortController().signal;

describe("SessionPool", () => {
  it("never has more sessions than its limit, and loses no place, whatever fails or is aborted", async () => {
    const call = fc.record({ fails: fc.boolean(), abortsAfterMs: fc.option(fc.nat(3)), takesMs: fc.nat(2) });
    await fc.assert(
      fc.asyncProperty(fc.array(call, { maxLength: 12 }), async (calls) => {
        const { pool, counts, open } = world();
        await Promise.allSettled(
          calls.map(async ({ fails, abortsAfterMs, takesMs }) => {
            const abort = new AbortController();
            if (abortsAfterMs !== null) setTimeout(() => abort.abort(), abortsAfterMs);
            await pool.use(abort.signal, async () => {
              await sleep(takesMs);
              if (fails) throw new Error("refused");
            });
          }),
        );
        const both = [pool.use(never, () => sleep(1)), pool.use(never, () => sleep(1))];
        await Promise.all(both);
        expect(counts.most).toBeLessThanOrEqual(2);
        expect(open.size).toBe(1);
        pool.close();
        expect(open.size).toBe(0);
      }),
      { seed: 7, numRuns: 40 },
    );
  });

  it("has no limit if max_open_connections is negative, as in Vault", async () => {
    const row = { ...NEW_CONNECTION, details: { max_open_connections: -1 } };
    const { pool, counts } = world(settingsOf({ name: "db", row, mount: {} }));
    await Promise.all(Array.from({ length: 9 }, () => pool.use(AbortSignal.timeout(4000), () => sleep(1))));
    expect(counts.most).toBe(9);
  });

  it("uses a session again, unless it failed or died", async () => {
    const { pool, dead } = world();
    const session = () => pool.use(never, async (number) => number);
    expect([await session(), await session()]).toEqual([1, 1]);
    dead.add(1);
    expect(await session()).toBe(2);
    await expect(pool.use(never, () => Promise.reject(new Error("refused")))).rejects.toThrow("refused");
    expect(await session()).toBe(3);
  });

  it("throws the reason of the signal while it waits for a place", async () => {
    const { pool } = world({ maxOpenConnections: 1 });
    const abort = new AbortController();
    const long = pool.use(never, () => sleep(20));
    const waiting = pool.use(abort.signal, async () => undefined);
    abort.abort(new Error("too late"));
    await expect(waiting).rejects.toThrow("too late");
    await long;
  });

  it("closes idle sessions at the end of their lifetime", async () => {
    const { pool, open } = world({ maxConnectionLifetimeSeconds: 0.05 });
    await pool.use(never, async () => undefined);
    expect(open.size).toBe(1);
    await vi.waitFor(() => expect(open.size).toBe(0), 10_000);
  });
});
