/**
 * Schedules against the rules of read leases (ADR 57). Most keep a write from the holder, and try a read there after every
 * event.
 */
import { READ_LEASE_MS } from "@strongroom/cluster";
import { toNodeId, toTerm } from "@strongroom/raft";
import { describe, expect, it } from "vitest";
import type { Ticket } from "./client.ts";
import { HOLDER, isCommitNotice, Scene } from "./lease-scene.ts";

describe("a read lease", () => {
  it("is not requested while the setting is off", () => {
    const scene = new Scene({ leases: false });
    scene.reader.read();
    scene.pass(1_000);
    expect([scene.reader.readsAlone(), scene.requests()]).toEqual([false, 0]);
  });

  it("is renewed without a gap while the node has reads, and ends without them", () => {
    const scene = new Scene();
    for (let i = 0; i < 500; i++) {
      scene.pass(10);
      expect(scene.reader.readsAlone()).toBe(true);
    }
    expect(scene.holders()).toEqual([HOLDER]);
    scene.pass(3_500);
    const requests = scene.requests();
    scene.pass(1_000);
    expect([scene.holders(), scene.requests(), scene.reader.readsAlone()]).toEqual([[], requests, false]);
  });

  it("shows each write from the moment of its commit, on a follower and on the leader", () => {
    const scene = new Scene();
    scene.hold(scene.writer);
    for (const reader of [scene.reader, scene.writer]) {
      expect(scene.write(scene.second, reader)).toBeLessThan(20);
      scene.probeFor(20, reader);
      expect(reader.readsAlone()).toBe(true);
    }
    expect(scene.staleReads).toBe(0);
  });

  it("holds back writes until it has ended if its holder is cut off", () => {
    const scene = new Scene();
    scene.silence(HOLDER);
    expect(scene.write()).toBeLessThan(750);
    expect(scene.write()).toBeLessThan(20);
    expect(scene.staleReads).toBe(0);
    expect(scene.process(1).replica.status().readLeases?.waitedOut).toBe(1);
  });

  it("is not granted to a node that lacks a committed entry", () => {
    const scene = new Scene();
    scene.silence(HOLDER);
    scene.write();
    scene.loses = ({ type }, _, to) => to === HOLDER && type === "MsgApp";
    scene.reader.read();
    scene.probeFor(1_000);
    expect(scene.staleReads).toBe(0);
  });

  it("is not renewed for a holder whose disk hangs, so that writes continue", () => {
    const scene = new Scene();
    scene.node(HOLDER).diskHangsUntil = scene.time.now + 20_000;
    const reading = (): void => {
      scene.reader.read();
      scene.time.after(50, reading);
    };
    reading();
    expect(scene.write()).toBeLessThan(1_000);
    expect(scene.write()).toBeLessThan(20);
  });

  it("is not renewed late for a holder that a write waits for", () => {
    const scene = new Scene();
    const requests = scene.requests();
    scene.probe(() => scene.requests() > requests);
    scene.probeFor(5);
    const lostUntil = scene.time.now + 500;
    scene.loses = ({ type }) => type === "lease-request" && scene.time.now < lostUntil;
    scene.node(HOLDER).diskHangsUntil = scene.time.now + 20_000;
    expect(scene.write()).toBeLessThan(1_000);
  });

  it("is not granted by a leader that a majority has replaced", () => {
    const scene = new Scene({ voters: 5 });
    for (const id of [4, 5]) scene.client(id);
    const isApart = (id: number) => id === 1 || id === HOLDER;
    scene.loses = (_, from, to) => isApart(from) !== isApart(to);
    // The old leader does not step down, because delayed responses keep arriving.
    const { term } = scene.process(1).replica.status();
    const response = { type: "MsgHeartbeatResp", to: toNodeId(1), term: toTerm(term), readPosition: 0 } as const;
    const arriving = (): void => {
      const from = toNodeId(4);
      scene.process(1).receive(from, scene.process(1).wallMs(), [{ ...response, from }]);
      scene.time.after(50, arriving);
    };
    arriving();
    scene.write(scene.second);
    scene.probeFor(100);
    expect(scene.process(1).replica.status().state).toBe("leader");
    expect(scene.staleReads).toBe(0);
  });

  it("is not requested by a non-voter", () => {
    const scene = new Scene();
    scene.writer.wait(scene.writer.change("ConfChangeAddLearnerNode", HOLDER));
    scene.pass(10);
    const requests = scene.requests();
    scene.reader.read();
    scene.pass(1_000);
    expect([scene.reader.readsAlone(), scene.requests()]).toEqual([false, requests]);
  });
});

