/** Schedules for rounds of reads under a steady load, between near and distant nodes. All times are virtual. */
import { describe, expect, it } from "vitest";
import { RAISE_VERSION, setReadLeases } from "../replica-settings.ts";
import type { Client } from "./client.ts";
import { Stage } from "./stage.ts";

const STEP_MS = 0.5;
const WRITE_EVERY_MS = 10;

/** Node 1 leads and gets the writes. Node 2 gets the reads. */
class Loaded extends Stage {
  readonly #writer: Client;
  readonly #reader: Client;

  constructor({ voters = 3, distanceMs = 30, leases = false }) {
    super({ voters });
    this.lead(1);
    const writer = this.client(1).register();
    this.#writer = writer;
    this.#reader = this.client(2);
    for (let id = 3; id <= voters; id++) this.client(id);
    writer.wait(writer.propose({ guards: [], mutations: [RAISE_VERSION, setReadLeases(leases)] }));
    this.world.network.distanceMs = distanceMs;
    this.pass(1_000);
  }

  /** Runs the load until all its requests have ended, and requires that no read is stale. Latencies are ascending. */
  load({ forMs = 600, readEveryMs = 1, meanwhile = (_atMs: number): void => {} } = {}) {
    const [readsMs, writesMs]: [number[], number[]] = [[], []];
    const sent = this.sent.length;
    let open: { sinceMs: number; into: number[]; hasEnded: () => boolean }[] = [];
    for (let atMs = 0; atMs < forMs || open.length > 0; atMs += STEP_MS) {
      if (atMs > forMs + 3_000) throw new Error(`${open.length} requests do not end`);
      meanwhile(atMs);
      if (atMs < forMs && atMs % readEveryMs === 0) open.push({ sinceMs: atMs, into: readsMs, hasEnded: this.#read() });
      if (atMs < forMs && atMs % WRITE_EVERY_MS === 0) {
        const ticket = this.#writer.put("row", `${atMs}`);
        open.push({ sinceMs: atMs, into: writesMs, hasEnded: () => ticket.outcome === "applied" });
      }
      this.pass(STEP_MS);
      const { ended = [], left = [] } = Object.groupBy(open, ({ hasEnded }) => (hasEnded() ? "ended" : "left"));
      for (const { sinceMs, into } of ended) into.push(atMs + STEP_MS - sinceMs);
      open = left;
    }
    const rounds = this.sent.slice(sent).filter(({ message }) => message.type === "MsgReadIndex").length;
    return { readsMs: readsMs.sort((a, b) => a - b), writesMs: writesMs.sort((a, b) => a - b), rounds };
  }

  #read(): () => boolean {
    const { commit } = this.world.oracle;
    const reading = this.#reader.read();
    return () => {
      if (reading.index === undefined) return false;
      if (reading.index < commit) throw new Error(`a read at ${reading.index} misses the commit of ${commit}`);
      return this.#reader.applied >= reading.index;
    };
  }
}

describe.each([
  { voters: 3, trips: 1 },
  { voters: 5, trips: 2 },
])("a follower among $voters voters", ({ voters, trips }) => {
  /** A round, the wait for its start, and the time of timers, disks and threads. */
  const longestMs = (distanceMs: number) => (2 * distanceMs * trips * 17) / 16 + 3;

  it("lets a read at a distance wait for a sixteenth of a round before its own, and no longer", () => {
    const stage = new Loaded({ voters });
    stage.load({ forMs: 10 });
    const { readsMs, rounds } = stage.load();
    expect(readsMs.at(-1)).toBeLessThanOrEqual(longestMs(30));
    expect(rounds).toBeLessThanOrEqual(1 + (16 * 600) / (60 * trips));
  });

  it("starts the round of a waiting read without any further event", () => {
    const stage = new Loaded({ voters });
    stage.load({ forMs: 10 });
    for (let i = 0; i < 5; i++) expect(stage.load({ forMs: 2 }).readsMs.at(-1)).toBeLessThanOrEqual(longestMs(30));
  });

  it.each([false, true])("delays no write by its rounds (read leases: %s)", (leases) => {
    const stage = new Loaded({ voters, leases });
    const quiet = stage.load({ readEveryMs: Number.POSITIVE_INFINITY });
    expect(stage.load().writesMs.at(-1)).toBeLessThanOrEqual(quiet.writesMs.at(-1) ?? 0);
  });

  it("overlaps rounds only while the nodes are distant", () => {
    const stage = new Loaded({ voters, distanceMs: 0.75 });
    const { network } = stage.world;
    const oneAtATime = 1 + 100 / (2 * 0.75 * trips);
    expect(stage.load({ forMs: 100, readEveryMs: STEP_MS }).rounds).toBeLessThanOrEqual(oneAtATime);
    network.distanceMs = 40;
    stage.load({ forMs: 1_500, readEveryMs: 20 });
    expect(stage.load({ forMs: 200 }).readsMs.at(-1)).toBeLessThanOrEqual(longestMs(40));
    network.distanceMs = 0.75;
    stage.pass(100);
    expect(stage.load({ forMs: 100, readEveryMs: STEP_MS }).rounds).toBeLessThanOrEqual(oneAtATime);
  });

  it("serves fresh reads while the distance swings and every third request or answer is lost", () => {
    const stage = new Loaded({ voters });
    let messages = 0;
    stage.loses = ({ type }) => type.startsWith("MsgReadIndex") && ++messages % 3 === 0;
    const meanwhile = (atMs: number): void => {
      stage.world.network.distanceMs = 35 + 32 * Math.sin(atMs / 100);
    };
    expect(stage.load({ forMs: 1_500, readEveryMs: 3, meanwhile }).readsMs).toHaveLength(500);
  });
});
