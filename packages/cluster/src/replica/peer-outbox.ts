/**
 * The messages to send at the end of the turn, one batch a peer. Sending costs more than all the work around it, so three
 * kinds wait for the next message to their peer or for the next tick. Raft acknowledges every new commit index, and an
 * acknowledgement that repeats the previous one matters only if that was lost. A heartbeat for reads is urgent only for
 * a majority, and a new commit index only for a node on which something waits.
 */
import type { MsgAppResp, NodeId } from "@strongroom/raft";
import type { PeerMessage } from "../transport/message.ts";
import type { CommitNotices } from "./commit-notices.ts";
import type { Effect } from "./effects.ts";
import type { ReadWitnesses } from "./read-witnesses.ts";

export class PeerOutbox {
  readonly #witnesses: ReadWitnesses | undefined;
  readonly #notices: CommitNotices | undefined;
  readonly #messages = new Map<NodeId, PeerMessage[]>();
  /** The newest acknowledgement to each peer; one of an older term or index is no longer needed. */
  readonly #sent = new Map<NodeId, MsgAppResp>();
  /** The deferred messages to each peer: the newest of each type, which makes the earlier ones unnecessary. */
  readonly #late = new Map<NodeId, PeerMessage[]>();
  /** True in a turn with a tick, whose heartbeats are regular ones. */
  #ticked = false;

  /** Without `witnesses` no heartbeat waits, and without `notices` no append. */
  constructor(witnesses?: ReadWitnesses, notices?: CommitNotices) {
    this.#notices = notices;
    this.#witnesses = witnesses;
  }

  post(to: NodeId, message: PeerMessage): void {
    const canWait = this.#canWait(to, message);
    if (message.type === "MsgAppResp" && !message.reject) this.#sent.set(to, message);
    const list = this.#messages.get(to);
    if (list !== undefined) {
      list.push(message);
      return;
    }
    const supersedes = canWait || message.type === "MsgApp";
    const late = this.#late.get(to)?.filter(({ type }) => !supersedes || type !== message.type) ?? [];
    this.#late.delete(to);
    late.push(message);
    (canWait ? this.#late : this.#messages).set(to, late);
  }

  /** Notes a message from a peer. */
  heard(from: NodeId, message: PeerMessage): void {
    this.#notices?.heard(from, message);
    if (message.type === "MsgHeartbeatResp") this.#witnesses?.heard(message);
  }

  /** At a tick, deferred messages go out with this turn. (A peer with a deferred message has no others yet.) */
  tick(): void {
    this.#ticked = true;
    for (const [to, messages] of this.#late) this.#messages.set(to, messages);
    this.#late.clear();
  }

  /** All messages except the deferred ones, ordered by peer id. */
  drain(): Effect[] {
    const effects = [...this.#messages]
      .sort(([a], [b]) => a - b)
      .map(([to, messages]): Effect => ({ type: "send", to, messages }));
    this.#messages.clear();
    this.#ticked = false;
    return effects;
  }

  #canWait(to: NodeId, message: PeerMessage): boolean {
    if (message.type === "MsgApp") return this.#notices?.canWait(message) === true;
    if (message.type === "MsgHeartbeat") {
      return message.readPosition > 0 && !this.#ticked && this.#witnesses?.includes(to) === false;
    }
    if (message.type !== "MsgAppResp" || message.reject) return false;
    const previous = this.#sent.get(to);
    return previous?.term === message.term && previous.index === message.index;
  }
}
