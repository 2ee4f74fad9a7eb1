/** Chooses the successor of a leader. */
import type { NodeId, Status } from "@strongroom/raft";

/** The active voter with the most advanced log among those that `suits` accepts; never `leader` itself. */
export function successor(status: Status, suits: (id: NodeId) => boolean): NodeId | undefined {
  return mostAdvanced(status, (id) => status.progress.get(id)?.recentActive === true && suits(id));
}

/**
 * The successor for a step-down, which is not repeated if there is none. Raft forgets once in an election timeout which
 * voters are active, and learns it again a round trip later. Meanwhile those that are online count.
 */
export function successorNow(status: Status, isOnline: (id: NodeId) => boolean): NodeId | undefined {
  return successor(status, () => true) ?? mostAdvanced(status, isOnline);
}

function mostAdvanced(status: Status, suits: (id: NodeId) => boolean): NodeId | undefined {
  let best: NodeId | undefined;
  let bestMatch = -1;
  for (const id of status.conf.voters) {
    const progress = status.progress.get(id);
    if (id === status.id || progress === undefined || !suits(id) || progress.match <= bestMatch) continue;
    best = id;
    bestMatch = progress.match;
  }
  return best;
}