describe("the clocks of a read lease", () => {
  /** Cuts the holder off just after a renewal, writes, and returns the number of stale reads. */
  function staleReadsAfter(scene: Scene, fault: () => void): number {
    const requests = scene.requests();
    scene.probe(() => scene.requests() > requests);
    scene.probeFor(1);
    scene.silence(HOLDER);
    fault();
    scene.write();
    scene.probeFor(READ_LEASE_MS);
    return scene.staleReads;
  }

  it("count from the request, however late the grant arrives", () => {
    const scene = new Scene();
    const requests = scene.requests();
    scene.probe(() => scene.requests() > requests);
    scene.node(HOLDER).pausedUntil = scene.time.now + 500;
    scene.probeFor(1);
    scene.silence(HOLDER);
    scene.write();
    expect(scene.staleReads).toBe(0);
  });

  it("may differ in rate by 10 %", () => {
    const scene = new Scene();
    expect(staleReadsAfter(scene, () => scene.node(1).clock.setRate(1.1))).toBe(0);
  });

  it("allow a stale read if the leader's runs 25 % faster than the holder's", () => {
    const scene = new Scene();
    expect(staleReadsAfter(scene, () => scene.node(1).clock.setRate(1.25))).toBeGreaterThan(0);
  });

  /** The holder's machine stands still for a second, and only the chosen clocks count that time. */
  function isStaleAfterPause(counted: { readonly monotonic: boolean; readonly wall: boolean }): boolean {
    const scene = new Scene();
    const node = scene.node(HOLDER);
    scene.silence(HOLDER);
    node.pausedUntil = scene.time.now + 1_000;
    scene.writer.wait(scene.writer.put("row", "new"));
    scene.pass(node.pausedUntil - scene.time.now - 1);
    if (!counted.monotonic) node.clock.suspended(999);
    if (!counted.wall) node.clock.wallOffsetMs -= 999;
    return scene.reader.readsAlone() && scene.row(HOLDER, "row") === undefined;
  }

  it("end it after a pause that either of them has counted", () => {
    expect(isStaleAfterPause({ monotonic: true, wall: true })).toBe(false);
    expect(isStaleAfterPause({ monotonic: false, wall: true })).toBe(false);
    expect(isStaleAfterPause({ monotonic: true, wall: false })).toBe(false);
  });

  it("allow a stale read after a pause that neither has counted", () => {
    expect(isStaleAfterPause({ monotonic: false, wall: false })).toBe(true);
  });
});

