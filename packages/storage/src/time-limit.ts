/** Limits for work that waits for other nodes. They grow with the distance that the cluster is configured for. */

/** The times that follow from a node's `heartbeat_interval` and `election_timeout`. */
export interface ClusterTimings {
  /** The longest round trip between two nodes that these settings are meant for. */
  readonly roundTripMs: number;
  /** After this long without a leader that responds, requests fail instead of waiting for one. */
  readonly patienceMs: number;
}

/**
 * A read or a commit on a follower takes two round trips. A call to another node takes one, and four more if it has to
 * open a connection.
 */
export interface TimeLimit {
  readonly leastMs: number;
  readonly roundTrips: number;
}

/** The time for the limit's round trips, or its least time if that is longer. */
export function limitMs({ leastMs, roundTrips }: TimeLimit, timings: Pick<ClusterTimings, "roundTripMs">): number {
  return Math.max(leastMs, roundTrips * timings.roundTripMs);
}
