/** The two timers of a node, counted in ticks: the election timeout, and a leader's heartbeat. */

import { campaign } from "./election.ts";
import { NO_NODE } from "./entry.ts";
import type { Raft } from "./raft.ts";
import { broadcastHeartbeat } from "./replicate.ts";
import * as trace from "./trace.ts";

/** Advances the clock by one tick. */
export function tick(raft: Raft): void {
  const { electionTicks, heartbeatTicks } = raft.config;
  const led = raft.leads;
  const timeout = led ? electionTicks : raft.randomizedElectionTicks;
  if (++raft.electionElapsed >= timeout && (led || raft.promotable)) {
    raft.electionElapsed = 0;
    if (led) reviewLeadership(raft);
    else campaign(raft);
  }
  if (raft.leads && ++raft.heartbeatElapsed >= heartbeatTicks) {
    raft.heartbeatElapsed = 0;
    broadcastHeartbeat(raft, true);
  }
}

/** The number of ticks up to the first that does more than count; at least 1. */
export function ticksUntilDue(raft: Raft): number {
  const { electionTicks, heartbeatTicks } = raft.config;
  if (!raft.leads) return Math.max(1, raft.randomizedElectionTicks - raft.electionElapsed);
  return Math.min(electionTicks - raft.electionElapsed, heartbeatTicks - raft.heartbeatElapsed);
}

/** A leader without responses from a quorum steps down, so that its clients look for another (Raft thesis §6.2). */
export function checkQuorum(raft: Raft): void {
  if (raft.tracker.quorumActive()) {
    for (const [id, member] of raft.tracker.progress) member.recentActive = id === raft.id;
    return;
  }
  trace.quorumLost(raft);
  raft.becomeFollower(raft.term, NO_NODE);
}

function reviewLeadership(raft: Raft): void {
  // A successor has had a whole election timeout to take over (Raft thesis §3.10).
  raft.leaderTransferee = NO_NODE;
  if (raft.config.checkQuorum) checkQuorum(raft);
}