describe("a new leader", () => {
  it("waits for the leases of its predecessor", () => {
    const scene = new Scene();
    scene.silence(HOLDER);
    scene.handOver();
    scene.write(scene.second);
    expect(scene.staleReads).toBe(0);
  });

  it("does not wait if all voters follow it", () => {
    const scene = new Scene();
    scene.handOver();
    expect(scene.write(scene.second)).toBeLessThan(50);
    expect(scene.staleReads).toBe(0);
  });

  it("does not wait for a dead voter while leases are off", () => {
    const scene = new Scene();
    scene.writer.wait(scene.set(false));
    scene.pass(10);
    scene.silence(HOLDER);
    scene.handOver();
    expect(scene.write(scene.second)).toBeLessThan(50);
  });

  it("accepts writes within two seconds of its predecessor's death", () => {
    const scene = new Scene();
    scene.hold(scene.writer);
    scene.node(1).mayRestart = false;
    scene.node(1).end(false, "killed");
    expect(scene.write(scene.second)).toBeLessThan(2_000);
    expect(scene.staleReads).toBe(0);
  });

  it("answers nothing alone before it knows the commit index", () => {
    const scene = new Scene();
    scene.loses = (message, _, to) => to === HOLDER && isCommitNotice(message);
    scene.write();
    scene.writer.transfer(HOLDER);
    scene.probe(() => scene.process(HOLDER).replica.status().state === "leader");
    scene.probeFor(10);
    expect(scene.staleReads).toBe(0);
  });

  it("waits if it has not applied that leases are on", () => {
    const scene = new Scene({ leases: false });
    scene.second.pauseApplying();
    scene.writer.wait(scene.set(true));
    scene.hold();
    scene.silence(HOLDER);
    scene.handOver();
    scene.probeFor(READ_LEASE_MS);
    expect(scene.staleReads).toBe(0);
  });

  it("waits if it has not applied that the holder is a voter", () => {
    const scene = new Scene({ voters: 4 });
    scene.writer.wait(scene.writer.change("ConfChangeAddLearnerNode", HOLDER));
    scene.pass(1_000);
    // Node 2 gets the promotion, but does not learn that it is committed.
    const promotion = scene.writer.change("ConfChangeAddNode", HOLDER);
    scene.loses = (message, _, to) => to === 2 && isCommitNotice(message);
    scene.writer.wait(promotion);
    scene.hold();
    const loses = scene.loses;
    scene.loses = (message, from, to) => from === HOLDER || to === HOLDER || (from === 1 && loses(message, from, to));
    scene.handOver();
    expect(scene.process(2).confState.voters).not.toContain(HOLDER);
    scene.probeFor(READ_LEASE_MS);
    expect(scene.staleReads).toBe(0);
  });
});

describe("a holder gives up its lease", () => {
  /** Makes a change that the holder applies, then writes under a new leader that the holder does not hear. */
  function staleReadsAfter(scene: Scene, change: Ticket): number {
    scene.probe(() => change.outcome === "applied" && scene.reader.applied >= change.index);
    scene.silence(HOLDER);
    scene.handOver();
    scene.write(scene.second);
    return scene.staleReads;
  }

  it("when leases are turned off", () => {
    const scene = new Scene();
    expect(staleReadsAfter(scene, scene.set(false))).toBe(0);
  });

  it("when it loses its vote", () => {
    const scene = new Scene();
    expect(staleReadsAfter(scene, scene.writer.change("ConfChangeAddLearnerNode", HOLDER))).toBe(0);
  });

  it("when a snapshot replaces its state, and obeys the setting in it", () => {
    const scene = new Scene({ swarm: { tailEntries: 2 } });
    scene.silence(HOLDER);
    scene.writer.wait(scene.set(false));
    for (let i = 0; i < 10; i++) scene.write();
    scene.loses = () => false;
    scene.agree([1, HOLDER]);
    expect(scene.world.tally.marks.get("snapshot installed")).toBe(1);
    expect(scene.process(HOLDER).replica.status().readLeases).toMatchObject({ enabled: false, holders: [] });
  });

  it("and ignores a grant that it requested before such a change", () => {
    const scene = new Scene();
    const requests = scene.requests();
    scene.loses = ({ type }) => type === "MsgReadIndexResp";
    scene.probe(() => scene.requests() > requests);
    scene.pass(1);
    const grant = scene.sent.findLast(({ message }) => message.type === "MsgReadIndexResp");
    const change = scene.writer.wait(scene.writer.change("ConfChangeAddLearnerNode", HOLDER));
    scene.until(() => scene.reader.applied >= change.index, "the holder has applied the change");
    if (grant === undefined) expect.unreachable("the leader has granted the lease");
    scene.process(HOLDER).receive(grant.from, scene.process(1).wallMs(), [grant.message]);
    scene.pass(1);
    expect(staleReadsAfter(scene, change)).toBe(0);
  });
});
