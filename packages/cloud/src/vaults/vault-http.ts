/** The HTTP calls to a vault: their limits, the pauses that throttling asks for, and paging. */
import { isLinkLocal } from "@strongroom/network";
import { HttpClient, type HttpResponse } from "@strongroom/network/http";
import { asError, sleep } from "@strongroom/runtime";
import { nodeTimers } from "@strongroom/runtime/node";
import type { AccessTokens } from "../tokens/access-token.ts";
import { parseObject } from "../tokens/json-client.ts";
import { type Listed, MAX_SECRETS, VaultError } from "./cloud-vault.ts";

export interface Call {
  readonly method: "GET" | "PATCH" | "POST" | "PUT";
  readonly url: URL;
  readonly body?: string | undefined;
  readonly headers?: Readonly<Record<string, string>>;
  readonly isRepeatable?: boolean;
}

export interface Answer {
  readonly status: number;
  /** The service's name for the error, or "". */
  readonly code: string;
  readonly json: Json;
}

export type Json = Readonly<Record<string, unknown>>;

export interface Dialect {
  /** Names the service in errors. */
  readonly name: string;
  /** Returns the headers that authenticate a call. */
  authorize(call: Call, signal: AbortSignal): Promise<Readonly<Record<string, string>>>;
  /** Learns that the service has refused the credentials. */
  rejected?(): void;
  codeOf(json: Json): unknown;
}

const CALL_LIMIT_MS = 30_000;
const ATTEMPTS = 4;
const FIRST_PAUSE_MS = 500;
const LONGEST_PAUSE_MS = 15_000;
const MAX_RESPONSE_BYTES = 4 * 1024 * 1024;
const MAX_PAGES = 5_000;
const THROTTLED = /^(?:Throttl|TooManyRequests|RequestLimitExceeded)/;
const UNAUTHENTICATED =
  /^(?:UnrecognizedClient|InvalidSignature|ExpiredToken|InvalidClientTokenId|SignatureDoesNotMatch)/;

export const vaultHttp: HttpClient = new HttpClient({ forbids: isLinkLocal });

export class VaultApi {
  readonly #dialect: Dialect;

  constructor(dialect: Dialect) {
    this.#dialect = dialect;
  }

  /** Returns the body of a success. */
  async require(call: Call, signal: AbortSignal): Promise<Json> {
    return this.bodyOf(await this.send(call, signal));
  }

  /** Returns any answer that is about the call. Only a throttled call is repeated, since it has had no effect. */
  async send(call: Call, signal: AbortSignal): Promise<Answer> {
    for (let attempt = 1; ; attempt++) {
      const { status, headers, body } = await this.#exchange(call, signal);
      const json = parseObject(body);
      const code = status === 200 ? "" : textOf(this.#dialect.codeOf(json));
      // Other text of a response could repeat a value.
      const answer = { status, code: /^\w{1,64}$/.test(code) ? code : "", json };
      if (status === 401 || UNAUTHENTICATED.test(code)) {
        this.#dialect.rejected?.();
        throw this.#failure("vault", answer);
      }
      if (status !== 429 && !THROTTLED.test(code)) return answer;
      const pauseMs = Number(headers["retry-after"]) * 1000 || FIRST_PAUSE_MS * 2 ** (attempt - 1);
      if (attempt === ATTEMPTS || pauseMs > LONGEST_PAUSE_MS) throw this.#failure("vault", answer);
      await sleep(nodeTimers, pauseMs, signal);
    }
  }

  /** Throws unless the answer is a success. */
  bodyOf(answer: Answer): Json {
    if (answer.status === 200) return answer.json;
    throw this.#failure("secret", answer);
  }

  /** Returns a member that a success must have. */
  text(value: unknown): string {
    if (typeof value === "string") return value;
    throw new VaultError("secret", `the server does not answer like ${this.#dialect.name}: check the endpoint`);
  }

  async #exchange(call: Call, outer: AbortSignal): Promise<HttpResponse> {
    const signal = AbortSignal.any([outer, AbortSignal.timeout(CALL_LIMIT_MS)]);
    try {
      const headers = { "content-type": "application/json", ...(await this.#dialect.authorize(call, signal)) };
      const limits = { followsRedirects: false, maxResponseBytes: MAX_RESPONSE_BYTES, signal };
      return await vaultHttp.send({ ...call, ...limits, headers });
    } catch (error) {
      throw new VaultError("vault", `${this.#dialect.name}: ${asError(error).message}`);
    }
  }

  #failure(scope: VaultError["scope"], { status, code }: Answer): VaultError {
    return new VaultError(scope, `${this.#dialect.name} answered ${status}${code === "" ? "" : ` (${code})`}`);
  }
}

/** The part of a dialect for a service that takes OAuth tokens. */
export function bearer(tokens: AccessTokens): Pick<Dialect, "authorize" | "rejected"> {
  return { authorize: (_call, signal) => tokens.header(signal), rejected: () => tokens.forget() };
}

/** Follows the pages of a listing. `page` gets the position that the last one returned, and "" at first. */
export async function allPages<T = Listed>(
  page: (position: string) => Promise<{ readonly items: readonly T[]; readonly next: unknown }>,
): Promise<readonly T[]> {
  const all: T[] = [];
  const seen = new Set<string>();
  for (let position = ""; !seen.has(position) && seen.size < MAX_PAGES; ) {
    seen.add(position);
    const { items, next } = await page(position);
    for (const item of items) all.push(item);
    if (all.length > MAX_SECRETS)
      throw new VaultError("vault", `the listing has more than ${MAX_SECRETS} entries: choose a longer prefix`);
    position = textOf(next);
    if (position === "") return all;
  }
  throw new VaultError("vault", "the listing does not end");
}

/** The object in a member of a response; an empty one for anything else. */
export function objectOf(value: unknown): Json {
  return typeof value === "object" && value !== null ? (value as Json) : {};
}

export function objectsOf(value: unknown): readonly Json[] {
  return Array.isArray(value) ? value.map(objectOf) : [];
}

export function textOf(value: unknown): string {
  return typeof value === "string" ? value : "";
}
