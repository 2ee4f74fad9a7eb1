import { LeaseParts } from "@strongroom/system/testing";
import { describe, expect, it } from "vitest";

const HOUR_MS = 3_600_000;

describe("a revocation", () => {
  it("is finished however many leaders have ended during it", async () => {
    const world = await LeaseParts.open("database");
    await world.markEmpty();
    await world.grant();
    for (let raftTerm = 2; raftTerm < 12; raftTerm++) {
      const hold = Promise.withResolvers<void>();
      world.outside.hold = hold.promise;
      world.time.advance(HOUR_MS);
      const pass = world.expire();
      await expect.poll(() => world.outside.asked.length).toBe(raftTerm - 1);
      world.store.setLeadership({ leader: true, raftTerm });
      hold.resolve();
      await pass;
    }
    world.time.advance(HOUR_MS);
    await world.expire();
    expect(await world.leaseRows()).toBe(0);
  });
});
