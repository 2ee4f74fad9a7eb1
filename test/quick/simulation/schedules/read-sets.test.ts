/**
 * Schedules against the rules of read sets (ADR 57). The holder's worker is as slow as a worker can be: it keeps the state
 * from before a write, and tries a read with it after every event.
 */
import { present, utf8 } from "@strongroom/runtime";
import { EPOCH_KEY, type Mutation, mapKey, OutdatedReadError, type PendingWrites, ReadSet } from "@strongroom/storage";
import { describe, expect, it } from "vitest";
import { rowKey } from "../replica-worker.ts";
import type { Client, Ticket } from "./client.ts";
import { HOLDER, isCommitNotice, Scene } from "./lease-scene.ts";

const put = (key: Uint8Array): Mutation => ({ kind: "put", key, term: 1, value: utf8("new") });

/** True if a read of the row `name` may use the state at `appliedIndex`. */
function mayUse(pending: PendingWrites | undefined, appliedIndex: number, name: string): boolean {
  if (pending === undefined) return false;
  try {
    new ReadSet(pending, appliedIndex).row(mapKey(rowKey(name)));
    return true;
  } catch (error) {
    if (error instanceof OutdatedReadError) return false;
    throw error;
  }
}

class SlowWorker {
  readonly #scene: Scene;
  readonly #appliedIndex: number;
  client: Client;

  constructor(scene: Scene, client = scene.reader) {
    scene.agree([1, HOLDER]);
    scene.pass(1);
    this.#scene = scene;
    this.#appliedIndex = client.applied;
    this.client = client;
  }

