/**
 * The newest response to one request, shared by all consumers that want it. A plain secret is read again when its watch
 * reports a change, or by a slow poll while no watch covers it. A credential is kept by an `Issuer`.
 */
import { type ConsumerName, isRetryable, type JsonObject, TIMER_MS_MAX } from "@strongroom/client/http";
import { asError, backoffMs, type Cancel, present, type Slots } from "@strongroom/runtime";
import { type Issued, Issuer, type IssuerParts, issuedIn, restore, type Version } from "./issuer.ts";
import type { MountWatch } from "./mount-watch.ts";
import type { Wanted } from "./mounts.ts";
import {
  dataOf,
  isSameSecret,
  type Response,
  request,
  secretWith,
  untilDeletionMs,
  untilNextCodeMs,
  untilRotationMs,
} from "./responses.ts";
import { StaticPasswords } from "./static-passwords.ts";
import type { Certificate } from "./types.ts";

export interface Dependent {
  readonly pollMs: number | undefined;
  readonly reportAs: ConsumerName | undefined;
  /** Called when the source has a new version, or has begun to fail. */
  changed(source: Source): void;
}

interface SourceParts extends IssuerParts {
  readonly watch: MountWatch | undefined;
  /** Bounds the requests that run at once. */
  readonly slots: Slots;
  readonly existing: Certificate | undefined;
  /** Called when a secret that existed is missing or refused. */
  readonly onLost: () => void;
}

const BACKOFF_MS_MAX = 10_000;
/** The wait after the time at which the server changes a secret by itself. */
const SCHEDULE_SLACK_MS = 1000;

export class Source {
  readonly path: string;
  readonly dependents: Set<Dependent> = new Set();
  readonly #parts: SourceParts;
  readonly #unlisten: Cancel | undefined;
  readonly #passwords = new StaticPasswords();
  #version: Version | undefined;
  /** Set while the server refuses the request, or there is no valid version. */
  #error: Error | undefined;
  #issuer: Issuer | undefined;
  #loading: Promise<void> | undefined;
  /** True from the start of a request until a change is reported. */
  #isFresh = false;
  #hasRequested = false;
  /** Counts the versions that have come from a batch. */
  #batched = 0;
  /** The last version from a batch. */
  #lastBatched: Version | undefined;
  /** A refresh that readers wait for. */
  #awaited: Promise<unknown> | undefined;
  #failures = 0;
  /** The failure of the last read, while the version before it stays in use. */
  #readError: Error | undefined;
  #cancelTimer: Cancel | undefined;
  #closed = false;

  constructor(parts: SourceParts) {
    const { watch, wanted } = parts;
    this.path = wanted.request.path;
    this.#parts = parts;
    this.#unlisten = wanted.watched && watch?.listen(wanted.watched.name, () => this.#reload());
  }

  get wanted(): Wanted {
    return this.#parts.wanted;
  }

  /** Undefined while the source fails. */
  get version(): Version | undefined {
    return this.#error === undefined ? this.#version : undefined;
  }

  /** The reason why the cluster has not confirmed the version. */
  get doubt(): Error | undefined {
    return this.#readError ?? this.#issuer?.checkError;
  }

  get unverified(): string | undefined {
    return this.#issuer?.unverified;
  }

