import { setImmediate as turn } from "node:timers/promises";
import { SinkLogger } from "@strongroom/runtime";
import { VirtualTime } from "@strongroom/runtime/testing";
import { describe, expect, it } from "vitest";
import { MemoryApi } from "../testing/memory-api.ts";
import { LeaderElection } from "./leader-election.ts";
import { aborted } from "./program.ts";

/** A Lease lasts seven seconds, so each replica has a round in each second. */
function world() {
  const [shared, time] = [new MemoryApi(), new VirtualTime()];
  const replica = (identity: string, lead = aborted) => {
    const stopping = new AbortController();
    const state = { terms: 0, leads: false, isCutOff: false, outcome: "", warnings: [] as string[] };
    const api = new MemoryApi();
    api.call = (call) => (state.isCutOff ? Promise.reject(new Error("no answer")) : shared.call(call));
    const election = new LeaderElection({
      api,
      clock: time,
      timers: time,
      logger: new SinkLogger((level, message) => level === "warn" && state.warnings.push(message), {}),
      lease: { namespace: "a", name: "b" },
      identity,
      durationSeconds: 7,
      onRound: (outcome) => Object.assign(state, { outcome }),
    });
    const ended = election.run(async (term) => {
      Object.assign(state, { terms: state.terms + 1, leads: true });
      await lead(term);
      await turn();
      state.leads = false;
    }, stopping.signal);
    const stop = () => {
      stopping.abort();
      return ended;
    };
    return { state, election, ended, stop };
  };
  const pass = async (seconds: number) => {
    for (let i = 0; i <= seconds; i++) {
      time.advance(i === 0 ? 0 : 1000);
      await turn();
      await turn();
    }
  };
  return { replica, pass, time, spec: () => Reflect.get(shared.objects[0] ?? {}, "spec") as unknown };
}

describe("LeaderElection", () => {
  it("elects one of two replicas for good, whatever the wall clock does, and hands over at once at its end", async () => {
    const { replica, pass, time, spec } = world();
    const [a, b] = [replica("a"), replica("b")];
    await pass(20);
    expect(spec()).toEqual({
      holderIdentity: "a",
      leaseDurationSeconds: 7,
      leaseTransitions: 0,
      acquireTime: "2030-01-01T00:00:00.000000Z",
      renewTime: "2030-01-01T00:00:20.000000Z",
    });
    time.jumpWall(3_600_000);
    await pass(2);
    expect([a.state, b.state]).toMatchObject([
      { terms: 1, leads: true, outcome: "leads" },
      { terms: 0, outcome: "follows", warnings: [] },
    ]);
    await a.stop();
    expect([a.state.leads, a.election.isHeld, spec()]).toMatchObject([false, false, { holderIdentity: "" }]);
    await pass(1);
    expect([b.election.isHeld, spec()]).toMatchObject([true, { holderIdentity: "b", leaseTransitions: 1 }]);
  });

  it("stops the writes of a leader that is cut off before another may lead, and ends its term when it sees that one", async () => {
    const { replica, pass, spec } = world();
    const [a, b] = [replica("a"), replica("b")];
    await pass(1);
    a.state.isCutOff = true;
    const holders: string[] = [];
    for (let second = 1; second <= 9; second++) {
      await pass(1);
      holders.push((a.election.isHeld ? "a" : "") + (b.election.isHeld ? "b" : "") || "-");
    }
    // The other replica may see the last renewal one round late.
    expect(holders.join("")).toMatch(/^aaaa---[-b]b$/);
    expect(a.state).toMatchObject({ leads: true, outcome: "unknown", warnings: ["cannot read or renew the Lease"] });
    a.state.isCutOff = false;
    await pass(1);
    expect(a.state).toMatchObject({ leads: false, outcome: "follows" });
    b.state.isCutOff = true;
    await pass(9);
    expect(a.state).toMatchObject({ leads: true, terms: 2 });
    b.state.isCutOff = false;
    await b.stop();
    expect(spec()).toMatchObject({ holderIdentity: "a", leaseTransitions: 2 });
  });

  it("releases the Lease and rejects if the work of a term fails", async () => {
    const { replica, spec } = world();
    await expect(replica("a", () => Promise.reject(new Error("a bug"))).ended).rejects.toThrow("a bug");
    expect(spec()).toMatchObject({ holderIdentity: "" });
  });
});
