import { describe, expect, it } from "vitest";
import { Lockout, lockedNames } from "./lockout.ts";
import { testContext } from "./testing/index.ts";

describe("a flood of unconfirmed names", () => {
  it("fills a fixed number of rows, and neither locks nor unlocks another name", async () => {
    const context = testContext();
    const fail = (name: string): void => new Lockout(context, name, "unconfirmed").failed(context.storage);
    for (let i = 0; i < 5; i++) fail("ada");
    for (let i = 0; i < 20_000; i++) fail(`invented-${i}`);
    expect(await lockedNames(context)).toEqual(["ada"]);
    expect((await context.storage.list("lockout/unconfirmed/")).length).toBeLessThanOrEqual(4096);
  });
});
