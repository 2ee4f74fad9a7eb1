/** The HTTP calls to a vault: their limits, the pauses that throttling asks for, and paging. */
import { createHash } from "node:crypto";
import { type Json, textOf } from "@strongroom/cloud/providers";
import { type AccessTokens, parseObject } from "@strongroom/cloud/tokens";
import { isLinkLocal } from "@strongroom/network";
import { HttpClient, type HttpResponse } from "@strongroom/network/http";
import { asError, backoffMs, Slots, sleep } from "@strongroom/runtime";
import { nodeRandom, nodeTimers } from "@strongroom/runtime/node";
import { heapBytesOf, type Listed, MAX_SECRETS, type Session, VaultError } from "./cloud-vault.ts";

export interface Call {
  readonly method: "GET" | "PATCH" | "POST" | "PUT";
  readonly url: URL;
  readonly body?: string | undefined;
  readonly headers?: Readonly<Record<string, string>>;
  readonly isRepeatable?: boolean;
  /** The response is a page of a listing, and may be larger than that about one secret. */
  readonly isListing?: true;
}

export interface Answer {
  readonly status: number;
  /** The service's name for the error, or "". */
  readonly code: string;
  /** Empty unless the call has succeeded. */
  readonly json: Json;
}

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
const MAX_PAGE_BYTES = 4 * 1024 * 1024;
/** A value of 64 KiB takes six times as much if JSON escapes each of its bytes. */
const MAX_SECRET_BYTES = 512 * 1024;
/** A response exists as chunks, as one buffer, and as a text with up to two bytes for each character. */
const BYTES_PER_RESPONSE_BYTE = 4;
/** Names have up to 512 characters in AWS. The ids of Google and Azure also contain a path or a URL. */
const MAX_NAME_LENGTH = 1024;
/** A parsed value takes far more memory than its text: 4 MiB of empty objects would take over 100 MiB. */
const MAX_VALUES = 100_000;
const MAX_POSITION_LENGTH = 8192;
const MAX_PAGES = 5_000;
const THROTTLED = /^(?:Throttl|TooManyRequests|RequestLimitExceeded)/;
const UNAUTHENTICATED =
  /^(?:UnrecognizedClient|InvalidSignature|ExpiredToken|InvalidClientTokenId|SignatureDoesNotMatch)/;

/** Parsing cannot pause. So a worker parses large pages one at a time, and first serves others for about as long. */
const largePages = new Slots(1);
const PARSED_BYTES_PER_MS = 64 * 1024;

export const vaultHttp: HttpClient = new HttpClient({ forbids: isLinkLocal });

export class VaultApi {
  readonly #dialect: Dialect;

  constructor(dialect: Dialect) {
    this.#dialect = dialect;
  }

  /** Returns the body of a success. */
  async require(call: Call, session: Session): Promise<Json> {
    return this.bodyOf(await this.send(call, session));
  }

