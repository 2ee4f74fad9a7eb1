/**
 * Keeps the responses that contain a renewable lease or a new token, renews them, and answers equal requests with them.
 * A lease is cached only if its token is the agent's or is cached too: it would end with a token that is not renewed.
 * The token of a login, and any other without a parent, is renewed but never handed out again: it outlives the password
 * or token in the request, and only the cluster knows whether that is still valid.
 */
import { parseObject, TIMER_MS_MAX } from "@strongroom/client/http";
import { asError, type Cancel, fromUtf8, trimAround, utf8 } from "@strongroom/runtime";
import type { SavedText } from "../host/persistent-cache.ts";
import type { Parts } from "../parts.ts";
import { type ApiCall, editJson, fieldOf, keyOf, memberOf, textIn } from "./api-call.ts";
import { bodyOf, type Reply } from "./messages.ts";
import type { Forwarded, Upstream } from "./upstream.ts";

/** The times are wall times, so that they hold across a restart. See docs/formats/agent-cache.md. */
interface Entry {
  readonly key: string;
  readonly path: string;
  readonly namespace: string;
  /** The token with which the entry ends. Empty for a token without a parent. */
  owner: string;
  /** Either `leaseId`, or `token` and `accessor`, are empty. */
  readonly leaseId: string;
  readonly token: string;
  readonly accessor: string;
  readonly body: string;
  readonly storedMs: number;
  /** The first lifetime, which each renewal asks for again. */
  readonly ttlMs: number;
  endMs: number;
}

export const CRITERIA = ["all", "request_path", "lease", "token", "token_accessor"] as const;
type Criterion = (typeof CRITERIA)[number];

interface CacheParts extends Parts {
  readonly upstream: Pick<Upstream, "open">;
  readonly saved: SavedText | undefined;
  readonly ownToken: () => string | undefined;
}

const ENTRIES_MAX = 10_000;
/** The number of tokens that are renewed for equal logins. It limits a client that logs in for each request. */
const EQUAL_LOGINS_MAX = 32;
const BODY_BYTES_MAX = 64 * 1024;
/** The cache stops handing out a credential when this share of its lifetime is left. */
const LAST_SHARE = 0.1;
const RETRY_MS = 2000;
const RENEWAL_TIMEOUT_MS = 30_000;
/** A namespace may precede each of these routes. */
const ROUTE = /\/(auth\/token|sys\/leases|sys)\/(renew|revoke|lookup|wrapping)(-[a-z]+)?(?:\/(.*))?$/;

export class LeaseCache {
  readonly #parts: CacheParts;
  readonly #entries = new Map<string, Entry>();
  readonly #timers = new Map<Entry, Cancel>();
  readonly #checks = new Map<string, Promise<void>>();
  readonly #stop = new AbortController();
  #cancelSave: Cancel | undefined;

  constructor(parts: CacheParts) {
    this.#parts = parts;
    for (const entry of JSON.parse(parts.saved?.restored ?? "[]") as Entry[]) {
      if (entry.endMs <= parts.clock.wallMs()) continue;
      this.#entries.set(entry.key, entry);
      // The lease may have been revoked while the agent was down.
      this.#schedule(entry, 0, () => void this.#renew(entry));
    }
  }

  get size(): number {
    return this.#entries.size;
  }

  /** Returns the cached response with the lifetime that is left now. */
  find(key: string): Reply | undefined {
    const entry = this.#entries.get(key);
    const nowMs = this.#parts.clock.wallMs();
    if (entry === undefined || !isShared(entry) || entry.endMs - nowMs <= entry.ttlMs * LAST_SHARE) return undefined;
    const body = editJson(entry.body, (response) => {
      const leased = entry.leaseId === "" ? (response["auth"] as Record<string, unknown>) : response;
      leased["lease_duration"] = Math.max(1, Math.floor((entry.endMs - nowMs) / 1000));
    });
    const age = String(Math.floor((nowMs - entry.storedMs) / 1000));
    return { status: 200, headers: { "content-type": "application/json", "cache-control": "no-store", age }, body };
  }

  /** Learns from a successful response: stores a credential, or notes a renewal or a revocation. */
  observe(call: ApiCall, body: Uint8Array, sentMs: number): void {
    const [, area, action, variant = "", rest] = ROUTE.exec(call.path) ?? [];
    const leaseId = (): string => rest || fieldOf(call, "lease_id");
    if (action === "revoke" && area === "auth/token") this.#tokenRevoked(call, variant);
    else if (action === "revoke" && variant === "")
      this.#evict((entry) => entry.leaseId !== "" && entry.leaseId === leaseId());
    else if (action === "revoke")
      this.#evict((entry) => (entry.leaseId || entry.path.slice("/v1/".length)).startsWith(rest ?? ""));
    else if (action === "renew") this.#renewed(parseObject(fromUtf8(body)), sentMs);
    else if (action === undefined && body.length <= BODY_BYTES_MAX) this.#store(call, fromUtf8(body), sentMs);
  }

