/**
 * Decides whether a follower gets a message only for a new commit index. Without one, it learns the index from the next
 * entry or heartbeat. That saves it a wake-up for each lone write, and is right while nothing on that node waits: it has
 * no watches, and has had no writes or reads lately. Reads alone need no notice while later entries are in flight: more
 * messages will follow, and the answer to a request for a read index brings the notice along.
 */
import type { MsgApp, NodeId } from "@strongroom/raft";
import type { PeerMessage } from "../transport/message.ts";

export interface CommitNoticesParts {
  readonly nowMs: () => number;
  /** False only if the peer has reported that nothing there waits for the writes of other nodes. */
  readonly isWatched: (peer: NodeId) => boolean;
}

/** A node is likely to get another request for this long. A write on an old state would conflict and run again. */
const BUSY_MS = 500;

export class CommitNotices {
  readonly #parts: CommitNoticesParts;
  readonly #writesUntilMs = new Map<NodeId, number>();
  readonly #readsUntilMs = new Map<NodeId, number>();
  /** The commit index of the previous append to each peer. */
  readonly #commits = new Map<NodeId, number>();
  /** The newest membership change. A node that it removes gets no later message. */
  #membershipIndex = 0;

  constructor(parts: CommitNoticesParts) {
    this.#parts = parts;
  }

  heard(from: NodeId, { type }: PeerMessage): void {
    if (type === "propose") this.#writesUntilMs.set(from, this.#parts.nowMs() + BUSY_MS);
    if (type === "MsgReadIndex" || type === "lease-request")
      this.#readsUntilMs.set(from, this.#parts.nowMs() + BUSY_MS);
  }

  /** True if the append may wait for the next message to its receiver. Call it for every append. */
  canWait({ to, index: sentIndex, commit, entries }: MsgApp): boolean {
    const previous = this.#commits.get(to) ?? commit;
    this.#commits.set(to, commit);
    for (const { type, index } of entries) if (type !== "EntryNormal") this.#membershipIndex = index;
    if (entries.length > 0 || commit <= previous || previous < this.#membershipIndex) return false;
    const nowMs = this.#parts.nowMs();
    if (nowMs < (this.#writesUntilMs.get(to) ?? 0) || this.#parts.isWatched(to)) return false;
    return commit < sentIndex || nowMs >= (this.#readsUntilMs.get(to) ?? 0);
  }
}
