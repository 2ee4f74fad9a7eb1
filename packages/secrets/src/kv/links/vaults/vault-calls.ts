/** The calls of a link's run: their share of its memory, and the limits on what a link keeps of the answers. */
import { boundedWait, isLinkLocal } from "@strongroom/network";
import { HttpClient } from "@strongroom/network/http";
import {
  allPages,
  type Json,
  type ProviderAnswer,
  ProviderApi,
  type ProviderCall,
  type ProviderCredentials,
  ProviderError,
  type ProviderRules,
  textOf,
} from "@strongroom/network/provider";
import { heapBytesOf, type Listed, MAX_SECRETS, type Session, VaultError } from "./cloud-vault.ts";

export interface Call extends ProviderCall {
  /** The response is a page of a listing, and may be larger than that about one secret. */
  readonly isListing?: true;
}

export const MAX_PAGES = 5_000;
const CALL_LIMIT_MS = 30_000;
const MAX_PAGE_BYTES = 4 * 1024 * 1024;
/** A value of 64 KiB takes six times as much if JSON escapes each of its bytes. */
const MAX_SECRET_BYTES = 512 * 1024;
/** A response exists as chunks, as one buffer, and as a text with up to two bytes for each character. */
const BYTES_PER_RESPONSE_BYTE = 4;
/** Names have up to 512 characters in AWS. The ids of Google and Azure also contain a path or a URL. */
const MAX_NAME_LENGTH = 1024;

const http = new HttpClient({ forbids: isLinkLocal });

export class VaultCalls {
  readonly #api: ProviderApi;
  readonly #name: string;

  constructor(name: string, rules: ProviderRules, credentials: ProviderCredentials) {
    this.#api = new ProviderApi({ ...rules, name, credentials, http });
    this.#name = name;
  }

  /** Returns the body of a success. */
  async require(call: Call, session: Session): Promise<Json> {
    return this.bodyOf(await this.send(call, session));
  }

  /** Returns a success, or a refusal that concerns only this call. */
  async send({ isListing, ...call }: Call, session: Session): Promise<ProviderAnswer> {
    let drawn = 0;
    const onBytes = (bytes: number): void => {
      session.memory.draw(bytes * BYTES_PER_RESPONSE_BYTE);
      drawn += bytes * BYTES_PER_RESPONSE_BYTE;
    };
    const maxResponseBytes = isListing ? MAX_PAGE_BYTES : MAX_SECRET_BYTES;
    const { signal } = boundedWait(session.signal, CALL_LIMIT_MS);
    try {
      const answer = await this.#api.send({ ...call, maxResponseBytes, onBytes, admit: () => session.admit() }, signal);
      const isDenial = answer.status === 403 || answer.code.startsWith("AccessDenied");
      if (answer.refusal?.kind !== "rejected" || isDenial) return answer;
      throw this.#api.failure(answer);
    } catch (error) {
      const mayConcernOne = error instanceof ProviderError && error.failure.kind === "temporary" && !error.retryAfterMs;
      throw mayConcernOne ? new VaultError(error.message) : error;
    } finally {
      session.memory.give(drawn);
    }
  }

  /** Throws unless the answer is a success. */
  bodyOf(answer: ProviderAnswer): Json {
    if (answer.status === 200) return answer.json;
    throw new VaultError(this.#api.failure(answer).message);
  }

  /** Returns a member that a success must have. */
  text(value: unknown): string {
    if (typeof value === "string") return value;
    throw new VaultError(`the server does not answer like ${this.#name}: check the endpoint`);
  }

  /** Returns a name, an id or a tag that a success must have. Links keep these, so their length is limited. */
  name(value: unknown): string {
    const text = this.text(value);
    if (text.length <= MAX_NAME_LENGTH) return text;
    throw new VaultError(`${this.#name} answered with a name of over ${MAX_NAME_LENGTH} characters`);
  }
}

/** Collects the secrets of all pages, and counts them in the session's memory. The first position is "". */
export function allSecrets(
  { memory }: Session,
  page: (position: string) => Promise<{ readonly items: readonly Listed[]; readonly next: unknown }>,
): Promise<readonly Listed[]> {
  let count = 0;
  const counted = async (position: string) => {
    const { items, next } = await page(position);
    count += items.length;
    if (count > MAX_SECRETS)
      throw new VaultError(`the listing has more than ${MAX_SECRETS} entries: choose a longer prefix`);
    for (const { name, stamp } of items) memory.draw(heapBytesOf(name, stamp));
    // A part of a longer text would keep all of it in memory.
    return {
      items: items.map(({ name, stamp }) => ({ name: Buffer.from(name).toString(), stamp })),
      next: textOf(next),
    };
  };
  return allPages("", counted, MAX_PAGES);
}
