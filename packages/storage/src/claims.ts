/**
 * Fairness between workers and nodes (ADR 23). A transaction on a distant node can lose the race for a row every time.
 * After a few losses it commits a claim on the row, and younger transactions that would change the row wait, on every
 * node, until the claim is released or has lapsed. Claims only delay: the guards alone decide what commits.
 */
import { ByteReader, ByteWriter, StrongroomError } from "@strongroom/runtime";
import type { CommandDraft, Mutation } from "./command.ts";
import { commandBytes } from "./command-codec.ts";
import { compareKeys, KEY_KIND, makeKey, mapKey, prefixRange } from "./keys.ts";
import { LIMITS } from "./limits.ts";
import type { Row } from "./row.ts";
import type { Invalidation, ReplicatedStore, SnapshotReader, WaitOptions } from "./store.ts";
import { limitMs, type TimeLimit } from "./time-limit.ts";

/** The longest life of a claim, and the longest time that one transaction waits for the claims of others. */
export const LONGEST_CLAIM: TimeLimit = { leastMs: 3_000, roundTrips: 10 };
const MIN_CLAIM_MS = 100;
/** A claim lasts for this many attempts: its own commit, the next attempt, and a margin. */
const CLAIMED_ATTEMPTS = 6;
const SWEPT_PER_CLAIM = 64;
const KNOWN_CLAIMS = 1024;

/** The kind and the claimant's age. The claimed key follows. */
const HEADER_BYTES = 7;
const ALL_CLAIMS = prefixRange(Uint8Array.of(KEY_KIND.claim));

/** The row of a claim that may exist. */
interface SeenClaim {
  readonly key: Uint8Array;
  /** The log index of the row's last change. */
  readonly index: number;
  /** The `mapKey` of the claimed row. */
  readonly claimed: string;
  readonly age: number;
}

/** The claims that one worker knows. The age of a transaction is the applied index of its first snapshot. */
export class Claims {
  readonly #store: ReplicatedStore;
  readonly #seen = new Map<string, SeenClaim>();
  readonly #waiting = new Set<() => void>();

