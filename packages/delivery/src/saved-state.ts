/** The state that outlasts a restart: the token, and the responses that issued credentials. See docs/formats/delivery-state.md. */
import { createHash } from "node:crypto";
import { parseObject } from "@strongroom/client/http";
import { asError, backoffMs, sleep } from "@strongroom/runtime";
import type { Surroundings } from "./surroundings.ts";
import type { DeliveryOptions } from "./types.ts";

interface SavedResponse {
  readonly json: string;
  /** The hash of the token that a lease ends with. A certificate has none. */
  readonly token_hash?: string | undefined;
  /** The time of its issue in milliseconds since 1970, for a response that states only how long it is valid. */
  readonly issued_ms?: number | undefined;
}

export interface State {
  readonly format: 1;
  readonly addresses: readonly string[];
  readonly namespace: string;
  /** Present only if a login created the token. */
  readonly token?: string | undefined;
  /** The responses by the key of their request. */
  readonly responses: Readonly<Record<string, SavedResponse>>;
}

/** A restored response that no consumer has asked for is dropped after this time. Its lease then expires by itself. */
const UNCLAIMED_MS = 3_600_000;
const BACKOFF_MS_MAX = 60_000;

/** Undefined unless the state is well-formed and shares an address with the connection: no other server may get its token. */
export function parseState({ state: text = "", connection }: DeliveryOptions): State | undefined {
  const { format, addresses, namespace, token, responses } = parseObject(text) ?? {};
  if (format !== 1 || namespace !== (connection.namespace ?? "")) return undefined;
  if (!Array.isArray(addresses) || !connection.addresses.some((address) => addresses.includes(address)))
    return undefined;
  if (token !== undefined && (typeof token !== "string" || !/^[\x21-\x7e]{1,8192}$/.test(token))) return undefined;
  const entries = Object.entries((responses ?? {}) as Record<string, SavedResponse | null>);
  const usable = entries.filter((entry): entry is [string, SavedResponse] => typeof entry[1]?.json === "string");
  return { format, addresses, namespace, token, responses: Object.fromEntries(usable) };
}

export class SavedState {
  readonly #around: Surroundings;
  readonly #options: DeliveryOptions;
  readonly #responses: Map<string, SavedResponse>;
  readonly #unclaimed: Set<string>;
  readonly #startMs: number;
  #token: string | undefined;
  /** The last text that was stored. */
  #stored: string | undefined;
  #running: Promise<void> = Promise.resolve();
  #next: Promise<void> | undefined;
  #failures = 0;
  #isRetrying = false;

  constructor(around: Surroundings, options: DeliveryOptions, restored: State | undefined) {
    this.#around = around;
    this.#options = options;
    this.#token = restored?.token;
    this.#responses = new Map(Object.entries(restored?.responses ?? {}));
    this.#unclaimed = new Set(this.#responses.keys());
    this.#startMs = around.context.clock.monotonicMs();
    this.#stored = options.state;
  }

  /** The restored response to a request, unless it has a lease of another token. */
  restored(key: string): SavedResponse | undefined {
    const saved = this.#unclaimed.has(key) ? this.#responses.get(key) : undefined;
    const hash = saved?.token_hash;
    return hash === undefined || hash === hashOf(this.#around.session.token) ? saved : undefined;
  }

  setToken(token: string | undefined): Promise<void> {
    this.#token = token;
    return this.save();
  }

  /** `token` is the one that the response's lease ends with. */
  put(key: string, json: string, token: string | undefined, issuedMs?: number): Promise<void> {
    this.#unclaimed.delete(key);
    this.#responses.set(key, { json, token_hash: hashOf(token), issued_ms: issuedMs });
    return this.save();
  }

  delete(key: string): void {
    if (!this.#unclaimed.has(key) && this.#responses.delete(key)) void this.save();
  }

  /** Forgets the token and all leases, which were revoked. */
  clear(): void {
    this.#token = undefined;
    for (const [key, saved] of this.#responses) if (saved.token_hash !== undefined) this.#responses.delete(key);
  }

  /** Resolves when the state as of now is stored, or has failed: a full disk must not withhold a credential. */
  save(): Promise<void> {
    this.#next ??= this.#running.then(() => {
      this.#next = undefined;
      this.#running = this.#store();
      return this.#running;
    });
    return this.#next;
  }

  async #store(): Promise<void> {
    const { save, connection } = this.#options;
    const { context } = this.#around;
    if (save === undefined) return;
    if (context.clock.monotonicMs() - this.#startMs >= UNCLAIMED_MS) {
      for (const key of this.#unclaimed) this.#responses.delete(key);
      this.#unclaimed.clear();
    }
    const { addresses, namespace = "" } = connection;
    const responses = Object.fromEntries(this.#responses);
    const text = JSON.stringify({ format: 1, addresses, namespace, token: this.#token, responses } satisfies State);
    if (text === this.#stored) return;
    try {
      await save(text);
      this.#stored = text;
      this.#failures = 0;
      context.recovered?.(this);
    } catch (error) {
      context.report(asError(error), this);
      if (!this.#isRetrying) void this.#retry();
    }
  }

  async #retry(): Promise<void> {
    const { context, stopped } = this.#around;
    this.#isRetrying = true;
    await sleep(context.timers, backoffMs(context, { failures: this.#failures++, maxMs: BACKOFF_MS_MAX }), stopped);
    this.#isRetrying = false;
    if (!stopped.aborted) await this.save();
  }
}

function hashOf(token: string | undefined): string | undefined {
  return token && createHash("sha256").update(token).digest("hex");
}
