import type { Timers } from "@strongroom/runtime";
import { VirtualTime } from "@strongroom/runtime/testing";
import { type CommandDraft, decodeRemoval, removedNodeKey, SUPPORTED_VERSION, type Verdict } from "@strongroom/storage";
import { MemoryStore } from "@strongroom/storage/testing";
import { describe, expect, it } from "vitest";
import type { ClusterMember, ClusterStatus } from "../port/cluster-status.ts";
import { isCaughtUp, MembershipManager } from "./manager.ts";

const RECORD = {
  name: "n",
  clusterAddress: "h:1",
  apiAddress: "",
  grpcAddress: "",
  identityPublicKey: Uint8Array.of(1),
};
const NOTHING: CommandDraft = { guards: [], mutations: [] };
const OPTIONS = { deadlineMs: 60_000 };

function member(nodeId: number, parts: Partial<ClusterMember> = {}): ClusterMember {
  const addresses = { name: "", clusterAddress: "", apiAddress: "", grpcAddress: "" };
  return {
    nodeId,
    ...addresses,
    voter: true,
    match: 5_000,
    leader: nodeId === 1,
    online: true,
    lastContactMs: parts.online === false ? 60_000 : 1,
    diskLow: false,
    ...parts,
  };
}

/** A manager over one store that applies each membership change as the command that belongs to it. */
function managerOf(members: readonly ClusterMember[], tenure: Partial<ClusterStatus> = { leadsSinceIndex: 0 }) {
  const time = new VirtualTime();
  const memory = new MemoryStore({ clock: time, timers: time });
  const log: string[] = [];
  const status: ClusterStatus = {
    nodeId: 1,
    leaderId: 1,
    term: 1,
    contact: "ok",
    dataDamaged: false,
    state: "leader",
    commitIndex: 5_000,
    appliedIndex: 5_000,
    logTimeMs: 0,
    logTimeAheadMs: 0,
    clusterVersion: SUPPORTED_VERSION,
    diskLow: false,
    refusesGrowth: false,
    readLeases: { enabled: false, holders: [], reads: 0, delayedReads: 0, waitedOut: 0 },
    members,
    ...tenure,
  };
  // Waiting advances the time.
  const timers: Pick<Timers, "after"> = {
    after: (delayMs, callback) => {
      queueMicrotask(() => {
        time.advance(delayMs);
        callback();
      });
      return () => {};
    },
  };
  const manager = new MembershipManager({
    clock: time,
    timers,
    store: {
      linearizableSnapshot: (options) => memory.linearizableSnapshot(options),
      commitMembership: (draft, change, options): Promise<Verdict> => {
        log.push(...change.changes.map(({ type, nodeId }) => `${type} ${nodeId}`));
        return memory.commit(draft, options);
      },
    },
    client: {
      leaderStatus: async () => status,
      transferLeadership: async (to) => {
        log.push(`transfer ${to}`);
      },
    },
  });
  return { manager, log, memory, time };
}

describe("isCaughtUp", () => {
  it("is false for a member that still waits for its snapshot, however short the log is", () => {
    const status = { commitIndex: 20 } as ClusterStatus;
    expect(isCaughtUp(member(2, { match: 0 }), status)).toBe(false);
    expect(isCaughtUp(member(2, { match: 1 }), status)).toBe(true);
  });
});

