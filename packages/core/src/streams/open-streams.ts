/**
 * The open streams of a worker. A stream outlives the request that authorized it, so its token and policies are checked
 * again before each message, and within a second after something has changed or ended that the last check rested on. These
 * checks read this node's own state, which a read index each second proves to be recent.
 */
import { type Barrier, SealedError } from "@strongroom/barrier";
import { invalid, type JobMemory, type LogicalResponse } from "@strongroom/logical";
import type { CompiledAcl } from "@strongroom/policy";
import { type Cancel, type Gauge, type Metrics, present } from "@strongroom/runtime";
import { type Invalidation, type ReplicatedStore, type Transaction, UnavailableError } from "@strongroom/storage";
import type { Budgets } from "../budgets/budgets.ts";
import { jsonBytes } from "../budgets/json-bytes.ts";
import { type Account, Hold } from "../budgets/pool.ts";
import { SLICE_MS, UPKEEP } from "../budgets/turns.ts";
import { onEnd } from "../common/access-end.ts";
import { enterNamespace } from "../common/namespace.ts";
import { readLocally } from "../common/read-locally.ts";
import { NamespaceNotFoundError, requireAvailable } from "../namespaces/errors.ts";
import type { NamespaceStore } from "../namespaces/namespace-store.ts";
import type { PolicyStore } from "../policies/policy-store.ts";
import { ClosingError } from "../request/errors.ts";
import { type CoreRequest, namespacePrefix } from "../request/request.ts";
import type { Authenticator, Bearer } from "../token/authenticator.ts";
import { AccessBasis, RecentWrites } from "./access-basis.ts";
import { type LiveMessage, LiveStream } from "./live-stream.ts";
import { openStreamsGauge } from "./stream-metrics.ts";

/** Calls `decide` with the token's current permissions, in the request's namespace. Throws if a new request would be refused. */
export type WithAccess = <T>(decide: (acl: CompiledAcl, tx: Transaction, bearer: Bearer) => T) => T;

/** What the source of a stream may draw on the account of its client. */
export interface StreamBudget extends JobMemory {
  /** Resolves at the client's next turn on the CPU. */
  pause(): Promise<void>;
  /** Charges work of about this time. Returns a promise if it must wait for a later turn. */
  take(ms: number): Promise<void> | undefined;
}

interface StreamOptions {
  readonly account: Account;
  /** The number of streams that it counts as (default 1). */
  readonly weight?: number;
  /** Throws the error that ends the stream. It decides by what it reads through `WithAccess`. */
  readonly authorize: () => unknown;
  /** Produces the messages, and ends soon after `signal` is aborted. */
  readonly source: (signal: AbortSignal, budget: StreamBudget) => AsyncIterable<LiveMessage>;
  readonly contentType?: string;
  /** The stream stays open while this node has no leader. */
  readonly outlivesLeader?: true;
}

interface OpenStream {
  readonly options: StreamOptions;
  basis: AccessBasis;
}

interface OpenStreamsParts {
  readonly store: ReplicatedStore;
  readonly barrier: Barrier;
  readonly authenticator: Authenticator;
  readonly policies: PolicyStore;
  readonly namespaces: NamespaceStore;
  readonly budgets: Budgets;
  readonly metrics: Metrics;
}

/** The limit of streams bounds the memory of such messages. */
const SMALL_MESSAGE_BYTES = 4096;
/** The time to send a message. The bookmarks of thousands of streams can fall due together. */
const MESSAGE_MS = 0.05;
const CHECK_MS = 1_000;
const STREAM_CHECK_MS = 0.015;

export class OpenStreams {
  readonly #parts: OpenStreamsParts;
  readonly #gauge: Gauge;
  readonly #open = new Map<LiveStream, OpenStream>();
  readonly #writes = new RecentWrites();
  /** Set during a check whose basis is kept. */
  #recording: AccessBasis | undefined;
  #stopChecking: Cancel | undefined;
  #confirmedMs = 0;
  #isChecking = false;
  #closed = false;

  constructor(parts: OpenStreamsParts) {
    this.#parts = parts;
    this.#gauge = openStreamsGauge(parts.metrics);
  }

