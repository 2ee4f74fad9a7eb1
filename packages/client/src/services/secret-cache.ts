/**
 * The newest versions of the secrets of one mount. An entry is served as current only while a watch of the mount is
 * connected. Otherwise the secret is read, and the entry is the fallback if the cluster is unavailable.
 */
import { asError } from "@strongroom/runtime";
import { copyJson } from "../json.ts";
import { type Context, waitFor } from "../session/context.ts";
import { isRetryable } from "../transport/failure.ts";
import { onAbort, throwIfAborted } from "../transport/signals.ts";
import type { CacheOptions, CallOptions, Secret, WatchEvent } from "../types.ts";
import { redacted } from "./redaction.ts";

export interface CacheSource {
  read(path: string, options: CallOptions): Promise<Secret | undefined>;
  watch(onDisconnect: () => void): AsyncIterable<WatchEvent>;
}

interface Entry {
  /** The result of the last read. A missing secret is cached too. */
  value?: { readonly secret: Secret | undefined; readonly readMs: number } | undefined;
  /** False if a change was reported after that read began. */
  current: boolean;
  /** The place of `value` in the order of reads and discards. An earlier read does not replace it. */
  sequence: number;
  /** The read in progress. A change detaches it, because its result may be older than the change. */
  reading?: Promise<Secret | undefined> | undefined;
}

/** How long a read may take before its fallback is served. */
const PATIENCE_MS = 1000;
/** The pause after the server refused the watch. */
const REWATCH_MS = 30_000;

export class SecretCache {
  readonly #options: CacheOptions;
  readonly #context: Context;
  readonly #source: CacheSource;
  /** The least recently used entry comes first. */
  readonly #entries = new Map<string, Entry>();
  /** The paths to read in the background. One read runs at a time, so a burst of changes causes few reads. */
  readonly #outdated = new Set<string>();
  #sequence = 0;
  #refreshing = false;
  #nextWatchMs = 0;
  #connected = false;
  #lastEventMs = 0;
  /** True after a read found the cluster unavailable. Fallbacks are then served without waiting. */
  #outage = false;

