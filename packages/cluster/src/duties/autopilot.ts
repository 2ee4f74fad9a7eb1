/**
 * Manages the membership. Runs in one worker of each node and acts only on the leader's node. It promotes a learner
 * that has been online and caught up for a while, unless an operator demoted it, and removes a member that has been
 * silent for very long, if the operator allows it and enough voters remain.
 */
import { PeriodicDuty, type RuntimeParts } from "@strongroom/runtime";
import { isCaughtUp, type MembershipManager } from "../membership/manager.ts";
import type { ClusterClient } from "../port/cluster-client.ts";
import type { ClusterMember, ClusterStatus } from "../port/cluster-status.ts";

export interface AutopilotOptions {
  readonly intervalMs: number;
}

/** The operator's settings; replicated. */
export interface AutopilotConfig {
  /** Remove members that were silent for `deadServerMs`. */
  readonly cleanupDeadServers: boolean;
  /** A member that has been silent for longer is unhealthy. */
  readonly lastContactMs: number;
  readonly deadServerMs: number;
  /** A member whose log is further behind is unhealthy. */
  readonly maxTrailingLogs: number;
  /** Minimum number of voters that a clean-up leaves. */
  readonly minQuorum: number;
  /** How long a learner must be healthy before it is promoted. */
  readonly stabilizationMs: number;
}

export const DEFAULT_AUTOPILOT: AutopilotOptions = { intervalMs: 1_000 };

export interface AutopilotParts extends RuntimeParts {
  readonly client: Pick<ClusterClient, "status">;
  /** False spares the request for the status. */
  readonly mayLead?: () => boolean;
  readonly manager: Pick<MembershipManager, "promote" | "removePeer">;
  /** The settings in this node's state, read at each check on a leader. */
  readonly config: () => AutopilotConfig;
  /** True if an operator demoted the node. */
  readonly isDemoted: (nodeId: number) => boolean;
}

const CHANGE_TIMEOUT_MS = 5_000;
/** The interval of the checks while a learner waits for its promotion. */
const LEARNER_MS = 200;

export class Autopilot extends PeriodicDuty {
  readonly #parts: AutopilotParts;
  /** When each member became healthy, in monotonic milliseconds. */
  readonly #healthySince = new Map<number, number>();

  constructor(options: AutopilotOptions, parts: AutopilotParts) {
    super({ ...options, timers: parts.timers });
    this.#parts = parts;
  }

  protected override async pass(): Promise<void> {
    const status = this.#parts.mayLead?.() === false ? undefined : await this.#parts.client.status();
    if (status?.state === "leader") await this.#tend(status);
    else this.#healthySince.clear();
  }

  /** The leader changed, or the node is being sealed: the next check starts over. */
  protected override failed(error: Error): void {
    this.#parts.logger.warn("the membership could not be checked; retrying", { error });
    this.#healthySince.clear();
  }

  async #tend(status: ClusterStatus): Promise<void> {
    const nowMs = this.#parts.clock.monotonicMs();
    const config = this.#parts.config();
    for (const member of status.members) {
      if (!isCaughtUp(member, status)) this.#healthySince.delete(member.nodeId);
      else if (!this.#healthySince.has(member.nodeId)) this.#healthySince.set(member.nodeId, nowMs);
    }
    const options = { deadlineMs: nowMs + CHANGE_TIMEOUT_MS, signal: this.signal };
    const learners = status.members.filter(({ voter, nodeId }) => !voter && !this.#parts.isDemoted(nodeId));
    if (learners.length > 0) this.lookIn(LEARNER_MS);
    const ready = learners.find(
      ({ nodeId }) => nowMs - (this.#healthySince.get(nodeId) ?? nowMs) >= config.stabilizationMs,
    );
    if (ready !== undefined) {
      this.#healthySince.delete(ready.nodeId);
      await this.#parts.manager.promote(ready.nodeId, options);
      this.#parts.logger.info("a learner has caught up and was promoted to voter", { node: ready.nodeId });
      return;
    }
    const dead = config.cleanupDeadServers ? removable(status, config) : undefined;
    if (dead === undefined) return;
    await this.#parts.manager.removePeer(dead.nodeId, options);
    this.#parts.logger.warn("removed a member that was silent for too long; it can only rejoin with a new id", {
      node: dead.nodeId,
      silentMs: Math.round(dead.lastContactMs),
    });
  }
}

/** A member that may be removed: silent for too long, and enough voters remain, with a majority of them online. */
function removable({ members }: ClusterStatus, config: AutopilotConfig): ClusterMember | undefined {
  const dead = members.find(({ leader, lastContactMs }) => !leader && lastContactMs >= config.deadServerMs);
  if (dead === undefined || !dead.voter) return dead;
  return members.filter(({ voter }) => voter).length - 1 >= config.minQuorum ? dead : undefined;
}
