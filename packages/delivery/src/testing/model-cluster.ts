/** A model of a cluster on virtual time, with tokens, leases, KV secrets and streams, behind the HTTP client's interface. */
import type { IncomingMessage } from "node:http";
import { PassThrough } from "node:stream";
import { setImmediate as turn } from "node:timers/promises";
import { NetworkError } from "@strongroom/network";
import type { HttpRequest, HttpResponse } from "@strongroom/network/http";
import { utf8 } from "@strongroom/runtime";
import { SeededRandom, VirtualTime } from "@strongroom/runtime/testing";
import type { DeliveryParts } from "../types.ts";

/** The TTL and the maximum TTL in seconds. */
type Limits = readonly [ttl: number, max: number];
type Reply = readonly [status: number, body: object];

interface Grant {
  readonly limitMs: number;
  readonly ttlMs: number;
  /** The token that a lease ends with. */
  readonly token?: string;
  endMs: number;
}

const INVALID_TOKEN: Reply = [403, { errors: ["permission denied"] }];
const DENIED: Reply = [403, { errors: ["1 error occurred:\n\t* permission denied\n\n"] }];
const NO_LEADER: Reply = [503, { errors: ["there is no leader"] }];
const KV_MOUNT = { path: "kv/", type: "kv", options: { version: "2" } };

export class ModelCluster {
  readonly time: VirtualTime = new VirtualTime();
  readonly parts: DeliveryParts;
  /** The paths of all requests that arrived. */
  readonly requests: string[] = [];
  /** The bodies of the reports that it has taken, with their times. */
  readonly reports: { atMs: number; host: string; secrets: { version?: number }[]; released: string[] }[] = [];
  /** Policies refuse the paths that begin with one of these. */
  denied: readonly string[] = [];
  /** Requests for the paths that begin with one of these find no leader. */
  leaderless: readonly string[] = [];
  /** The leases that have ended, and whose revocation is not complete. */
  revoking: readonly string[] = [];
  tokenLimits: Limits = [3600, 36_000];
  leaseLimits: Limits = [3600, 36_000];
  readonly #grants = new Map<string, Grant>();
  readonly #secrets = new Map<string, unknown>();
  readonly #changes: string[] = [];
  readonly #streams = new Map<PassThrough, { readonly path: string; readonly token: string }>();
  #isDown = false;