  /** Returns any answer that is about the call. Only a throttled call is repeated, since it has had no effect. */
  async send(call: Call, session: Session): Promise<Answer> {
    for (let attempt = 1; ; attempt++) {
      const { headers, ...answer } = await this.#exchange(call, session);
      const { status, code } = answer;
      if (status === 401 || UNAUTHENTICATED.test(code)) {
        this.#dialect.rejected?.();
        throw this.#failure("vault", answer);
      }
      if (status !== 429 && !THROTTLED.test(code)) return answer;
      const pauseMs =
        Number(headers["retry-after"]) * 1000 ||
        backoffMs({ random: nodeRandom }, { failures: attempt - 1, minMs: FIRST_PAUSE_MS, maxMs: LONGEST_PAUSE_MS });
      if (attempt === ATTEMPTS || pauseMs > LONGEST_PAUSE_MS) throw this.#failure("vault", answer);
      await sleep(nodeTimers, pauseMs, session.signal);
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

  /** Returns a name, an id or a tag that a success must have. Links keep these, so their length is limited. */
  name(value: unknown): string {
    const text = this.text(value);
    if (text.length <= MAX_NAME_LENGTH) return text;
    throw new VaultError("secret", `${this.#dialect.name} answered with a name of over ${MAX_NAME_LENGTH} characters`);
  }

  async #exchange(call: Call, session: Session): Promise<Answer & Pick<HttpResponse, "headers">> {
    const { memory } = session;
    const signal = AbortSignal.any([session.signal, AbortSignal.timeout(CALL_LIMIT_MS)]);
    let drawn = 0;
    let refusal: Error | undefined;
    const onBytes = (bytes: number): void => {
      try {
        memory.draw(bytes * BYTES_PER_RESPONSE_BYTE);
      } catch (error) {
        refusal = asError(error);
        throw error;
      }
      drawn += bytes * BYTES_PER_RESPONSE_BYTE;
    };
    const fail = (error: unknown): never => {
      throw refusal ?? new VaultError("vault", `${this.#dialect.name}: ${asError(error).message}`);
    };
    const headers = {
      "content-type": "application/json",
      ...(await this.#dialect.authorize(call, signal).catch(fail)),
    };
    await session.admit();
    const maxResponseBytes = call.isListing ? MAX_PAGE_BYTES : MAX_SECRET_BYTES;
    try {
      const request = { ...call, headers, followsRedirects: false, maxResponseBytes, onBytes, signal };
      const response = await vaultHttp.send(request).catch(fail);
      const { length } = response.body;
      const parse = () => ({ ...this.#answerOf(response), headers: response.headers });
      if (length <= MAX_SECRET_BYTES) return parse();
      const pauseMs = Math.ceil(length / PARSED_BYTES_PER_MS);
      return await largePages.use(session.signal, () => sleep(nodeTimers, pauseMs, session.signal).then(parse));
    } finally {
      memory.give(drawn);
    }
  }

  #answerOf({ status, body }: HttpResponse): Answer {
    if (hasTooManyValues(body)) {
      throw new VaultError("vault", `${this.#dialect.name} answered with more than ${MAX_VALUES} JSON values`);
    }
    const json = parseObject(body);
    if (status === 200) return { status, code: "", json };
    const code = textOf(this.#dialect.codeOf(json));
    // Other text of a response could repeat a value.
    return { status, code: /^\w{1,64}$/.test(code) ? code : "", json: {} };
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
export async function eachPage(page: (position: string) => Promise<unknown>): Promise<void> {
  const seen = new Set<string>();
  for (let position = ""; !seen.has(digestOf(position)) && seen.size < MAX_PAGES; ) {
    seen.add(digestOf(position));
    position = textOf(await page(position));
    if (position === "") return;
    if (position.length > MAX_POSITION_LENGTH) {
      throw new VaultError("vault", `the listing continues at a position of over ${MAX_POSITION_LENGTH} characters`);
    }
  }
  throw new VaultError("vault", "the listing does not end");
}

/** Collects the secrets of all pages, and counts them in the session's memory. */
export async function allPages(
  { memory }: Session,
  page: (position: string) => Promise<{ readonly items: readonly Listed[]; readonly next: unknown }>,
): Promise<readonly Listed[]> {
  const all: Listed[] = [];
  await eachPage(async (position) => {
    const { items, next } = await page(position);
    if (all.length + items.length > MAX_SECRETS)
      throw new VaultError("vault", `the listing has more than ${MAX_SECRETS} entries: choose a longer prefix`);
    for (const { name, stamp } of items) {
      memory.draw(heapBytesOf(name, stamp));
      // A part of a longer text would keep all of it in memory.
      all.push({ name: Buffer.from(name).toString(), stamp });
    }
    return next;
  });
  return all;
}

/** Counts the characters that can begin a further value. Those inside of texts count too, which no real answer notices. */
function hasTooManyValues(body: Uint8Array): boolean {
  let count = 0;
  for (const byte of Buffer.from(",[{")) {
    for (let at = body.indexOf(byte); at >= 0; at = body.indexOf(byte, at + 1)) if (++count > MAX_VALUES) return true;
  }
  return false;
}

function digestOf(position: string): string {
  return createHash("sha256").update(position).digest("base64");
}
