/**
 * Chooses the followers that a leader asks to confirm its reads. A majority is enough, and each further follower costs
 * two messages and a wake-up. The others are asked at the next tick, and replace a witness that is slower than they are.
 */
import type { ConfState, MsgHeartbeatResp, NodeId } from "@strongroom/raft";

export class ReadWitnesses {
  readonly #confState: () => ConfState;
  /** The voters that answered the last confirmed round first. */
  #witnesses: readonly NodeId[] = [];
  #position = 0;
  /** The voters that have answered the round at `#position`, in order. */
  #answered: NodeId[] = [];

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

  heard({ from, readPosition }: MsgHeartbeatResp): void {
    const { voters } = this.#confState();
    if (readPosition === 0 || readPosition < this.#position || !voters.includes(from)) return;
    if (readPosition > this.#position) [this.#position, this.#answered] = [readPosition, []];
    if (this.#answered.includes(from)) return;
    if (this.#answered.push(from) === Math.floor(voters.length / 2)) this.#witnesses = [...this.#answered];
  }
}
