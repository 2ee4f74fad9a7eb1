/** Schedules with a steady delay between all nodes, for each timing profile in the manual's table. */
import { readFileSync } from "node:fs";
import type { Pace } from "@strongroom/cluster";
import { toNodeId } from "@strongroom/raft";
import { describe, expect, it } from "vitest";
import { RAISE_VERSION, setReadLeases } from "../replica-settings.ts";
import type { Client } from "./client.ts";
import { Stage } from "./stage.ts";

const MANUAL = readFileSync(new URL("../../../../docs/guides/operate/configure.md", import.meta.url), "utf8");
const PROFILES = [...MANUAL.matchAll(/^\| (\w+) \| `(\d+)ms` \| `(\d+)ms` \| (\d+) ms \|/gm)].map(
  ([, name, heartbeatMs, electionMs, reachMs]) => ({
    name,
    pace: { heartbeatMs: Number(heartbeatMs), electionMs: Number(electionMs) },
    reachMs: Number(reachMs),
  }),
);

interface Layout {
  readonly voters: number;
  readonly pace: Pace;
  readonly distanceMs: number;
}

/** Voters and one non-voter, each with a client. */
class Sites extends Stage {
  readonly clients = new Map<number, Client>();
  readonly first: Client;
  readonly #electionMs: number;

  constructor({ voters, pace, distanceMs }: Layout) {
    super({ voters, seed: voters, swarm: { pace, distanceMs } });
    this.#electionMs = pace.electionMs;
    const first = this.client(1);
    this.first = first;
    this.clients.set(1, first);
    for (let id = 2; id <= voters; id++) this.clients.set(id, this.client(id));
    first.register();
    this.add(toNodeId(voters + 1)).start();
    expect(first.wait(first.change("ConfChangeAddLearnerNode", voters + 1)).outcome).toBe("applied");
    this.clients.set(voters + 1, this.client(voters + 1));
    for (const client of this.clients.values()) if (client !== first) client.register();
  }

  /** Each node's leader and term, and whether it has contact. */
  views(): string[] {
    return [...this.clients.keys()].map((id) => {
      const { leaderId, term, contact } = this.process(id).replica.status();
      return `${leaderId} ${term} ${contact}`;
    });
  }

  /** Changes the distance in steps that no node takes for the silence of another. */
  moveTo(distanceMs: number): void {
    const { network } = this.world;
    while (network.distanceMs !== distanceMs) {
      network.distanceMs = Math.min(distanceMs, network.distanceMs + this.#electionMs / 6);
      this.pass(this.#electionMs);
    }
  }

  /** Requires that overlapping reads and writes succeed on every node, under one leader. */
  serve(): void {
    const { network, oracle } = this.world;
    const before = this.views();
    const reads = [];
    const writes = [];
    for (let i = 0; i < 3; i++) {
      for (const [id, client] of this.clients) {
        reads.push({ client, commit: oracle.commit, reading: client.read() });
        writes.push(client.put(`row${id}`, `${i}`));
      }
      this.pass(this.#electionMs / 3);
    }
    // A request crosses the network four times, and a read may wait for the round before its own.
    this.pass(4 * network.distanceMs + this.#electionMs);
    const at = `at ${network.distanceMs} ms`;
    const failed = reads.filter(
      ({ client, commit, reading: { index = 0 } }) => index < commit || index > client.applied,
    );
    expect(failed.length, `reads that failed ${at}`).toBe(0);
    expect(new Set(writes.map(({ outcome }) => outcome)), `writes ${at}`).toEqual(new Set(["applied"]));
    expect(new Set([...before, ...this.views()]).size, `views of the leader ${at}`).toBe(1);
  }
}

it("finds the profiles in the manual", () => {
  expect(PROFILES.map(({ name }) => name)).toEqual(["default", "fast", "far"]);
});

describe.each(PROFILES)("the profile $name", ({ pace, reachMs }) => {
  describe.each([3, 5])("with %i voters and a non-voter", (voters) => {
    it("serves reads and writes on every node at its reach, also after the leader's death", () => {
      const sites = new Sites({ voters, pace, distanceMs: reachMs });
      sites.serve();
      const leader = sites.leader();
      sites.node(leader).mayRestart = false;
      sites.node(leader).end(false, "killed");
      sites.clients.delete(leader);
      for (const client of sites.clients.values()) client.read();
      sites.leader();
      sites.pass(4 * reachMs);
      sites.serve();
    });

    // A new leader needs a round trip within the election timeout. One that is in office needs only a steady flow.
    it.each([false, true])("serves them at each distance at which it keeps its leader (read leases: %s)", (leases) => {
      const sites = new Sites({ voters, pace, distanceMs: 0 });
      const { first } = sites;
      first.wait(first.propose({ guards: [], mutations: [RAISE_VERSION, setReadLeases(leases)] }));
      for (const reaches of [0.25, 0.5, 1, 1.5, 3]) {
        sites.moveTo(reaches * reachMs);
        sites.serve();
      }
    });
  });
});