  constructor(store: ReplicatedStore) {
    this.#store = store;
    store.onInvalidation((event) => this.#onInvalidation(event));
  }

  /**
   * Claims the rows of `keys` for a transaction whose last attempt took `attemptMs`. Returns the keys of the claims,
   * for `release`. A claim that cannot be committed is no error.
   */
  async claim(
    keys: readonly Uint8Array[],
    { age, attemptMs }: { readonly age: number; readonly attemptMs: number },
    wait: WaitOptions,
  ): Promise<readonly Uint8Array[]> {
    const store = this.#store;
    const lifeMs = Math.min(limitMs(LONGEST_CLAIM, store.timings), MIN_CLAIM_MS + CLAIMED_ATTEMPTS * attemptMs);
    const value = new ByteWriter(6).u48(Math.ceil(store.logTimeMs() + lifeMs)).finish();
    const rows = keys
      .filter(({ length }) => HEADER_BYTES + length <= LIMITS.keyBytes)
      .map((key) => makeKey(KEY_KIND.claim, new ByteWriter(6).u48(age).finish(), key));
    const mutations = new Map<string, Mutation>();
    for (const key of await this.#lapsed()) mutations.set(mapKey(key), { kind: "delete", key });
    for (const key of rows) mutations.set(mapKey(key), { kind: "put", key, term: 0, value });
    await this.#commit([...mutations.values()], wait);
    return rows;
  }

  /** Deletes claims. If that fails they lapse, and the next claim of any transaction deletes them. */
  release(rows: readonly Uint8Array[]): Promise<void> {
    const deadlineMs = this.#store.clock.monotonicMs() + limitMs(LONGEST_CLAIM, this.#store.timings);
    return this.#commit(deletionsOf(rows), { deadlineMs });
  }

  /** The time for which an older transaction still claims a row that `draft` changes; 0 if none does. */
  claimedForMs({ mutations }: CommandDraft, age: number): number {
    if (this.#seen.size === 0) return 0;
    const changed = new Set(mutations.map(({ key }) => mapKey(key)));
    return this.#read((state) => {
      let longestMs = 0;
      for (const [id, claim] of this.#seen) {
        if (state.appliedIndex < claim.index) continue;
        const leftMs = untilMsOf(state.get(claim.key)) - this.#store.logTimeMs();
        if (leftMs <= 0) this.#seen.delete(id);
        else if (claim.age < age && changed.has(claim.claimed)) longestMs = Math.max(longestMs, leftMs);
      }
      return longestMs;
    });
  }

  /** Resolves at the next change of a claim, after `waitMs`, or when `signal` is aborted. */
  changed(waitMs: number, signal: AbortSignal | undefined): Promise<void> {
    return new Promise((resolve) => {
      const done = (): void => {
        cancel();
        unsubscribe();
        this.#waiting.delete(done);
        signal?.removeEventListener("abort", done);
        resolve();
      };
      const cancel = this.#store.timers.after(waitMs, done);
      // The constructor's listener does the work. This one only makes the release of a claim arrive at once.
      const unsubscribe = this.#store.onInvalidation(() => {}, "awaited");
      signal?.addEventListener("abort", done);
      this.#waiting.add(done);
    });
  }

  #onInvalidation(event: Invalidation): void {
    if (event.type === "all") return;
    for (const changed of event.keys) {
      if (changed[0] !== KEY_KIND.claim) continue;
      const key = Uint8Array.from(changed);
      const id = mapKey(key);
      this.#seen.delete(id);
      this.#seen.set(id, {
        key,
        index: event.index,
        claimed: id.slice(HEADER_BYTES),
        age: new ByteReader(key, 1).u48(),
      });
      // A worker that writes nothing never looks at the claims, which is what otherwise removes them.
      if (this.#seen.size > KNOWN_CLAIMS) this.#seen.delete(this.#seen.keys().next().value as string);
      for (const done of this.#waiting) done();
    }
  }

  /** The claims of transactions that could not release them. */
  async #lapsed(): Promise<readonly Uint8Array[]> {
    await using rows = this.#read((state) => state.iterate(ALL_CLAIMS));
    const nowMs = this.#store.logTimeMs();
    return (await rows.next(SWEPT_PER_CLAIM)).filter(({ row }) => untilMsOf(row) <= nowMs).map(({ key }) => key);
  }

  async #commit(mutations: readonly Mutation[], wait: WaitOptions): Promise<void> {
    if (mutations.length === 0) return;
    try {
      await this.#store.commit(
        { guards: [], mutations: mutations.toSorted((a, b) => compareKeys(a.key, b.key)) },
        wait,
      );
    } catch (error) {
      // An unknown outcome of a claim must not be reported as that of the transaction.
      if (!(error instanceof StrongroomError)) throw error;
    }
  }

  #read<T>(read: (state: SnapshotReader) => T): T {
    using state = this.#store.localSnapshot();
    return read(state);
  }
}

/** Returns a command that also deletes the claims; undefined if that could exceed a limit. */
export function withRelease(draft: CommandDraft, rows: readonly Uint8Array[]): CommandDraft | undefined {
  const release = deletionsOf(rows);
  const mutations = [...draft.mutations, ...release];
  const bytes = commandBytes(draft) + commandBytes({ guards: [], mutations: release });
  return mutations.length <= LIMITS.mutations && bytes <= LIMITS.commandBytes ? { ...draft, mutations } : undefined;
}

function deletionsOf(rows: readonly Uint8Array[]): readonly Mutation[] {
  return rows.map((key) => ({ kind: "delete", key }));
}

/** The log time at which a claim lapses. */
function untilMsOf(row: Row | undefined): number {
  return row === undefined ? 0 : new ByteReader(row.value).u48();
}
