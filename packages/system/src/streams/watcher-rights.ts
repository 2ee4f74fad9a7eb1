/**
 * A watch skips the changes that its token may not read, so it sends a resync whenever that token's rights change: by a
 * policy, a group, an entity's metadata or a new login. Its revisions end in a digest of the rights, so that any node also
 * notices a change between two connections.
 */
import { createHash } from "node:crypto";
import type { CoreServices } from "@strongroom/core/endpoint";
import { type FeedEvent, resyncCounter } from "@strongroom/core/feed";
import type { WithAccess } from "@strongroom/core/streams";
import type { CompiledAcl } from "@strongroom/policy";

type Services = Pick<CoreServices, "dependencies" | "feed">;
type Subscription = Parameters<Services["feed"]["subscribe"]>[0];

const REASON = "the token's rights have changed";
const WITH_RIGHTS = /^([0-9a-f]{20}-[0-9a-f]{8})-([0-9a-f]{8})$/;
const digests = new WeakMap<CompiledAcl, string>();

export class WatcherRights {
  /** Every decision of the stream must go through this, so that none is made with rights that went unnoticed. */
  readonly withAccess: WithAccess;
  #digest: string;
  #hasChanged = false;

  /** Throws like `withAccess`. */
  constructor(withAccess: WithAccess) {
    this.#digest = withAccess(digestOf);
    this.withAccess = (decide) =>
      withAccess((acl, tx, bearer) => {
        const digest = digestOf(acl);
        this.#hasChanged ||= digest !== this.#digest;
        this.#digest = digest;
        return decide(acl, tx, bearer);
      });
  }

  /** Works like the feed's `subscribe`. */
  async subscribe(
    { feed, dependencies }: Services,
    subscription: Subscription,
  ): Promise<(signal: AbortSignal) => AsyncIterable<FeedEvent>> {
    const [, after = subscription.after, earlier] = WITH_RIGHTS.exec(subscription.after) ?? [];
    this.#hasChanged ||= earlier !== undefined && earlier !== this.#digest;
    const events = await feed.subscribe({ ...subscription, after });
    const resyncs = resyncCounter(dependencies.metrics);
    return (signal) => this.#follow(events(signal), () => resyncs.add());
  }

  async *#follow(events: AsyncIterable<FeedEvent>, count: () => void): AsyncGenerator<FeedEvent> {
    /** A revision names the rights of the last resync, because the client has read its secrets with those. */
    let announced = `-${this.#digest}`;
    for await (const event of events) {
      if (event.type !== "bookmark" || !this.#hasChanged) yield { ...event, revision: event.revision + announced };
      if (!this.#hasChanged) continue;
      this.#hasChanged = false;
      announced = `-${this.#digest}`;
      count();
      yield { type: "resync", revision: event.revision + announced, reason: REASON };
    }
  }
}

function digestOf(acl: CompiledAcl): string {
  return digests.getOrInsertComputed(acl, () => createHash("sha256").update(acl.describe()).digest("hex").slice(0, 8));
}
