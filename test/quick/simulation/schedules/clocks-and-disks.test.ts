/** Schedules with clocks that are a day off and with full disks, on one node and on all. */

import { toNodeId } from "@strongroom/raft";
import { describe, expect, it } from "vitest";
import { WALL_START_MS } from "../replica-clock.ts";
import { Stage } from "./stage.ts";

const DAY_MS = 24 * 3_600_000;

function three(): { readonly stage: Stage; readonly clients: readonly ReturnType<Stage["client"]>[] } {
  const stage = new Stage({ voters: 3 });
  stage.lead(1);
  return { stage, clients: [1, 2, 3].map((id) => stage.client(id).register()) };
}

/** How far the log's time is ahead of the true one. */
const ahead = (stage: Stage) => stage.process(1).state.logTimeMs - (WALL_START_MS + stage.time.now);

describe("clocks that are wrong by a day", () => {
  it("on a proposer: it is refused with the reason, the log's time stays right, and the others continue", () => {
    const { stage, clients } = three();
    const [first, , third] = clients as [(typeof clients)[0], unknown, (typeof clients)[0]];
    stage.node(3).clock.wallOffsetMs = DAY_MS;
    expect(third.wait(third.put("a", "x")).outcome).toBe("not-committed: clock-skew");
    expect(first.wait(first.put("b", "y")).outcome).toBe("applied");
    stage.agree([1, 2, 3]);
    expect(stage.row(1, "a")).toBeUndefined();
    expect(Math.abs(ahead(stage))).toBeLessThan(2_000);
    stage.node(3).clock.wallOffsetMs = 0;
    expect(third.wait(third.put("a", "x")).outcome).toBe("applied");
  });

  it.each([DAY_MS, -DAY_MS])(
    "on a leader, suddenly, by %d ms: the others keep writing, and it hands over",
    (offsetMs) => {
      const { stage, clients } = three();
      const [first, second] = clients as [(typeof clients)[0], (typeof clients)[0]];
      expect(first.wait(first.put("a", "0")).outcome).toBe("applied");
      stage.node(1).clock.wallOffsetMs = offsetMs;
      for (const client of [first, second]) expect(client.wait(client.put("a", "1")).outcome).toBe("applied");
      expect(Math.abs(ahead(stage))).toBeLessThan(100);
      const next = stage.leader([2, 3]);
      expect(stage.world.tally.marks.get("leader with a wrong clock")).toBe(1);
      expect(first.wait(first.put("a", "2")).outcome).toBe("not-committed: clock-skew");
      expect(second.wait(second.put("a", "2")).outcome).toBe("applied");
      stage.agree([1, 2, 3]);
      expect(Math.abs(ahead(stage))).toBeLessThan(100);
      stage.pass(5_000);
      expect(stage.leader([2, 3])).toBe(next);
      // Each node names it.
      expect(stage.world.tally.marks.get("wrong clock named")).toBe(3);
      stage.node(1).clock.wallOffsetMs = 0;
      stage.pass(1_000);
      expect(first.wait(first.put("a", "3")).outcome).toBe("applied");
    },
  );
});

describe("the log's time", () => {
  const HOUR_MS = 3_600_000;
  /** The largest difference between a worker's log time and the true time. */
  const worstMs = ({ times }: ReturnType<Stage["client"]>) =>
    Math.max(...times.map(({ logTimeMs, at }) => Math.abs(logTimeMs - WALL_START_MS - at)));

  it("is current from the first request to a worker on, after an hour without any node and before any write", () => {
    const { stage } = three();
    for (const id of [1, 2, 3]) stage.node(id).mayRestart = false;
    for (const id of [1, 2, 3]) stage.node(id).end(true, "killed");
    stage.pass(HOUR_MS);
    for (const id of [1, 2, 3]) stage.node(id).start();
    const clients = [1, 2, 3].map((id) => stage.client(id, { opens: false }));
    stage.until(() => clients.every(({ times }) => times.length > 0), "each worker knows the time");
    for (const client of clients) expect(worstMs(client)).toBeLessThan(100);
  });

  it("is current on a node that starts in a cluster in which nothing was written for a minute", () => {
    const { stage } = three();
    stage.pass(60_000);
    stage.node(3).mayRestart = false;
    stage.node(3).end(true, "killed");
    stage.node(3).start();
    const client = stage.client(3, { opens: false });
    stage.until(() => client.times.length > 0, "the worker knows the time");
    stage.pass(10_000);
    expect(worstMs(client)).toBeLessThan(100);
  });

  it("is unknown to all workers while most voters are down", () => {
    const { stage } = three();
    for (const id of [1, 2, 3]) stage.node(id).mayRestart = false;
    for (const id of [1, 2, 3]) stage.node(id).end(true, "killed");
    stage.node(3).start();
    const client = stage.client(3, { opens: false });
    stage.pass(10_000);
    expect(client.times).toEqual([]);
  });
});