describe("MembershipManager", () => {
  it("adds a node once, as a learner, and recognizes it by its key", async () => {
    const { manager, log } = managerOf([member(1)]);
    await manager.addLearner(9, RECORD, NOTHING, OPTIONS);
    await manager.addLearner(9, RECORD, NOTHING, OPTIONS);
    const other = { ...RECORD, identityPublicKey: Uint8Array.of(2) };
    await expect(manager.addLearner(9, other, NOTHING, OPTIONS)).rejects.toMatchObject({ code: "already_a_member" });
    expect(log).toEqual(["ConfChangeAddLearnerNode 9"]);
  });

  it("stores the time of a removal", async () => {
    const { manager, memory, time } = managerOf([member(1), member(2, { voter: false })]);
    time.advance(5_000);
    await manager.removePeer(2, OPTIONS);
    const row = (await memory.linearizableSnapshot(OPTIONS)).get(removedNodeKey(2));
    expect(decodeRemoval(row?.value)).toBe(time.wallMs());
  });

  it("promotes only nodes that have caught up and are online", async () => {
    const learner = { voter: false, leader: false };
    const { manager, log } = managerOf([
      member(1),
      member(2, { ...learner, match: 5_000 - 1_025 }),
      member(3, { ...learner, online: false }),
      member(4, { ...learner, match: 5_000 - 1_024 }),
    ]);
    await expect(manager.promote(2, OPTIONS)).rejects.toMatchObject({ code: "not_caught_up" });
    await expect(manager.promote(3, OPTIONS)).rejects.toMatchObject({ code: "not_caught_up" });
    await manager.promote(4, OPTIONS);
    expect(log).toEqual(["ConfChangeAddNode 4"]);
  });

  it("never removes the last voter, and lets a leader hand over first", async () => {
    const alone = managerOf([member(1), member(2, { voter: false })]);
    await expect(alone.manager.removePeer(1, OPTIONS)).rejects.toMatchObject({ code: "last_voter" });
    await expect(alone.manager.demote(1, OPTIONS)).rejects.toMatchObject({ code: "last_voter" });
    const { manager, log } = managerOf([member(1), member(2)]);
    await manager.removePeer(1, OPTIONS);
    expect(log).toEqual(["transfer 2", "ConfChangeRemoveNode 1"]);
    await expect(manager.addLearner(1, RECORD, NOTHING, OPTIONS)).rejects.toMatchObject({ code: "removed_node" });
    await expect(manager.promote(7, OPTIONS)).rejects.toMatchObject({ code: "not_a_member" });
  });

  it("takes no node for unreached that may have finished its join", async () => {
    // A new leader starts with the match 0 for each member, and a node that does not lead reports none.
    const learner = { voter: false, online: false, match: 0 };
    const { match: _, ...unknown } = member(4, learner);
    const { manager, log } = managerOf([
      member(1),
      member(2, { ...learner, voter: true }),
      member(3, { ...learner, permanentNonVoter: true }),
      unknown,
      member(5, { ...learner, match: 1 }),
      member(6, learner),
    ]);
    for (const id of [2, 3, 4, 5, 6]) await manager.addLearner(id, RECORD, NOTHING, OPTIONS);
    for (const id of [2, 3, 4, 5, 6, 7]) await manager.removeUnreached(id, NOTHING, OPTIONS);
    expect(log.slice(5)).toEqual(["ConfChangeRemoveNode 6"]);
  });

  it("stores no time for the removal of a learner that has served nothing", async () => {
    const learner = member(2, { voter: false, online: false, match: 0 });
    const { manager, memory, time } = managerOf([member(1), learner]);
    time.advance(5_000);
    await manager.addLearner(2, RECORD, NOTHING, OPTIONS);
    expect(await manager.removeUnreached(2, NOTHING, OPTIONS)).toBe(true);
    expect(decodeRemoval((await memory.linearizableSnapshot(OPTIONS)).get(removedNodeKey(2))?.value)).toBe(0);
  });

  it.each([{ leadsSinceIndex: 5_000 }, {}])(
    "keeps a learner that an earlier leader may have reached: %o",
    async (tenure) => {
      const { manager, log } = managerOf([member(1), member(2, { voter: false, online: false, match: 0 })], tenure);
      await manager.addLearner(2, RECORD, NOTHING, OPTIONS);
      expect([await manager.removeUnreached(2, NOTHING, OPTIONS), log.slice(1)]).toEqual([false, []]);
    },
  );

  it("refuses, with the reason, changes that would leave the voters without a majority online", async () => {
    const { manager, log } = managerOf([member(1), member(2), member(3, { online: false })]);
    await expect(manager.removePeer(2, OPTIONS)).rejects.toMatchObject({ code: "quorum_at_risk" });
    await expect(manager.demote(2, OPTIONS)).rejects.toMatchObject({ code: "quorum_at_risk" });
    await manager.removePeer(3, OPTIONS);
    expect(log).toEqual(["ConfChangeRemoveNode 3"]);
  });

  it("requires a majority that has responded since the request", async () => {
    const dead = { online: true, lastContactMs: 3_000 };
    const { manager, log } = managerOf([member(1), member(2), member(3, dead)]);
    await expect(manager.removePeer(2, OPTIONS)).rejects.toMatchObject({ code: "quorum_at_risk" });
    await manager.removePeer(3, OPTIONS);
    expect(log).toEqual(["ConfChangeRemoveNode 3"]);
  });

  it("transfers leadership to the given node, or to the most up-to-date voter that is online", async () => {
    const { manager, log } = managerOf([
      member(1),
      member(2, { match: 4_000 }),
      member(3, { match: 4_500 }),
      member(4, { online: false }),
      member(5, { voter: false }),
    ]);
    await manager.transferLeadership(undefined);
    await manager.transferLeadership(2);
    for (const id of [4, 5])
      await expect(manager.transferLeadership(id)).rejects.toMatchObject({ code: "not_caught_up" });
    expect(log).toEqual(["transfer 3", "transfer 2"]);
  });
});
