/** This node's own read lease: when to ask for one, and what its workers may conclude from it (ADR 57). */
import type { BasicStatus, MsgStorageAppend } from "@strongroom/raft";
import { READ_LEASE_MS, SharedReadLease } from "../port/shared-read-lease.ts";
import type { Instant } from "../state/log-clock.ts";
import { markWrites } from "./mark-writes.ts";

/** One request can be lost without a gap between two leases. */
const RENEW_MS = 200;
/** A holder slows down writes, so a node without reads lets its lease end. */
const IDLE_MS = 2_000;

export class LeaseHolder {
  readonly shared: SharedReadLease = new SharedReadLease();
  /** The unanswered requests, by their read context. */
  readonly #requests = new Map<number, Instant>();
  /** When the newest granted lease was requested; undefined without a lease. */
  #askedAt: Instant | undefined;
  #renewAtMs = Number.NEGATIVE_INFINITY;
  #idleAtMs = Number.NEGATIVE_INFINITY;
  #reads = 0;
  /** True while the workers see a lease. Without one, no entry is decoded. */
  #isMarking = false;

  get isHeld(): boolean {
    return this.#askedAt !== undefined;
  }

  /** When the lease must be renewed or cleared, on the monotonic clock; infinity without a lease. */
  get deadlineMs(): number {
    if (this.#askedAt === undefined) return Number.POSITIVE_INFINITY;
    return this.#renewAtMs < this.#idleAtMs ? this.#renewAtMs : this.#askedAt.monotonicMs + READ_LEASE_MS;
  }

  /** Notes that this node has had a read. */
  used(nowMs: number): void {
    this.#idleAtMs = nowMs + IDLE_MS;
  }

  /** True once for each request that is due. */
  takeRenewal(nowMs: number): boolean {
    if (nowMs < this.#renewAtMs) return false;
    const { reads } = this.shared;
    if (reads !== this.#reads) this.used(nowMs);
    this.#reads = reads;
    if (nowMs >= this.#idleAtMs) {
      this.#idleAtMs = Number.NEGATIVE_INFINITY;
      return false;
    }
    this.#renewAtMs = nowMs + RENEW_MS;
    return true;
  }

  /** Notes a request. `now` must be read before the request is sent. */
  asked(context: number, { monotonicMs, wallMs }: Instant): void {
    for (const [old, askedAt] of this.#requests) if (hasEnded(askedAt, monotonicMs)) this.#requests.delete(old);
    this.#requests.set(context, { monotonicMs, wallMs });
  }

  /** Takes the answer to a read index request, which is a grant if the context is that of a request for a lease. */
  confirmed(context: number): void {
    const askedAt = this.#requests.get(context);
    if (askedAt === undefined) return;
    for (const older of this.#requests.keys()) if (older <= context) this.#requests.delete(older);
    this.#askedAt = askedAt;
  }

  /** Drops the lease, and ignores the grants that are still on their way. */
  drop(): void {
    this.#requests.clear();
    this.#end();
  }

  /** Call it when entries or a snapshot go to the log, which is before they can be acknowledged or committed. */
  appending({ entries, snapshot }: MsgStorageAppend): void {
    if (!this.#isMarking) return;
    if (snapshot !== undefined) this.shared.markAll(snapshot.metadata.index);
    for (const entry of entries) markWrites(this.shared, entry);
  }

  /** Updates the workers' view. Call it before any message that `status` has caused is sent. */
  publish(status: BasicStatus, nowMs: number): void {
    if (this.#askedAt === undefined) return;
    if (hasEnded(this.#askedAt, nowMs)) {
      this.#end();
      return;
    }
    // The entries from before the lease have no marks. They include the recovered log.
    if (!this.#isMarking) this.shared.markAll(status.lastIndex);
    this.#isMarking = true;
    const decidesCommits = status.state === "StateLeader" && status.committedInTerm;
    this.shared.set(this.#askedAt, decidesCommits ? status.commit : status.lastIndex);
  }

  #end(): void {
    this.#askedAt = undefined;
    this.#isMarking = false;
    this.shared.clear();
  }
}

function hasEnded(askedAt: Instant, nowMs: number): boolean {
  return nowMs >= askedAt.monotonicMs + READ_LEASE_MS;
}