  answers(name: string): boolean {
    return mayUse(this.client.pendingWrites(this.#appliedIndex), this.#appliedIndex, name);
  }

  /** Runs until the write has ended and a moment longer. True if the worker has answered for `name` after its commit. */
  misses(write: Ticket, name = "row"): boolean {
    const scene = this.#scene;
    let answeredAtCommit = 0;
    const probe = (holds: () => boolean): void =>
      scene.probe(() => {
        if (this.answers(name)) answeredAtCommit = scene.world.oracle.commit;
        return holds();
      });
    probe(() => write.outcome !== "open");
    const endMs = scene.time.now + 5;
    probe(() => scene.time.now >= endMs);
    expect(write.outcome).toBe("applied");
    return answeredAtCommit >= write.index;
  }
}

describe("a read set", () => {
  it.each([
    ["a follower", (scene: Scene) => scene.reader],
    ["the leader", (scene: Scene) => scene.writer],
  ])("on %s holds back a row from the moment of its commit, and no other row", (_, holder) => {
    const scene = new Scene();
    scene.hold(holder(scene));
    const worker = new SlowWorker(scene, holder(scene));
    expect(worker.misses(scene.second.put("row", "new"))).toBe(false);
    expect(worker.answers("other")).toBe(true);
  });

  it("holds back a deleted row", () => {
    const scene = new Scene();
    scene.write();
    expect(new SlowWorker(scene).misses(scene.writer.remove("row"))).toBe(false);
  });

  it("holds back each row of each command that arrives together with others", () => {
    const scene = new Scene();
    const worker = new SlowWorker(scene);
    scene.loses = ({ type }, _, to) => to === HOLDER && type === "MsgApp";
    const names = Array.from({ length: 8 }, (_, i) => `row ${i}`);
    const tickets = [0, 2, 4, 6].map((i) => {
      if (i === 4) scene.pass(5);
      return scene.writer.propose({ guards: [], mutations: names.slice(i, i + 2).map((name) => put(rowKey(name))) });
    });
    scene.pass(5);
    scene.loses = () => false;
    expect(new Set(tickets.map((ticket) => scene.writer.wait(ticket).index)).size).toBe(2);
    expect([...names, "other"].filter((name) => worker.answers(name))).toEqual(["other"]);
  });

  it("holds back a row whose index needs more than 32 bits", () => {
    const scene = new Scene({ swarm: { firstIndex: 2 ** 40 } });
    const worker = new SlowWorker(scene);
    expect([worker.misses(scene.writer.put("row", "new")), worker.answers("other")]).toEqual([false, true]);
  });

  it("holds back a row for a request that outlives the lease", () => {
    const scene = new Scene();
    const appliedIndex = scene.reader.applied;
    scene.write();
    const pending = present(scene.reader.pendingWrites(appliedIndex), "the lease admits the request");
    scene.silence(HOLDER);
    scene.pass(1_000);
    expect(scene.process(HOLDER).replica.status().readLeases?.holders).toEqual([]);
    expect(["row", "other"].map((name) => mayUse(pending, appliedIndex, name))).toEqual([false, true]);
  });

  it("holds back a row whose entry has replaced a truncated one", () => {
    const scene = new Scene({ voters: 5 });
    for (const id of [4, 5]) scene.client(id);
    const worker = new SlowWorker(scene);
    const isApart = (id: number) => id === 1 || id === HOLDER;
    scene.loses = ({ type }, _, to) => type === "MsgApp" && !isApart(to);
    scene.writer.put("lost", "never committed", [], 1);
    scene.pass(5);
    scene.loses = (_, from, to) => isApart(from) !== isApart(to);
    scene.until(() => [2, 4, 5].some((id) => scene.process(id).replica.status().state === "leader"), "one leads");
    scene.silence(1);
    expect(worker.misses(scene.second.put("row", "new"))).toBe(false);
    expect(scene.world.tally.marks.get("log truncated")).toBe(1);
  });
});

describe("a read set holds back every row", () => {
  it("after a write of an epoch", () => {
    const scene = new Scene();
    const worker = new SlowWorker(scene);
    expect(worker.misses(scene.writer.propose({ guards: [], mutations: [put(EPOCH_KEY)] }), "other")).toBe(false);
  });

  it("after a write from before the lease", () => {
    const scene = new Scene();
    const worker = new SlowWorker(scene);
    scene.pass(4_000);
    expect(worker.answers("row")).toBe(false);
    const write = scene.writer.wait(scene.writer.put("row", "new"));
    scene.hold();
    expect(worker.misses(write)).toBe(false);
  });

  it("after a write in the recovered log", () => {
    const scene = new Scene();
    const worker = new SlowWorker(scene);
    const write = scene.writer.wait(scene.writer.put("row", "new"));
    const before = scene.process(HOLDER);
    scene.node(HOLDER).end(false, "killed");
    scene.until(() => ![undefined, before].includes(scene.node(HOLDER).process), "the holder has started again");
    worker.client = scene.client(HOLDER);
    scene.writer.wait(scene.writer.put("other", "new"));
    scene.hold(worker.client);
    expect(worker.misses(write)).toBe(false);
  });

  it("after a write that a snapshot has brought", () => {
    const scene = new Scene({ swarm: { tailEntries: 2 } });
    const worker = new SlowWorker(scene);
    scene.silence(HOLDER);
    const write = scene.writer.wait(scene.writer.put("row", "new"));
    for (let i = 0; i < 10; i++) scene.writer.wait(scene.writer.put("other", "new"));
    scene.loses = () => false;
    scene.agree([1, HOLDER]);
    expect(scene.world.tally.marks.get("snapshot installed")).toBe(1);
    scene.hold();
    expect(worker.misses(write)).toBe(false);
  });

  it.each([
    ["the holder has lost its vote", (scene: Scene) => scene.writer.change("ConfChangeAddLearnerNode", HOLDER)],
    ["leases were turned off", (scene: Scene) => scene.set(false)],
  ])("if %s, although its log lacks the write", (_, change) => {
    const scene = new Scene();
    const worker = new SlowWorker(scene);
    scene.loses = (message, _from, to) => to === HOLDER && isCommitNotice(message);
    scene.writer.wait(change(scene));
    scene.silence(HOLDER);
    scene.handOver();
    const write = scene.second.put("row", "new");
    expect(worker.misses(write)).toBe(false);
    // Waiting for the bound would not help, because the write is above it.
    expect(scene.reader.pendingWrites(write.index)?.bound).toBeLessThan(write.index);
    expect(scene.reader.pendingWrites(scene.reader.applied)).toBeUndefined();
  });
});
