import { setImmediate as settle } from "node:timers/promises";
import { VirtualTime } from "@strongroom/runtime/testing";
import { expect, it } from "vitest";
import { KeptEntries, type KeptEntriesParts } from "./kept-entries.ts";

/** Node 1 leads, and node 2 follows. Each second both apply one entry. */
function twoNodes() {
  const clock = new VirtualTime();
  const answers = new Map<number, () => Promise<unknown>>();
  const keptAfter = new Map<number, number>();
  const open = (nodeId: number) =>
    new KeptEntries({
      clock,
      backups: { log: { keepAfter: async (index: number) => void keptAfter.set(nodeId, index) } },
      cluster: { status: async () => ({ leaderId: 1 }) },
      process: {
        survey(_name: string, own: () => Promise<unknown>) {
          answers.set(nodeId, own);
          return async (asked: number) => answers.get(asked)?.();
        },
      },
    } as unknown as KeptEntriesParts);
  const [leader, follower] = [open(1), open(2)];
  let applied = 0;
  async function pass(seconds: number, shippedIndex?: number): Promise<void> {
    for (const end = applied + seconds; applied < end; await settle()) {
      clock.advance(1000);
      leader.lead(++applied, [shippedIndex ?? applied]);
      follower.follow(applied);
    }
  }
  return { answers, pass, keptByFollower: () => keptAfter.get(2) };
}

it("has a follower keep all that waits for a store which is away for an hour, and drop it afterwards", async () => {
  const { pass, keptByFollower } = twoNodes();
  await pass(100);
  await pass(3600, 100);
  expect(keptByFollower()).toBe(100);
  await pass(20);
  expect(keptByFollower()).toBeGreaterThan(3700);
});

it("has a follower drop nothing while the leader does not answer", async () => {
  const { answers, pass, keptByFollower } = twoNodes();
  await pass(100);
  answers.delete(1);
  await pass(60);
  expect(keptByFollower()).toBeLessThanOrEqual(100);
});