  /** Throws `LogicalError` if the request cannot open a stream. */
  admit({ request, bearer }: { readonly request: CoreRequest; readonly bearer: Bearer }): WithAccess {
    if (bearer.useLimited) throw invalid("a token with a limited number of uses cannot open a stream");
    if (request.wrapTtlSeconds !== undefined) throw invalid("a stream cannot be wrapped");
    const { store, barrier, authenticator, policies, namespaces } = this.#parts;
    const presented = authenticator.present(present(request.token, "the request was authenticated"));
    const { remoteAddress } = request;
    return (decide) => {
      if (barrier.sealed) throw new SealedError();
      return this.#read((tx) => {
        const namespace = namespaces.tree(tx, "read").at(namespacePrefix(request));
        if (namespace === undefined || namespace.closing) throw new NamespaceNotFoundError();
        requireAvailable(namespace);
        enterNamespace(tx, namespace);
        const current = authenticator.authenticate(tx, presented, "read", {
          remoteAddress,
          nowMs: store.logTimeMs(),
        });
        return decide(policies.aclWith(tx, current.entry, current.identity, "read"), tx, current);
      });
    };
  }

  /** The response of a handler whose request was admitted. Throws `BudgetError` if its client has too many streams. */
  respond(options: StreamOptions): LogicalResponse {
    // A stream holds nothing before its first read, where it draws again.
    this.#parts.budgets.streams.require(options.account, options.weight ?? 1);
    const body: LiveStream = new LiveStream(() => this.#deliver(body, options));
    return { kind: "stream", contentType: options.contentType ?? "application/x-ndjson", body };
  }

  onInvalidation(event: Invalidation): void {
    // Without streams nothing would drop the rows again.
    this.#writes.add(this.#open.size > 0 ? event : { type: "all", index: event.index });
  }

  /** Ends all streams, and later ones at once. */
  close(): void {
    this.#closed = true;
    for (const stream of this.#open.keys())
      stream.end(this.#parts.barrier.sealed ? new SealedError() : new ClosingError());
  }

  async *#deliver(stream: LiveStream, options: StreamOptions): AsyncGenerator<LiveMessage, void> {
    const { signal } = stream;
    if (this.#closed) throw new ClosingError();
    signal.throwIfAborted();
    const { streams, responses, turns } = this.#parts.budgets;
    const { account, weight = 1 } = options;
    const [slot, unsent, buffers] = [
      new Hold(streams, account),
      new Hold(responses, account),
      new Hold(responses, account),
    ];
    const budget: StreamBudget = {
      draw: (bytes) => buffers.draw(bytes),
      give: (bytes) => buffers.give(bytes),
      take: (ms) => turns.take(account, ms),
      pause: () => turns.wait(account, () => turns.spend(account, SLICE_MS)),
    };
    slot.draw(weight);
    try {
      this.#add(stream, options);
      for await (const message of options.source(signal, budget)) {
        const bytes = jsonBytes(message);
        if (bytes > SMALL_MESSAGE_BYTES) unsent.draw(bytes);
        const turn = turns.take(account, MESSAGE_MS, "response");
        if (turn !== undefined) await turn;
        signal.throwIfAborted();
        options.authorize();
        // The listener asks for the next message when the client has taken this one.
        yield message;
        if (bytes > SMALL_MESSAGE_BYTES) unsent.give(bytes);
      }
      signal.throwIfAborted();
    } finally {
      for (const hold of [slot, unsent, buffers]) hold.release();
      this.#remove(stream);
    }
  }

  #add(stream: LiveStream, options: StreamOptions): void {
    const { clock, timers } = this.#parts.store;
    this.#open.set(stream, { options, basis: this.#authorize(options) });
    this.#gauge.set(this.#open.size);
    stream.signal.addEventListener("abort", () => this.#remove(stream));
    // The request itself had a read index.
    this.#confirmedMs = clock.monotonicMs();
    this.#stopChecking ??= timers.every(CHECK_MS, () => {
      if (!this.#isChecking) void this.#authorizeAll();
      void this.#confirmLeader();
    });
  }

  #remove(stream: LiveStream): void {
    this.#open.delete(stream);
    this.#gauge.set(this.#open.size);
    if (this.#open.size > 0) return;
    this.#stopChecking?.();
    this.#stopChecking = undefined;
  }

  async #authorizeAll(): Promise<void> {
    const { store, barrier } = this.#parts;
    const [index, nowMs] = [readLocally(store, (tx) => tx.appliedIndex), store.logTimeMs()];
    this.#isChecking = true;
    for (const [stream, open] of this.#open) {
      if (!barrier.sealed && nowMs < open.basis.endMs && !this.#writes.outdate(open.basis)) continue;
      // On the account of a busy tenant, the checks would delay the end of every other stream.
      const turn = this.#parts.budgets.turns.take(UPKEEP, STREAM_CHECK_MS);
      if (turn !== undefined) await turn;
      try {
        open.basis = this.#authorize(open.options);
      } catch (error) {
        stream.end(error);
      }
    }
    this.#writes.forget(index);
    this.#isChecking = false;
  }

  /** Throws the error that ends the stream. */
  #authorize({ authorize }: StreamOptions): AccessBasis {
    const basis = new AccessBasis();
    this.#recording = basis;
    try {
      authorize();
      return basis;
    } finally {
      this.#recording = undefined;
    }
  }

  #read<T>(read: (tx: Transaction) => T): T {
    const basis = this.#recording;
    if (basis === undefined) return readLocally(this.#parts.store, read);
    const recorded = (tx: Transaction): T => {
      basis.index = tx.appliedIndex;
      onEnd(tx, (endMs) => {
        basis.endMs = Math.min(basis.endMs, endMs);
      });
      return read(tx);
    };
    return readLocally(this.#parts.store, recorded, basis);
  }

  /** A node without a leader learns neither of changes nor of revoked tokens. */
  async #confirmLeader(): Promise<void> {
    const { store } = this.#parts;
    const startMs = store.clock.monotonicMs();
    // Longer than an election, so that a failover ends no stream on the surviving nodes.
    const unconfirmedMs = store.timings.patienceMs + CHECK_MS;
    try {
      const deadlineMs = Math.max(startMs + CHECK_MS, this.#confirmedMs + unconfirmedMs);
      (await store.linearizableSnapshot({ deadlineMs })).release();
      this.#confirmedMs = Math.max(this.#confirmedMs, startMs);
    } catch (cause) {
      if (store.clock.monotonicMs() - this.#confirmedMs < unconfirmedMs) return;
      const error = new UnavailableError("this node has no contact with a leader; connect to another node", { cause });
      for (const [stream, { options }] of this.#open) if (options.outlivesLeader !== true) stream.end(error);
    }
  }
}
