/**
 * Limits the memory for the bodies of unfinished requests, for all workers of a node together. Each worker counts in
 * its own slot of shared memory, so a worker that exits leaves no count behind.
 */
import { crc32 } from "node:zlib";
import { LogicalError } from "@strongroom/logical";
import { assert } from "@strongroom/runtime";
import { SMALL_BODY_BYTES } from "./http/limits.ts";

/** Share of the limit that only small bodies can use, so that large bodies cannot block logins and short writes. */
const SMALL_SHARE = 0.25;
/**
 * The large bodies of one token may occupy this many times the memory that stays free for others. So one token gets
 * three quarters, and several tokens together still leave a rest.
 */
const TOKEN_TO_FREE = 3;
/** The same for all tokens of a tenant together, which get seven eighths. */
const TENANT_TO_FREE = 7;
/** The number of counters for tokens if the workers share none. */
const OWN_TOKEN_COUNTERS = 1024;

export interface BodyMemoryOptions {
  /** Shared by the workers: 4 bytes for each slot, initially zero. */
  readonly counts: SharedArrayBuffer;
  /**
   * Shared too: the same number of 4-byte counters for each slot. A hash assigns tokens to them, so a few tokens have one
   * share together. Without it, each worker counts tokens alone.
   */
  readonly tokenCounts?: SharedArrayBuffer;
  /** Slot of this worker; no other running worker uses it. */
  readonly slot: number;
  /** Less than 2 GiB. */
  readonly limitBytes: number;
}

interface Share {
  /** Even for a token and odd for a tenant, so that a token never has its tenant's counter. */
  readonly hash: number;
  readonly heldToFree: number;
}

export class BodyMemory {
  readonly #counts: Int32Array;
  readonly #tokenCounts: Int32Array;
  readonly #countersOfSlot: number;
  readonly #slot: number;
  readonly #limitBytes: number;

  constructor({ counts, tokenCounts, slot, limitBytes }: BodyMemoryOptions) {
    assert(limitBytes < 2 ** 31, "the bytes of all bodies fit into a slot");
    this.#counts = new Int32Array(counts);
    this.#slot = slot;
    this.#limitBytes = limitBytes;
    this.#tokenCounts = tokenCounts
      ? new Int32Array(tokenCounts)
      : new Int32Array(this.#counts.length * OWN_TOKEN_COUNTERS);
    this.#countersOfSlot = this.#tokenCounts.length / this.#counts.length;
    Atomics.store(this.#counts, slot, 0);
    this.#tokenCounts.fill(0, slot * this.#countersOfSlot, (slot + 1) * this.#countersOfSlot);
  }

  /** Starts the count for one request. */
  hold(token: Uint8Array | string = ""): BodyHold {
    return new BodyHold(this, token);
  }

  /** Adds `bytes`, which may be negative, to a counter. Returns false if its token or tenant is then above its share. */
  countFor({ hash, heldToFree }: Share, bytes: number): boolean {
    const [counts, step] = [this.#tokenCounts, this.#countersOfSlot];
    Atomics.add(counts, this.#slot * step + (hash % step), bytes);
    let held = 0;
    for (let at = hash % step; at < counts.length; at += step) held += Atomics.load(counts, at);
    return held <= heldToFree * (this.#limitBytes * (1 - SMALL_SHARE) - this.usedBytes);
  }

  /**
   * Counts `bytes` more of a body that is then `total` long. Returns false and counts nothing if that exceeds the
   * limit.
   */
  take(bytes: number, total: number): boolean {
    Atomics.add(this.#counts, this.#slot, bytes);
    const limit = total <= SMALL_BODY_BYTES ? this.#limitBytes : this.#limitBytes * (1 - SMALL_SHARE);
    if (this.usedBytes <= limit) return true;
    this.give(bytes);
    return false;
  }

  give(bytes: number): void {
    Atomics.sub(this.#counts, this.#slot, bytes);
  }

  /** Sum over all workers of the node. */
  get usedBytes(): number {
    let used = 0;
    for (let slot = 0; slot < this.#counts.length; slot++) used += Atomics.load(this.#counts, slot);
    return used;
  }
}

/** Memory that the body of one request occupies until the response is sent. */
export class BodyHold {
  readonly #memory: BodyMemory;
  readonly #token: Uint8Array | string;
  #bytes = 0;
  /** The shares that a large body counts in, and its bytes there. */
  readonly #shares: Share[] = [];
  #counted = 0;
  #hasTokenShare = false;

  constructor(memory: BodyMemory, token: Uint8Array | string) {
    this.#memory = memory;
    this.#token = token;
  }

  /** Returns false if the bodies of the node, the tenant or the token occupy too much memory. The request must then end. */
  take(bytes: number): boolean {
    if (!this.#memory.take(bytes, this.#bytes + bytes)) return false;
    this.#bytes += bytes;
    if (this.#bytes <= SMALL_BODY_BYTES) return true;
    if (!this.#hasTokenShare) this.#join({ hash: 2 * crc32(this.#token), heldToFree: TOKEN_TO_FREE });
    this.#hasTokenShare = true;
    const uncounted = this.#bytes - this.#counted;
    this.#counted = this.#bytes;
    return this.#shares.map((share) => this.#memory.countFor(share, uncounted)).every(Boolean);
  }

  /** Counts a large body for its token's tenant too. Call it once, when the token was checked. */
  chargeTo(tenant: string): void {
    this.#join({ hash: 2 * crc32(tenant) + 1, heldToFree: TENANT_TO_FREE });
  }

  #join(share: Share): void {
    this.#shares.push(share);
    this.#memory.countFor(share, this.#counted);
  }

  /** Idempotent. */
  release(): void {
    if (this.#bytes > 0) this.#memory.give(this.#bytes);
    if (this.#counted > 0) for (const share of this.#shares) this.#memory.countFor(share, -this.#counted);
    this.#bytes = 0;
    this.#counted = 0;
  }
}

/** The error for a body that does not fit. */
export function bodiesFull(): LogicalError {
  return new LogicalError("overloaded", "this node is reading too many large requests; try again in a moment");
}
