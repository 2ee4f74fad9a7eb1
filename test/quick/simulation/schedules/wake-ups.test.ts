/** Schedules for the messages and turns that a replica saves. */
import { describe, expect, it, vi } from "vitest";
import { RAISE_VERSION } from "../replica-settings.ts";
import { Stage } from "./stage.ts";

/** Node 1 leads, and node 2 has a client that writes. */
function cluster() {
  const stage = new Stage({ voters: 3 });
  stage.lead(1);
  stage.client(1);
  const writer = stage.client(2).register();
  const third = stage.client(3);
  writer.wait(writer.propose({ guards: [], mutations: [RAISE_VERSION] }));
  stage.pass(1_000);
  /** Writes just after a heartbeat, and tells how far node 3 is 10 ms later. */
  const write = (propose = () => writer.put("row", "x")) => {
    const sent = stage.sent.length;
    stage.until(
      () => stage.sent.slice(sent).some(({ message }) => message.type === "MsgHeartbeat"),
      "the leader beats",
    );
    stage.pass(1);
    const ticket = propose();
    stage.pass(10);
    expect(ticket.outcome).toBe("applied");
    if (third.applied >= ticket.index) return "applied";
    return stage.node(3).mirror.lastIndex >= ticket.index ? "stored" : "missing";
  };
  return { stage, writer, third, write };
}

describe("a follower on which nothing waits", () => {
  it("gets each entry at once, and its commit with the next heartbeat", () => {
    const { stage, write } = cluster();
    expect(write()).toBe("stored");
    stage.pass(45);
    expect(stage.row(3, "row")?.text).toBe("x");
  });

  it("gets the commit with the answer to a read", () => {
    const { stage, third, write } = cluster();
    expect(write()).toBe("stored");
    third.read();
    stage.pass(3);
    expect(stage.row(3, "row")?.text).toBe("x");
  });
});

describe("a follower gets a commit at once", () => {
  it("while it has a watch", () => {
    const { stage, third, write } = cluster();
    third.watch(true);
    expect(write()).toBe("applied");
    third.watch(false);
    stage.pass(500);
    expect(write()).toBe("stored");
  });

  it("after a read", () => {
    const { third, write } = cluster();
    third.read();
    expect(write()).toBe("applied");
  });

  it("for a change of the membership", () => {
    const { writer, write } = cluster();
    expect(write(() => writer.change("ConfChangeAddLearnerNode", 4))).toBe("applied");
  });
});

describe("an idle cluster", () => {
  it("sends a heartbeat every 50 ms, and has no turn for a tick between them", () => {
    const { stage } = cluster();
    const ticks = vi.spyOn(stage.process(3).replica, "tick");
    const sent = stage.sent.length;
    stage.pass(1_010);
    const beats = stage.sent.slice(sent).filter(({ to, message }) => to === 3 && message.type === "MsgHeartbeat");
    expect([20, 21]).toContain(beats.length);
    expect(ticks).not.toHaveBeenCalled();
  });

  it("begins an election between 300 and 600 ms after the last heartbeat", () => {
    const { stage } = cluster();
    const since = (sent: number, type: string) => stage.sent.slice(sent).some(({ message }) => message.type === type);
    const sent = stage.sent.length;
    stage.until(() => since(sent, "MsgHeartbeatResp"), "a follower has a heartbeat");
    const lastBeat = stage.time.now;
    stage.loses = (_, from) => from === 1;
    stage.until(() => since(sent, "MsgPreVote"), "a follower campaigns");
    expect(stage.time.now - lastBeat).toBeGreaterThanOrEqual(275);
    expect(stage.time.now - lastBeat).toBeLessThanOrEqual(600);
  });

  it("keeps its leader after a pause of all machines", () => {
    const { stage } = cluster();
    const sent = stage.sent.length;
    for (const id of [1, 2, 3]) stage.node(id).pausedUntil = stage.time.now + (id === 1 ? 5_020 : 5_000);
    stage.pass(6_000);
    expect(stage.sent.slice(sent).filter(({ message }) => message.type === "MsgPreVote")).toEqual([]);
  });
});