  /** Asks the cluster about a token that has got a 403. If it has ended, its leases and children are dropped with it. */
  async check(token: string): Promise<void> {
    if (token === "" || !this.#all.some((entry) => entry.token === token || entry.owner === token)) return;
    await this.#checks.getOrInsertComputed(token, () => this.#check(token).finally(() => this.#checks.delete(token)));
  }

  /** Forgets entries without revoking them. */
  clear(criterion: Criterion, value: string, namespace: string): void {
    const matches: Record<Criterion, (entry: Entry) => boolean> = {
      all: () => true,
      request_path: (entry) => entry.path.startsWith(value) && entry.namespace === trimAround(namespace, "/"),
      lease: (entry) => entry.leaseId.startsWith(value),
      token: (entry) => entry.token === value || entry.owner === value,
      token_accessor: (entry) => entry.accessor === value,
    };
    this.#evict(matches[criterion]);
  }

  close(): void {
    this.#stop.abort();
    for (const cancel of this.#timers.values()) cancel();
    if (this.#cancelSave !== undefined) this.#save();
  }

  #store(call: ApiCall, body: string, sentMs: number): void {
    // Most responses are KV secrets, which need no parsing.
    if (!/"renewable":\s*true/.test(body) || this.#entries.size >= ENTRIES_MAX) return;
    const response = parseObject(body);
    const leaseId = textIn(response, "lease_id");
    const auth = leaseId === "" ? memberOf(response, "auth") : undefined;
    const [token, ttlMs] = [textIn(auth, "client_token"), lifetimeMs(response)];
    if (memberOf(auth ?? response, "renewable") !== true || leaseId + token === "" || !(ttlMs > 0)) return;
    const owner = memberOf(auth, "orphan") === true ? "" : call.token;
    const isKept = owner === this.#parts.ownToken() || this.#all.some((entry) => entry.token === owner);
    if (owner === "" ? token === "" : !isKept) return;
    const { path, namespace } = call;
    const [key, accessor] = [keyOf(call), textIn(auth, "accessor")];
    const isOwnEntry = !isShared({ token, owner, path });
    const entry: Entry = {
      key: isOwnEntry ? `${key} ${accessor}` : key,
      path,
      namespace,
      owner,
      leaseId,
      token,
      accessor,
      body,
      storedMs: sentMs,
      ttlMs,
      endMs: sentMs + ttlMs,
    };
    const equal = this.#all.filter((old) => old.key.startsWith(key));
    const replaced = isOwnEntry ? equal.slice(0, 1 - EQUAL_LOGINS_MAX) : equal;
    this.#evict((old) => old.key === entry.key || replaced.includes(old));
    this.#entries.set(entry.key, entry);
    this.#plan(entry);
    this.#save();
  }

  #tokenRevoked(call: ApiCall, variant: string): void {
    const token = variant === "-self" ? call.token : fieldOf(call, "token");
    if (variant === "-accessor") this.clear("token_accessor", fieldOf(call, "accessor") || "-", "");
    if (token === "") return;
    if (variant === "-orphan")
      for (const entry of this.#all) if (entry.owner === token && entry.token !== "") entry.owner = "";
    this.clear("token", token, "");
  }

  /** Takes the new lifetime from the response to a renewal, the cache's own or a client's. */
  #renewed(response: unknown, sentMs: number, own?: Entry): void {
    const [leaseId, accessor] = [textIn(response, "lease_id"), textIn(memberOf(response, "auth"), "accessor")];
    const entry = own ?? this.#all.find((one) => one.leaseId + one.accessor === (leaseId || accessor));
    const grantedMs = lifetimeMs(response);
    if (entry === undefined || this.#entries.get(entry.key) !== entry) return;
    entry.endMs = sentMs + grantedMs;
    this.#plan(entry);
    this.#saveSoon();
  }

  /** A shorter lifetime ends no renewals: it may be the maximum, or a TTL that an operator has lowered. */
  #plan(entry: Entry): void {
    const leftMs = entry.endMs - this.#parts.clock.wallMs();
    if (leftMs <= 0) this.#schedule(entry, 0, () => this.#evict((one) => one === entry));
    else this.#schedule(entry, (leftMs * 2) / 3, () => void this.#renew(entry));
  }

  async #check(token: string): Promise<void> {
    const lookup = { method: "GET", target: "/v1/auth/token/lookup-self", headers: { "x-vault-token": token } };
    const response = await this.#send({ ...lookup, body: undefined }).catch(() => undefined);
    if (response?.status !== 403) return;
    // A policy may deny the lookup to a valid token, so the renewal decides.
    const cached = this.#all.filter((entry) => entry.token === token);
    const doubted = cached.length > 0 ? cached : this.#all.filter((entry) => entry.owner === token);
    await Promise.all(doubted.map((entry) => this.#renew(entry)));
  }

  async #send(request: Forwarded): Promise<{ status: number; code: unknown; text: string }> {
    const signal = AbortSignal.any([this.#stop.signal, AbortSignal.timeout(RENEWAL_TIMEOUT_MS)]);
    const response = await this.#parts.upstream.open(request, signal);
    const { status, headers } = response;
    return {
      status,
      code: headers["strongroom-code"],
      text: (await bodyOf(response, BODY_BYTES_MAX))?.toString() ?? "",
    };
  }

  async #renew(entry: Entry): Promise<void> {
    const { clock, logger, metrics } = this.#parts;
    const { leaseId, token, owner, namespace, ttlMs, path } = entry;
    // A path may begin with a namespace, in which the renewal must be sent too. A token names its own.
    const leased = leaseId.slice(0, leaseId.lastIndexOf("/"));
    const prefix = leased !== "" && path.endsWith(`/${leased}`) ? path.slice(0, -leased.length) : "/v1/";
    const target = encodeURI(prefix) + (token === "" ? "sys/leases/renew" : "auth/token/renew-self");
    const headers = { "x-vault-token": token || owner, ...(namespace !== "" && { "x-vault-namespace": namespace }) };
    const body = utf8(JSON.stringify({ ...(token === "" && { lease_id: leaseId }), increment: ttlMs / 1000 }));
    const sentMs = clock.wallMs();
    try {
      const { status, code, text } = await this.#send({ method: "PUT", target, headers, body });
      metrics.count("renew");
      if (status === 200) return this.#renewed(parseObject(text), sentMs, entry);
      // The server has renewed the lease before the other system failed.
      if (code === "external_error") entry.endMs = Math.max(entry.endMs, clock.wallMs() + RETRY_MS);
      if (status >= 500 || status === 429) throw new Error(`the cluster answered ${status}`);
      logger.info("a cached credential has ended", { path, status });
      this.#evict((one) => one === entry);
    } catch (error) {
      if (this.#stop.signal.aborted || this.#entries.get(entry.key) !== entry) return;
      logger.warn("a cached credential was not renewed", { path, error: asError(error) });
      if (clock.wallMs() >= entry.endMs) this.#evict((one) => one === entry);
      else this.#schedule(entry, RETRY_MS, () => void this.#renew(entry));
    }
  }

  #schedule(entry: Entry, delayMs: number, action: () => void): void {
    this.#timers.get(entry)?.();
    if (this.#stop.signal.aborted) return;
    this.#timers.set(entry, this.#parts.timers.after(Math.min(Math.max(0, delayMs), TIMER_MS_MAX), action));
  }

  /** Removes the matching entries, with the leases and tokens that end with them. */
  #evict(matches: (entry: Entry) => boolean): void {
    for (const entry of this.#all.filter(matches)) {
      this.#entries.delete(entry.key);
      this.#timers.get(entry)?.();
      this.#timers.delete(entry);
      if (entry.token !== "") this.#evict((child) => child.owner === entry.token);
      this.#saveSoon();
    }
  }

  get #all(): readonly Entry[] {
    return [...this.#entries.values()];
  }

  /** A restart renews each entry first, so a lost update of a lifetime does no harm. */
  #saveSoon(): void {
    if (this.#parts.saved === undefined || this.#stop.signal.aborted) return;
    this.#cancelSave ??= this.#parts.timers.after(RETRY_MS, () => this.#save());
  }

  #save(): void {
    this.#cancelSave?.();
    this.#cancelSave = undefined;
    try {
      this.#parts.saved?.save(JSON.stringify(this.#all));
    } catch (error) {
      this.#parts.logger.warn("the cache was not saved", { error: asError(error) });
    }
  }
}

/** True if an equal request gets this credential again. */
function isShared({ token, owner, path }: Pick<Entry, "token" | "owner" | "path">): boolean {
  return token === "" || (owner !== "" && path.includes("/auth/token/create"));
}

function lifetimeMs(response: unknown): number {
  const leased = textIn(response, "lease_id") === "" ? memberOf(response, "auth") : response;
  return Number(memberOf(leased, "lease_duration")) * 1000 || 0;
}