describe("disks that run full", () => {
  const looked = (stage: Stage, id: number, isLow: boolean) => {
    const process = stage.process(id);
    process.tell(() => process.replica.diskLooked(isLow));
  };

  it("on all three nodes: growth is refused and deletes are accepted; then no acknowledged write is lost, and all nodes continue", () => {
    const { stage, clients } = three();
    const [first, , third] = clients as [(typeof clients)[0], unknown, (typeof clients)[0]];
    for (let i = 0; i < 20; i++) expect(first.wait(first.put(`row ${i}`, `${i}`)).outcome).toBe("applied");
    for (const id of [1, 2, 3]) looked(stage, id, true);
    stage.pass(500);
    expect(first.wait(first.put("new", "x")).outcome).toBe("not-committed: disk-full");
    expect(third.wait(third.put("new", "x")).outcome).toBe("not-committed: disk-full");
    expect(third.wait(third.put("row 1", "2")).outcome).toBe("applied");
    expect(third.wait(third.remove("row 0")).outcome).toBe("applied");
    // Other data take the remaining space: the logs cannot grow by a byte.
    for (const id of [1, 2, 3]) {
      stage.node(id).mayRestart = false;
      stage.node(id).disk.isFull = true;
    }
    const large = first.propose({
      guards: [],
      mutations: [{ kind: "delete", key: new Uint8Array(2_000).fill(0x20) }],
    });
    for (let i = 0; i < 60; i++) first.remove(`row ${i}`);
    for (let i = 0; i < 400 && stage.node(1).process !== undefined; i++) {
      first.propose({ guards: [], mutations: [{ kind: "delete", key: new Uint8Array(2_000).fill(0x21) }] });
      stage.pass(5);
    }
    expect(stage.node(1).process).toBeUndefined();
    for (const id of [1, 2, 3]) {
      stage.node(id).end(true, "its disk is full");
      stage.node(id).disk.isFull = false;
      stage.node(id).start();
    }
    stage.leader();
    const again = stage.client(1).register();
    for (const id of [2, 3]) stage.client(id);
    expect(again.wait(again.put("new", "x")).outcome).toBe("applied");
    stage.agree([1, 2, 3]);
    expect(stage.row(2, "row 0")).toBeUndefined();
    if (large.outcome === "applied") expect(stage.row(2, "row 1")?.text).not.toBe("1");
  });

  it("during a write that an earlier leader may have accepted: it is settled by its proposer's next command", () => {
    const { stage, clients } = three();
    const third = clients[2] as (typeof clients)[0];
    for (const id of [2, 3]) stage.world.network.cut(toNodeId(1), toNodeId(id));
    const grown = third.put("grown", "x");
    stage.pass(10);
    expect(stage.node(1).mirror.lastIndex).toBeGreaterThan(stage.node(2).mirror.lastIndex);
    for (const id of [2, 3]) looked(stage, id, true);
    stage.leader([2, 3]);
    expect(third.wait(grown).outcome).toBe("abandoned");
    expect(third.wait(third.remove("nothing")).outcome).toBe("applied");
    expect(grown.outcome).toBe("not-committed: disk-full");
    stage.heal();
    stage.agree([1, 2, 3]);
    for (const id of [1, 2, 3]) expect(stage.row(id, "grown")).toBeUndefined();
  });

  it("on the leader alone: it hands over, stops when its disk is full, and the others continue", () => {
    const { stage, clients } = three();
    const [, second] = clients as [unknown, (typeof clients)[0]];
    looked(stage, 1, true);
    const next = stage.leader([2, 3]);
    expect(second.wait(second.put("grown", "x")).outcome).toBe("applied");
    stage.node(1).mayRestart = false;
    stage.node(1).disk.isFull = true;
    for (let i = 0; i < 400 && stage.node(1).process !== undefined; i++)
      expect(second.wait(second.put(`more ${i}`, "y".repeat(2_000))).outcome).toBe("applied");
    expect(stage.node(1).process).toBeUndefined();
    expect(stage.leader([2, 3])).toBe(next);
    expect(second.wait(second.put("after", "z")).outcome).toBe("applied");
    stage.node(1).disk.isFull = false;
    stage.node(1).start();
    stage.client(1);
    stage.agree([1, 2, 3]);
    expect(stage.row(1, "after")?.text).toBe("z");
  });
});
