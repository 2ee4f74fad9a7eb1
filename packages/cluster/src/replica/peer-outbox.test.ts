import { type MsgAppResp, toIndex, toNodeId, toTerm } from "@strongroom/raft";
import fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { PeerMessage } from "../transport/message.ts";
import { PeerOutbox } from "./peer-outbox.ts";
import { ReadWitnesses } from "./read-witnesses.ts";

const SELF = toNodeId(1);
const PEER = toNodeId(2);

function ack(index: number, { term = 1, reject = false } = {}): MsgAppResp {
  const envelope = { type: "MsgAppResp", from: SELF, to: PEER, term: toTerm(term) } as const;
  return { ...envelope, logTerm: toTerm(0), index: toIndex(index), reject, rejectHint: toIndex(0) };
}

const beat: PeerMessage = { type: "MsgHeartbeatResp", from: SELF, to: PEER, term: toTerm(1), readPosition: 0 };

function sent(outbox: PeerOutbox): readonly PeerMessage[] {
  return outbox.drain().flatMap((effect) => (effect.type === "send" ? effect.messages : []));
}

/** An outbox whose peer was told index 5. */
function acknowledged(): PeerOutbox {
  const outbox = new PeerOutbox();
  outbox.post(PEER, ack(5));
  expect(sent(outbox)).toEqual([ack(5)]);
  return outbox;
}

describe("an acknowledgement without news", () => {
  it("is sent with the next message, before it", () => {
    const outbox = acknowledged();
    outbox.post(PEER, ack(5));
    expect(sent(outbox)).toEqual([]);
    outbox.post(PEER, beat);
    expect(sent(outbox)).toEqual([ack(5), beat]);
  });

  it("is sent with the next tick at the latest, once", () => {
    const outbox = acknowledged();
    outbox.post(PEER, ack(5));
    outbox.post(PEER, ack(5));
    outbox.tick();
    expect(sent(outbox)).toEqual([ack(5)]);
    outbox.tick();
    expect(sent(outbox)).toEqual([]);
  });

  it("is sent at once in another term, for another index, or if it rejects", () => {
    for (const other of [ack(5, { term: 2 }), ack(6), ack(5, { reject: true })]) {
      const outbox = acknowledged();
      outbox.post(PEER, other);
      expect(sent(outbox)).toEqual([other]);
    }
  });
});

describe("a heartbeat for reads", () => {
  function leader(voters: number[], more = {}) {
    const conf = { voters: voters.map(toNodeId), votersOutgoing: [], learners: [], learnersNext: [], autoLeave: false };
    const outbox = new PeerOutbox(new ReadWitnesses(() => ({ ...conf, ...more })));
    const term = toTerm(1);
    const receivers = () => outbox.drain().flatMap((effect) => (effect.type === "send" ? [effect.to] : []));
    return {
      conf,
      outbox,
      receivers,
      /** Returns the peers that get the heartbeat at once. */
      ask: (readPosition: number) => {
        for (const to of conf.voters.slice(1))
          outbox.post(to, { type: "MsgHeartbeat", from: SELF, to, term, commit: toIndex(0), readPosition });
        return receivers();
      },
      answer: (readPosition: number, ...peers: number[]) => {
        for (const from of peers)
          outbox.heard(toNodeId(from), {
            type: "MsgHeartbeatResp",
            from: toNodeId(from),
            to: SELF,
            term,
            readPosition,
          });
      },
    };
  }

  it("goes at once to the majority that answered first, and to the others at the next tick", () => {
    const { ask, answer, outbox, receivers } = leader([1, 2, 3, 4, 5]);
    expect(ask(1)).toEqual([2, 3, 4, 5]);
    answer(1, 5, 3, 2, 4);
    expect(ask(2)).toEqual([3, 5]);
    outbox.tick();
    expect(receivers()).toEqual([2, 4]);
  });

  it("goes to another follower once its witness is silent", () => {
    const { ask, answer } = leader([1, 2, 3]);
    answer(1, 2);
    expect(ask(2)).toEqual([2]);
    answer(2, 3);
    expect(ask(3)).toEqual([3]);
  });

  it("goes to faster followers also if they answer different rounds, and ignores the slower ones", () => {
    const { ask, answer } = leader([1, 2, 3, 4, 5]);
    answer(1, 2, 3);
    answer(2, 4);
    answer(3, 4);
    answer(2, 5);
    answer(2, 2, 3);
    expect(ask(4)).toEqual([4, 5]);
  });

  it("goes to all if it is a regular one, and while the voters change", () => {
    const { ask, answer, outbox } = leader([1, 2, 3]);
    answer(1, 2);
    expect(ask(0)).toEqual([2, 3]);
    outbox.tick();
    expect(ask(2)).toEqual([2, 3]);
    const joint = leader([1, 2, 3], { votersOutgoing: [1, 3, 4] });
    joint.answer(1, 2);
    expect(joint.ask(2)).toEqual([2, 3]);
  });

  it("always reaches enough voters for a majority, whatever was answered and removed before", () => {
    const answers = fc.array(fc.tuple(fc.nat(4), fc.integer({ min: 2, max: 7 })));
    fc.assert(
      fc.property(answers, fc.subarray([2, 3, 4, 5]), (heard, remaining) => {
        const { ask, answer, conf } = leader([1, 2, 3, 4, 5]);
        for (const [position, from] of heard) answer(position, from);
        conf.voters = [1, ...remaining].map(toNodeId);
        expect(1 + ask(5).length).toBeGreaterThan(conf.voters.length / 2);
      }),
    );
  });
});
