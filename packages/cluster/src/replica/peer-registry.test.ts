import { type ConfState, type NodeId, toNodeId } from "@strongroom/raft";
import { describe, expect, it } from "vitest";
import { PeerRegistry } from "./peer-registry.ts";

const SELF = toNodeId(1);
const SECOND = toNodeId(2);
const THIRD = toNodeId(3);
const FOURTH = toNodeId(4);

function conf(voters: readonly NodeId[], votersOutgoing: readonly NodeId[] = []): ConfState {
  return { voters, votersOutgoing, learners: [], learnersNext: [], autoLeave: votersOutgoing.length > 0 };
}

describe("a removed node", () => {
  const seeds = [SECOND, THIRD, FOURTH].map((id) => ({ id, address: `127.0.0.1:820${id}` }));

  it("is refused, and keeps its connections until a joint configuration that needs its vote is left", () => {
    const registry = new PeerRegistry({ self: SELF, seeds, removed: [] });
    const joint = conf([SELF, SECOND, FOURTH], [SELF, SECOND, THIRD]);
    registry.refresh(joint, () => undefined);
    registry.remove(THIRD);
    expect(registry.isRemoved(THIRD)).toBe(false);
    expect(registry.announcement(joint)).toMatchObject({ peers: seeds, removed: [] });
    const left = conf([SELF, SECOND, FOURTH]);
    registry.refresh(left, () => undefined);
    expect(registry.isRemoved(THIRD)).toBe(true);
    expect(registry.announcement(left)).toMatchObject({ peers: [{ id: SECOND }, { id: FOURTH }], removed: [THIRD] });
  });

  it("stops dialling once it knows, and dials again if a leader disproves that", () => {
    const registry = new PeerRegistry({ self: SELF, seeds, removed: [] });
    const all = conf([SELF, SECOND, THIRD, FOURTH]);
    expect(registry.announcement(all)).toMatchObject({ peers: seeds });
    expect(registry.announcement(all, true)).toMatchObject({ peers: [] });
    expect(registry.announcement(all, true)).toBeUndefined();
    expect(registry.announcement(all, false)).toMatchObject({ peers: seeds });
  });

  it("is treated the same after a restart during the change", () => {
    const registry = new PeerRegistry({ self: SELF, seeds, removed: [THIRD] });
    registry.refresh(conf([SELF, FOURTH], [SELF, THIRD]), () => undefined);
    expect(registry.isRemoved(THIRD)).toBe(false);
  });
});

describe("a member's address", () => {
  const told = (clusterAddress: string) => ({
    type: "node-status" as const,
    watched: false,
    clusterAddress,
    sealed: false,
    diskLow: false,
    appliedIndex: 1,
    supportedVersion: 1,
    digestIndex: 0,
    digest: new Uint8Array(0),
  });

  function addressAfter(...announced: readonly string[]): string | undefined {
    const registry = new PeerRegistry({ self: SELF, seeds: [{ id: SECOND, address: "10.0.0.2:8201" }], removed: [] });
    const members = conf([SELF, SECOND]);
    registry.refresh(members, () => undefined);
    for (const address of announced) registry.status(SECOND, told(address));
    const effect = registry.announcement(members);
    return effect?.type === "set-peers" ? effect.peers[0]?.address : undefined;
  }

  it("is the one that it reports itself, because it may have moved", () => {
    expect(addressAfter()).toBe("10.0.0.2:8201");
    expect(addressAfter("10.0.0.9:8201")).toBe("10.0.0.9:8201");
  });

  it.each(["", "[::]:8201", "0.0.0.0:8201", "10.0.0.9:0", "{{ GetPrivateIP }}:8201"])(
    "does not change when it reports %j, where no node can be reached",
    (address) => {
      expect(addressAfter(address)).toBe("10.0.0.2:8201");
      expect(addressAfter("10.0.0.9:8201", address)).toBe("10.0.0.2:8201");
    },
  );
});