  /** Resolves when `version` is defined. Throws the failure of the request. */
  async load(): Promise<void> {
    await this.#awaited;
    // An issuer tries again by itself.
    if (this.version === undefined) await (this.#issuer === undefined ? this.#load() : this.#loading);
    if (this.#error !== undefined) throw this.#error;
    present(this.#version, "a load ends with a version or an error");
  }

  /** Reads a plain secret again, or checks a certificate or a secret ID. With `reissue`, also replaces a credential. */
  refresh(reissue: boolean): void {
    if (this.#issuer === undefined) {
      this.#isFresh = false;
      this.#awaited = this.#load();
    } else if (reissue) {
      this.#awaited = this.#issuer.reissue();
    } else void this.#issuer.check();
  }

  /** Replaces a certificate that came from a target and not from a response, since parts of it may be missing. */
  async replaceExisting(): Promise<void> {
    await this.load();
    if (this.#version?.secret === undefined) await this.#issuer?.replace();
  }

  /** Reads an earlier version of a KV secret once. Undefined if it has no data. Throws `CallError`. */
  async readEarlier(version: number): Promise<Version | undefined> {
    const { around, wanted } = this.#parts;
    const query = { ...wanted.request.query, version: String(version) };
    const { secret } = await request(
      around,
      { ...wanted, request: { ...wanted.request, query } },
      around.reports.nameOfRead(this.dependents),
    );
    around.note("read", this.path);
    // The audit trail must not end with this read, or it would show a reader of an old version after the consumer has moved on.
    if (around.follows) this.#reload();
    return secret && { secret };
  }

  /**
   * Prepares for a read of a KV secret or list that a batch makes. The result takes its `data`, or undefined for a missing one,
   * and returns the version that has it.
   */
  beginRead(): (data: JsonObject | undefined) => Version {
    const before = this.version;
    return (data) => {
      const text = JSON.stringify(data);
      const known = [this.version, before].find((each) => each && JSON.stringify(dataOf(each.secret)) === text);
      if (known !== undefined) return known;
      const version = { secret: data && secretWith(data, this.wanted, before?.secret) };
      // A version that has arrived in the meantime may be the newer one.
      if (before === undefined || this.version !== before || this.#closed) return version;
      // If single reads contradict the batch, as those through a cache can, another one would only begin the next round.
      const isRepeated = this.#lastBatched !== undefined && isSameSecret(this.#lastBatched.secret, version.secret);
      this.#batched++;
      this.#lastBatched = version;
      this.#publish(version);
      if (this.#parts.around.follows && !isRepeated) this.#reload();
      return version;
    };
  }

  /** Resolves when no request is running. */
  async close(overlapMs: number): Promise<void> {
    this.#closed = true;
    this.#parts.around.context.recovered?.(this);
    this.#cancelTimer?.();
    this.#unlisten?.();
    await Promise.all([this.#issuer?.close(overlapMs), this.#loading]);
  }

  #reload(): void {
    // The first request has yet to start, so it will see the change.
    if (!this.#hasRequested || this.#issuer !== undefined) return;
    this.#isFresh = false;
    void this.#load();
  }

  #load(): Promise<void> {
    this.#loading ??= this.#loadUntilFresh();
    return this.#loading;
  }

  async #loadUntilFresh(): Promise<void> {
    this.#cancelTimer?.();
    try {
      do await this.#loadOnce();
      while (!this.#isFresh && !this.#closed && this.#issuer === undefined);
      this.#failures = 0;
      this.#readError = undefined;
      this.#parts.around.context.recovered?.(this);
    } catch (thrown) {
      this.#failed(asError(thrown));
    }
    this.#loading = undefined;
    this.#schedule();
  }

  async #loadOnce(): Promise<void> {
    const { around, wanted, watch, existing, slots } = this.#parts;
    const mayBeIssued = this.#version === undefined && wanted.watched === undefined;
    const restored = mayBeIssued ? await slots.use(around.stopped, () => restore(this.#parts, existing)) : undefined;
    if (restored !== undefined) return this.#keep(restored);
    await watch?.ready;
    const batched = this.#batched;
    const response = await this.#request();
    if (batched !== this.#batched) {
      // The response may be older than the version from the batch.
      this.#isFresh = false;
      return;
    }
    const issued = issuedIn(this.#parts, response);
    around.note(issued === undefined ? "read" : "issue", wanted.request.path);
    if (issued !== undefined) return this.#keep(issued);
    const { secret } = response;
    if (secret === undefined && this.#version?.secret !== undefined) this.#parts.onLost();
    if (this.version === undefined || !isSameSecret(secret, this.version.secret)) {
      this.#publish({ secret, ...this.#passwords.add(secret, around.context.clock.monotonicMs()) });
    }
  }

  #request(): Promise<Response> {
    const { around, wanted, slots } = this.#parts;
    const send = (): Promise<Response> => {
      this.#hasRequested = true;
      this.#isFresh = true;
      return request(around, wanted, around.reports.nameOfRead(this.dependents));
    };
    // A slow engine must not hold up the reads of other mounts.
    return slots.use(around.stopped, send, wanted.request.path.split("/")[0]);
  }

  async #keep(first: Issued): Promise<void> {
    const issuer = new Issuer(this.#parts, first, {
      request: () => this.#request(),
      onVersion: (version) => this.#publish(version),
      onFailure: (error) => this.#refuse(error),
    });
    const wasClosed = this.#closed;
    this.#issuer = issuer;
    await issuer.replace();
    if (wasClosed) await issuer.close(0);
  }

  #publish(version: Version): void {
    this.#version = version;
    this.#error = undefined;
    for (const dependent of this.dependents) dependent.changed(this);
  }

  /** An outage keeps the last version. */
  #failed(error: Error): void {
    this.#failures++;
    this.#readError = error;
    if (this.version === undefined || !isRetryable(error)) this.#refuse(error);
    else if (!this.#closed) this.#parts.around.context.report(error, this);
  }

  #refuse(error: Error): void {
    const wasWell = this.version !== undefined;
    this.#error = error;
    // Each dependent retries at its own pace. Further notices would make them wake each other.
    if (!wasWell) return;
    this.#parts.onLost();
    for (const dependent of this.dependents) dependent.changed(this);
  }

  #schedule(): void {
    const { around, wanted, watch } = this.#parts;
    const { context } = around;
    const { version } = this;
    if (this.#closed || !around.follows || this.#issuer !== undefined || version === undefined) return;
    const after = (ms: number, action: () => void): void => {
      this.#cancelTimer = context.timers.after(Math.min(Math.ceil(ms), TIMER_MS_MAX), action);
    };
    const load = (): void => void this.#load();
    if (this.#failures > 0) {
      after(backoffMs(context, { failures: this.#failures, maxMs: BACKOFF_MS_MAX }), load);
      return;
    }
    const isCovered = (): boolean => watch?.isConnected === true && wanted.watched?.complete === true;
    let pollMs = around.pollMs;
    for (const dependent of this.dependents) pollMs = Math.min(pollMs, dependent.pollMs ?? pollMs);
    const rotationMs = isCovered() ? undefined : untilRotationMs(version.secret);
    const changeMs = untilDeletionMs(version.secret, context.clock.wallMs()) ?? rotationMs ?? pollMs;
    const dueMs = untilNextCodeMs(version.secret) ?? changeMs + SCHEDULE_SLACK_MS;
    if (dueMs <= pollMs) after(dueMs, load);
    else after(pollMs, () => (isCovered() ? this.#schedule() : load()));
  }
}
