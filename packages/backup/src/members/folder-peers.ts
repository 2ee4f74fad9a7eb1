/** Calls the other members about their backup folders. A member that is slow or away holds up no write. */
import { asError, type Clock, type Timers, untilAborted } from "@strongroom/runtime";
import { BackupStoreError } from "../store/backup-store.ts";
import {
  type CallType,
  decodeMessage,
  encodeMessage,
  type FolderCall,
  type FolderPlace,
  type MemberLink,
  type Replies,
  type Reply,
} from "./folder-calls.ts";

export interface FolderPeersParts {
  readonly link: MemberLink;
  readonly clock: Pick<Clock, "monotonicMs">;
  readonly timers: Pick<Timers, "after">;
}

/** Another member has not answered, or has refused. */
export class MemberAwayError extends BackupStoreError {}

const CALL_MS = 15_000;
/** After a call has timed out, the member is left out for this time. */
const REST_MS = 30_000;
/** The longest wait for the members to follow a write or a removal. */
const FOLLOW_MS = 1_000;
/** A late member gets no more calls than these at a time. */
const LATE_CALLS_MAX = 8;

interface Peer {
  restsUntilMs: number;
  /** The number of unanswered calls of `tell`. */
  pending: number;
  /** One of those has taken longer than `FOLLOW_MS`. */
  isLate: boolean;
  /** It may not know of a change here. That holds at first too, since this node may have died before it told of one. */
  hasMissed: boolean;
}

export class FolderPeers {
  readonly #parts: FolderPeersParts;
  readonly #peers = new Map<number, Peer>();

  constructor(parts: FolderPeersParts) {
    this.#parts = parts;
  }

  /** Never rejects: a node that knows of no other member still has its own folder. */
  others(): Promise<readonly number[]> {
    return this.#parts.link.others().catch(() => []);
  }

  /** Throws `MemberAwayError`, or the reason of `signal`. */
  async ask<Type extends CallType>(
    nodeId: number,
    call: FolderCall<Type> & { readonly type: Type },
    signal: AbortSignal,
  ): Promise<Reply<Type>> {
    signal.throwIfAborted();
    return decodeMessage<Replies[Type]>(await untilAborted(this.#send(nodeId, call), signal));
  }

  /** Has all members follow a change, and waits briefly for them. Never rejects. */
  async tell(call: FolderCall<"copy" | "remove">): Promise<void> {
    const others = await this.others();
    for (const [nodeId, peer] of this.#peers) peer.hasMissed ||= !others.includes(nodeId);
    await Promise.all(others.map((nodeId) => this.#tellOne(nodeId, call)));
  }

  /** Tells each of `others` that has missed a change of that, without waiting for the next change. Never rejects. */
  async remind(others: readonly number[], place: FolderPlace): Promise<void> {
    const behind = others.filter((nodeId) => this.#peer(nodeId).hasMissed && this.#peer(nodeId).pending === 0);
    await Promise.all(behind.map((nodeId) => this.#tellOne(nodeId, { type: "folders", place })));
  }

  /** The names in a member's folder that sort after `after`, ascending. Throws like `ask`. */
  async *names(nodeId: number, place: FolderPlace, after: string, signal: AbortSignal): AsyncGenerator<string> {
    for (let last: string | undefined = after; last !== undefined; ) {
      const page: Reply<"names"> = await this.ask(nodeId, { type: "names", place, after: last }, signal);
      yield* page.names;
      last = page.isLast ? undefined : page.names.at(-1);
    }
  }

  /** Returns a member's file, or undefined if it lacks it. Both throw like `ask`. */
  async open(
    nodeId: number,
    { place, name }: { readonly place: FolderPlace; readonly name: string },
    signal: AbortSignal,
  ): Promise<AsyncIterable<Uint8Array> | undefined> {
    const partAt = (offset: number) => this.ask(nodeId, { type: "read", place, name, offset }, signal);
    const first = await partAt(0);
    if (first.bytes === null) return undefined;
    async function* parts(bytes: number): AsyncGenerator<Uint8Array> {
      yield first.content;
      for (let offset = first.content.length; offset < bytes; ) {
        const next = await partAt(offset);
        if (next.bytes !== bytes || next.content.length === 0)
          throw new MemberAwayError(`node ${nodeId} has lost ${name} while it was being read`);
        offset += next.content.length;
        yield next.content;
      }
    }
    return parts(first.bytes);
  }

  async #tellOne(nodeId: number, call: FolderCall): Promise<void> {
    const peer = this.#peer(nodeId);
    if (peer.isLate && peer.pending >= LATE_CALLS_MAX) {
      peer.hasMissed = true;
      return;
    }
    const { hasMissed } = peer;
    peer.hasMissed = false;
    peer.pending++;
    const answered = this.#send(nodeId, { ...call, hasMissed })
      .catch(() => {
        peer.hasMissed = true;
      })
      .finally(() => {
        if (--peer.pending === 0) peer.isLate = false;
      });
    if (peer.isLate) return;
    const waited = Promise.withResolvers<void>();
    const cancel = this.#parts.timers.after(FOLLOW_MS, () => {
      peer.isLate = true;
      waited.resolve();
    });
    await Promise.race([answered, waited.promise]);
    cancel();
  }

  async #send(nodeId: number, call: object): Promise<Uint8Array> {
    const { link, clock } = this.#parts;
    const [peer, startMs] = [this.#peer(nodeId), clock.monotonicMs()];
    if (startMs < peer.restsUntilMs) throw new MemberAwayError(`node ${nodeId} does not answer`);
    try {
      return await link.call(nodeId, encodeMessage(call), CALL_MS);
    } catch (cause) {
      if (clock.monotonicMs() - startMs > CALL_MS / 2) peer.restsUntilMs = clock.monotonicMs() + REST_MS;
      throw new MemberAwayError(`node ${nodeId} cannot use its backup folder: ${asError(cause).message}`, { cause });
    }
  }

  #peer(nodeId: number): Peer {
    const fresh = { restsUntilMs: Number.NEGATIVE_INFINITY, pending: 0, isLate: false, hasMissed: true };
    return this.#peers.getOrInsert(nodeId, fresh);
  }
}

/** For `catch`: passes on all errors but those of a member that is away. */
export function unlessAway(error: unknown): undefined {
  if (error instanceof MemberAwayError) return undefined;
  throw error;
}
