/**
 * Chooses the followers that a leader asks to confirm its reads. A majority is enough, and each further follower costs
 * two messages and a wake-up. The others are asked at the next tick, and replace a witness that is slower than they are.
 */
import type { ConfState, MsgHeartbeatResp, NodeId } from "@strongroom/raft";

export class ReadWitnesses {
  readonly #confState: () => ConfState;
  /** The voters that answered the last confirmed round first. */
  #witnesses: readonly NodeId[] = [];
  /** The position of that round. */
  #confirmed = 0;
  /** The newest position that each voter has answered, if it is above `#confirmed`. */
  readonly #ahead = new Map<NodeId, number>();

  constructor(confState: () => ConfState) {
    this.#confState = confState;
  }

  /** True if a heartbeat that only confirms reads must go to `peer` at once. */
  includes(peer: NodeId): boolean {
    const { voters, votersOutgoing } = this.#confState();
    const witnesses = this.#witnesses.filter((id) => voters.includes(id));
    const suffice = votersOutgoing.length === 0 && witnesses.length >= Math.floor(voters.length / 2);
    return !suffice || this.#witnesses.includes(peer);
  }

  /** An answer counts for its own round and all older ones: at a distance, several are under way. */
  heard({ from, readPosition }: MsgHeartbeatResp): void {
    const { voters } = this.#confState();
    if (readPosition <= (this.#ahead.get(from) ?? this.#confirmed) || !voters.includes(from)) return;
    this.#ahead.set(from, readPosition);
    if (this.#ahead.size < Math.floor(voters.length / 2)) return;
    this.#witnesses = [...this.#ahead.keys()];
    this.#confirmed = Math.min(...this.#ahead.values());
    for (const [id, position] of this.#ahead) if (position === this.#confirmed) this.#ahead.delete(id);
  }
}
