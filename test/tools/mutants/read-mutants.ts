/** Mutants of linearizable reads: the Raft core's, and a replica's rounds. */

import { CORE } from "./core-mutants.ts";
import { type Mutant, mutantsOf } from "./mutant.ts";

const REPLICA = "packages/cluster/src/replica";
const ROUNDS_TEST = `${REPLICA}/read-service.test.ts`;

export const READ_MUTANTS: readonly Mutant[] = [
  {
    name: "read-without-quorum",
    breaks: "one member's response confirms a read",
    file: `${CORE}/read-only.ts`,
    find: "const confirmed = Math.min(jointCommittedIndex(voters, this.#acked), this.lastPosition);",
    replace: "const confirmed = this.lastPosition;",
    simulation: "raft",
  },
  {
    name: "read-by-old-answer",
    breaks: "a response to a heartbeat from before a read confirms the read",
    file: `${CORE}/responses.ts`,
    find: "raft.readOnly.acknowledge(from, readPosition);",
    replace: "raft.readOnly.acknowledge(from, raft.readOnly.lastPosition);",
    simulation: "raft",
  },
  {
    name: "read-before-own-commit",
    breaks: "a new leader confirms reads before it knows the commit index",
    file: `${CORE}/reads.ts`,
    find: "if (hasCommittedInTerm(raft)) acceptRead(raft, request);",
    replace: "if (raft.term > 0) acceptRead(raft, request);",
    simulation: "raft",
  },
  {
    name: "read-at-later-index",
    breaks: "a read index is the applied index, which may be below the commit index",
    file: `${CORE}/reads.ts`,
    find: "const read: PendingRead = { from, context, index: raft.log.committed };",
    replace: "const read: PendingRead = { from, context, index: raft.applying.applied };",
    simulation: "raft",
  },
  {
    name: "reads-stuck-after-removal",
    breaks: "a read that waits for a member is not confirmed when that member is removed",
    file: `${CORE}/membership.ts`,
    find: "  answerConfirmedReads(raft);\n",
    replace: "",
  },
  {
    name: "read-by-any-request",
    breaks: "a follower's request confirms a read although the two are no quorum",
    file: `${CORE}/reads.ts`,
    find: "(id === from && term === raft.term)",
    replace: "(from !== raft.id && term === raft.term)",
    simulation: "raft",
  },
  {
    name: "read-by-request-without-term",
    breaks: "a request confirms a read although its sender's term is unknown",
    file: `${CORE}/reads.ts`,
    find: "(id === from && term === raft.term)",
    replace: "id === from",
  },
  {
    name: "read-round-abandoned",
    breaks: "a repeated round makes the older ones void, so that distant nodes serve no read",
    file: `${REPLICA}/read-service.ts`,
    find: "this.#isRetryDue = nowMs",
    replace: "if (nowMs - this.#askedAtMs >= this.#retryMs) this.retryAll();\n    this.#isRetryDue = nowMs",
    tests: ["test/quick/simulation/schedules/distance.test.ts"],
  },
  ...mutantsOf({ file: `${REPLICA}/read-service.ts`, test: ROUNDS_TEST, simulation: "replica" }, [
    ["read-by-older-round", "an answer confirms a newer round", " && round.context <= context"],
    [
      "read-joins-running-round",
      "a read shares a round that began before it",
      "this.#waiting.push(request);",
      "((this.#rounds.at(-1)?.requests ?? this.#waiting) as ReadRequest[]).push(request);",
    ],
  ]),
  ...mutantsOf({ file: `${REPLICA}/read-service.ts`, test: ROUNDS_TEST }, [
    ["read-by-own-round-only", "an answer leaves older rounds open", "context <= context", "context === context"],
    ["read-by-earlier-run", "an answer from before a restart counts", "if (context >= this.#nextContext) return [];"],
    ["read-rounds-unbounded", "unanswered rounds pile up", "this.#rounds.length >= MAX_READ_ROUNDS", "false"],
    ["read-oldest-round-moved", "slow answers find no round", "this.#rounds.pop()", "this.#rounds.shift()"],
    ["read-lost-with-round", "a round beyond the limit loses its reads", "moved?.requests.concat(this.#waiting) ?? "],
    ["read-rounds-outlive-leader", "a new leader is not asked at once", "    this.#rounds = [];\n"],
    ["read-distance-outlives-leader", "a near leader gets more rounds", "this.#spacing = new RoundSpacing();"],
    ["read-repetition-measured", "a lost message counts as distance", "if (round.context === context) this", "this"],
  ]),
  ...mutantsOf({ file: `${REPLICA}/round-spacing.ts`, test: ROUNDS_TEST }, [
    ["read-rounds-overlap-nearby", "near nodes halve their batches", "tripMs < DISTANT_MS", "tripMs < 0"],
    ["read-distance-of-last-round", "load counts as distance", "Math.min(this.#fastestMs, nowMs", "(nowMs"],
    ["read-distance-never-grows", "an old fast round counts for ever", "nowMs >= this.#periodEndMs", "false"],
  ]),
  ...mutantsOf({ file: `${REPLICA}/reads.ts`, test: "test/quick/simulation/schedules/read-rounds.test.ts" }, [
    ["read-round-without-turn", "a round that is due waits for another event", ", this.rounds.deadlineMs"],
  ]),
  ...mutantsOf({ file: `${REPLICA}/read-witnesses.ts`, test: `${REPLICA}/peer-outbox.test.ts` }, [
    [
      "witness-of-newest-round-only",
      "a faster follower is overlooked while several rounds are under way",
      "(this.#ahead.get(from) ?? this.#confirmed)",
      "Math.max(this.#confirmed, ...[...this.#ahead.values()].map((position) => position - 1))",
    ],
  ]),
];
