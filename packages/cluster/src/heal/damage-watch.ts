/**
 * Decides when a running node with a damaged table stops to replace it: as soon as a member could send the state. Until
 * then the node keeps its table and its vote.
 */
import { toNodeId } from "@strongroom/raft";
import { type Logger, PeriodicDuty, type Timers } from "@strongroom/runtime";
import type { ClusterStatus } from "../port/cluster-status.ts";
import type { PeerTransport } from "../transport/transport.ts";
import { requestState } from "./state-request.ts";

export interface DamageWatchParts {
  readonly status: () => ClusterStatus;
  readonly transport: Pick<PeerTransport, "call">;
  /** Called at each check that finds a member with a sound state. */
  readonly onCurable: () => void;
  readonly timers: Timers;
  readonly logger: Logger;
}

const INTERVAL_MS = 500;

export class DamageWatch extends PeriodicDuty {
  readonly #parts: DamageWatchParts;
  #hasWarned = false;

  constructor(parts: DamageWatchParts) {
    super({ intervalMs: INTERVAL_MS, timers: parts.timers });
    this.#parts = parts;
  }

  protected override async pass(): Promise<void> {
    const { status, transport, onCurable } = this.#parts;
    const { dataDamaged, members, nodeId, appliedIndex } = status();
    if (!dataDamaged) return;
    const others = members.filter((member) => member.nodeId !== nodeId && member.online);
    if (others.length === 0) return;
    const request = { leastIndex: appliedIndex, sends: false };
    await Promise.any(others.map((member) => requestState(transport, toNodeId(member.nodeId), request)));
    onCurable();
  }

  protected override failed(error: Error): void {
    if (this.#hasWarned) return;
    this.#hasWarned = true;
    const reasons = error instanceof AggregateError ? error.errors.join("; ") : error.message;
    this.#parts.logger.warn("no member can replace this node's damaged table yet; retrying", { reasons });
  }
}