  constructor(seed = 1) {
    const random = new SeededRandom(seed);
    const client = {
      send: (request: HttpRequest) => this.#send(request),
      open: (request: HttpRequest) => this.#open(request),
      close: () => {},
    };
    this.parts = { clock: this.time, timers: this.time, random, entropy: random, http: () => client };
    this.time.every(5000, () => this.#broadcast("", { type: "bookmark" }));
  }

  get streams(): number {
    return this.#streams.size;
  }

  /** The tokens and leases that have not ended, by the start of their names: `token` or `db`. */
  live(prefix: string): string[] {
    return [...this.#grants.keys()].filter((name) => name.startsWith(prefix) && this.#isLive(name));
  }

  count(prefix: string): number {
    return this.requests.filter((path) => path.startsWith(prefix)).length;
  }

  put(name: string, value: unknown): void {
    this.#secrets.set(name, value);
    if (this.denied.includes(`kv/data/${name}`)) return;
    this.#changes.push(name);
    this.#broadcast("sys/watch", { type: "change", path: name });
  }

  revoke(name: string): void {
    const grant = this.#grants.get(name);
    if (grant !== undefined) grant.endMs = 0;
    this.#broadcast("sys/leases", { type: "ended", lease_id: name });
  }

  setDown(isDown: boolean): void {
    this.#isDown = isDown;
    if (isDown) for (const stream of this.#streams.keys()) stream.destroy();
  }

  /** Advances the time in steps, and lets promises settle after each. */
  async pass(seconds: number, check: () => void = () => {}): Promise<void> {
    await turn();
    for (let step = 0; step < seconds * 4; step++) {
      this.time.advance(250);
      await turn();
      check();
    }
  }

  #isLive(name: string): boolean {
    const grant = this.#grants.get(name);
    if (grant === undefined || grant.endMs <= this.time.monotonicMs()) return false;
    return grant.token === undefined || this.#isLive(grant.token);
  }

  #revision(position: number): string {
    return `${position}-mount-rights`;
  }

  #broadcast(prefix: string, message: object): void {
    for (const [stream, { path, token }] of this.#streams) {
      if (!this.#isLive(token)) stream.write(line({ type: "error", status: 403, ...INVALID_TOKEN[1] }));
      else if (path.startsWith(prefix))
        stream.write(line({ ...message, revision: this.#revision(this.#changes.length) }));
    }
  }

  #admit({ url, headers }: HttpRequest): { path: string; token: string; refusal: Reply | undefined } {
    if (this.#isDown) throw new NetworkError("the server refuses connections", { unsent: true });
    const path = new URL(url).pathname.slice("/v1/".length);
    const token = headers?.["x-vault-token"] ?? "";
    this.requests.push(path);
    if (this.leaderless.some((prefix) => path.startsWith(prefix))) return { path, token, refusal: NO_LEADER };
    if (!path.endsWith("/login") && !this.#isLive(token)) return { path, token, refusal: INVALID_TOKEN };
    return { path, token, refusal: this.denied.some((prefix) => path.startsWith(prefix)) ? DENIED : undefined };
  }

  async #send(request: HttpRequest): Promise<HttpResponse> {
    if (String(request.url).endsWith("/sys/health"))
      return { status: 200, headers: {}, body: utf8('{"sealed":false}') };
    const { path, token, refusal } = this.#admit(request);
    const [status, body] = refusal ?? this.#handle(path, token, JSON.parse(String(request.body ?? "{}")));
    return { status, headers: {}, body: utf8(JSON.stringify(body)) };
  }

  async #open(request: HttpRequest): Promise<IncomingMessage> {
    const { path, token, refusal } = this.#admit(request);
    const stream = Object.assign(new PassThrough(), { statusCode: refusal?.[0] ?? 200, headers: {} });
    if (refusal !== undefined) return stream.end(line(refusal[1])) as unknown as IncomingMessage;
    this.#streams.set(stream, { path, token });
    stream.on("close", () => this.#streams.delete(stream));
    request.signal.addEventListener("abort", () => stream.destroy());
    const after = Number(new URL(request.url).searchParams.get("after")?.split("-")[0] ?? this.#changes.length);
    const leases = path.startsWith("sys/leases") ? this.live("db") : [];
    for (const id of leases) stream.write(line({ type: "live", lease_id: id }));
    stream.write(line({ type: "bookmark", revision: this.#revision(after) }));
    for (const [i, name] of this.#changes.slice(after).entries()) {
      stream.write(line({ type: "change", path: name, revision: this.#revision(after + i + 1) }));
    }
    return stream as unknown as IncomingMessage;
  }

  #handle(path: string, token: string, body: { lease_id?: string; increment?: number }): Reply {
    const name = body.lease_id ?? token;
    if (path.endsWith("/login")) {
      const issued = this.#issue("token", this.tokenLimits);
      return [200, { auth: { client_token: issued, ...this.#lifetime(issued) } }];
    }
    if (path.startsWith("sys/internal/ui/mounts/")) {
      return [200, { data: path.includes("/kv") ? KV_MOUNT : { path: "db/", type: "database" } }];
    }
    if (path.startsWith("kv/data/")) {
      const data = this.#secrets.get(path.slice("kv/data/".length));
      const version = this.#changes.filter((name) => `kv/data/${name}` === path).length;
      const metadata = { version, created_time: new Date(version * 1000).toISOString() };
      return data === undefined ? [404, { errors: [] }] : [200, { data: { data, metadata } }];
    }
    if (path === "sys/consumer-reports") {
      this.reports.push({ ...(body as (typeof this.reports)[number]), atMs: this.time.monotonicMs() });
      return [200, { data: { refresh_seconds: 600, refused: [] } }];
    }
    if (path === "db/random") return [200, { data: { value: this.requests.length } }];
    if (path.startsWith("db/creds/")) {
      const id = this.#issue(`${path}/`, this.leaseLimits, token);
      return [200, { lease_id: id, data: { user: id }, ...this.#lifetime(id) }];
    }
    if (path.includes("lookup") && this.revoking.includes(name)) return [200, { data: { ttl: 0, state: "revoking" } }];
    const grant = this.#isLive(name) ? this.#grants.get(name) : undefined;
    if (path.includes("revoke")) this.revoke(name);
    else if (grant === undefined) return [400, { errors: ["invalid lease"] }];
    else if (path.includes("renew")) {
      grant.endMs = Math.min(
        grant.limitMs,
        this.time.monotonicMs() + (body.increment ? body.increment * 1000 : grant.ttlMs),
      );
    } else if (!path.includes("lookup")) return [404, { errors: ["no handler for route"] }];
    const lifetime = this.#lifetime(name);
    return [
      200,
      { ...lifetime, auth: lifetime, data: { ttl: lifetime.lease_duration, expire_time: "set", renewable: true } },
    ];
  }

  #issue(prefix: string, [ttl, max]: Limits, token?: string): string {
    const nowMs = this.time.monotonicMs();
    const name = `${prefix}${this.#grants.size}`;
    this.#grants.set(name, {
      ttlMs: ttl * 1000,
      endMs: nowMs + ttl * 1000,
      limitMs: nowMs + max * 1000,
      ...(token && { token }),
    });
    return name;
  }

  #lifetime(name: string): { lease_duration: number; renewable: boolean } {
    const leftMs = (this.#grants.get(name)?.endMs ?? 0) - this.time.monotonicMs();
    return { lease_duration: Math.max(0, Math.floor(leftMs / 1000)), renewable: true };
  }
}

function line(message: object): string {
  return `${JSON.stringify(message)}\n`;
}