  constructor(options: CacheOptions, context: Context, source: CacheSource) {
    this.#options = options;
    this.#context = context;
    this.#source = source;
    onAbort(context.closed, () => this.#entries.clear());
  }

  /** Returns a copy, which the caller may change. */
  async get(path: string, options: CallOptions): Promise<Secret | undefined> {
    throwIfAborted("", options.signal);
    const nowMs = this.#context.clock.monotonicMs();
    if (nowMs >= this.#nextWatchMs) void this.#watch();
    const entry = this.#use(path);
    const { value } = entry;
    const isCurrent = entry.current && this.#connected && !this.#hasExpired(entry);
    const hit = value && isCurrent && nowMs - value.readMs < this.#options.maxAgeMs;
    const secret = hit ? value.secret : await this.#readOrFallBack(path, entry, options);
    return secret && copyOf(secret);
  }

  /** Reads a cached secret again. `fallback` says whether the old value may still be served in an outage. */
  reload(path: string, fallback: "keep" | "discard"): void {
    const entry = this.#entries.get(path);
    if (entry === undefined) return;
    entry.current = false;
    entry.reading = undefined;
    if (fallback === "discard") store(entry, undefined, ++this.#sequence);
    this.#outdated.add(path);
    if (!this.#refreshing) void this.#refresh();
  }

  #use(path: string): Entry {
    const entry = this.#entries.get(path) ?? { current: false, sequence: 0 };
    this.#entries.delete(path);
    this.#entries.set(path, entry);
    for (const oldest of this.#entries.keys()) {
      if (this.#entries.size <= this.#options.maxEntries) break;
      this.#entries.delete(oldest);
    }
    return entry;
  }

  async #readOrFallBack(path: string, entry: Entry, options: CallOptions): Promise<Secret | undefined> {
    const { signal, deadlineMs = this.#context.deadlineMs } = options;
    const reading = this.#read(path, entry, Math.max(deadlineMs, this.#context.deadlineMs));
    if (!this.#hasFallback(entry)) return waitFor(this.#context, reading, options);
    try {
      if (!this.#outage)
        return await waitFor(this.#context, reading, { signal, deadlineMs: Math.min(deadlineMs, PATIENCE_MS) });
    } catch (error) {
      if (!isRetryable(error) || !this.#hasFallback(entry)) throw error;
      this.#outage = true;
    }
    return entry.value?.secret && { ...entry.value.secret, stale: true };
  }

  /** True once `delete_version_after` has deleted the entry's version, which no watch reports. */
  #hasExpired({ value }: Entry): boolean {
    const deletionTime = value?.secret?.data === undefined ? undefined : value.secret.version.deletionTime;
    return deletionTime !== undefined && deletionTime.getTime() <= this.#context.clock.wallMs();
  }

  #hasFallback(entry: Entry): boolean {
    const { value, current } = entry;
    if (value === undefined || this.#hasExpired(entry)) return false;
    const confirmedMs = current ? Math.max(value.readMs, this.#lastEventMs) : value.readMs;
    return this.#context.clock.monotonicMs() - confirmedMs < this.#options.maxStaleMs;
  }

  #read(path: string, entry: Entry, deadlineMs?: number): Promise<Secret | undefined> {
    if (entry.reading !== undefined) return entry.reading;
    const readMs = this.#context.clock.monotonicMs();
    const sequence = ++this.#sequence;
    const reading = this.#source.read(path, { deadlineMs, signal: this.#context.closed });
    const settle = (result: Partial<Entry>): void => {
      if (entry.reading === reading) Object.assign(entry, result, { reading: undefined });
    };
    entry.reading = reading;
    reading.then(
      (secret) => {
        this.#outage = false;
        // A detached read is stored too: its caller has seen the result, so the fallback must not be older.
        store(entry, { secret, readMs }, sequence);
        settle({ current: true });
      },
      (error: unknown) => {
        // A secret that the server refuses must not return in a later outage.
        if (!isRetryable(error)) store(entry, undefined, sequence);
        settle({});
      },
    );
    return reading;
  }

  async #refresh(): Promise<void> {
    this.#refreshing = true;
    for (const path of this.#outdated) {
      this.#outdated.delete(path);
      const entry = this.#entries.get(path);
      // After a failure the next `get` reads the secret, and reports the error.
      if (entry?.current === false) await this.#read(path, entry).catch(() => undefined);
    }
    this.#refreshing = false;
  }

  async #watch(): Promise<void> {
    const { clock, report, recovered } = this.#context;
    this.#nextWatchMs = Number.POSITIVE_INFINITY;
    const disconnect = (): void => {
      this.#connected = false;
    };
    let first = true;
    try {
      for await (const event of this.#source.watch(disconnect)) {
        // Reads that began before the watch may have missed a change.
        if (first || event.type === "resync") for (const path of this.#entries.keys()) this.reload(path, "keep");
        if ("path" in event) this.reload(event.path, event.type === "delete" ? "discard" : "keep");
        first = false;
        recovered?.(this);
        this.#connected = true;
        this.#outage = false;
        this.#lastEventMs = clock.monotonicMs();
      }
    } catch (error) {
      disconnect();
      this.#nextWatchMs = clock.monotonicMs() + REWATCH_MS;
      for (const path of this.#entries.keys()) this.reload(path, "keep");
      report(asError(error), this);
    }
  }
}

function copyOf(secret: Secret): Secret {
  const copy = structuredClone({ ...secret, data: undefined });
  return { ...copy, data: redacted(copyJson(secret.data)), bytes: redacted(copy.bytes) };
}

function store(entry: Entry, value: Entry["value"], sequence: number): void {
  if (sequence > entry.sequence) Object.assign(entry, { value, sequence });
}
