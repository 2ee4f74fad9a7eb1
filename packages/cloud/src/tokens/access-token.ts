/** A bearer token of a cloud, kept until shortly before it expires. */
import type { Clock } from "@strongroom/runtime";
import { KeyServiceError } from "./errors.ts";
import { type JsonResponse, problemOf } from "./json-client.ts";

export interface AccessToken {
  readonly token: string;
  readonly lifetimeSeconds: number;
}

/** Of a token's lifetime, before another one is requested. */
const USED_PART = 0.8;
/** A token stays in memory, and the server that issues it may be a tenant's. */
const MAX_TOKEN_LENGTH = 32 * 1024;

export class AccessTokens {
  readonly #clock: Clock;
  readonly #request: (signal: AbortSignal) => Promise<AccessToken>;
  #current: { readonly token: string; readonly untilMs: number } | undefined;

  constructor(clock: Clock, request: (signal: AbortSignal) => Promise<AccessToken>) {
    this.#clock = clock;
    this.#request = request;
  }

  /** Returns the header with a valid token. Throws `KeyServiceError` if it gets none. */
  async header(signal: AbortSignal): Promise<{ readonly Authorization: string }> {
    const nowMs = this.#clock.monotonicMs();
    if (this.#current === undefined || nowMs >= this.#current.untilMs) {
      const { token, lifetimeSeconds } = await this.#request(signal);
      if (token.length > MAX_TOKEN_LENGTH) {
        throw new KeyServiceError("denied", `the access token has more than ${MAX_TOKEN_LENGTH} characters`);
      }
      this.#current = { token, untilMs: nowMs + 1000 * lifetimeSeconds * USED_PART };
    }
    return { Authorization: `Bearer ${this.#current.token}` };
  }

  /** Call it when the service rejects the token. */
  forget(): void {
    this.#current = undefined;
  }
}

/** The token in the response of an OAuth 2 token endpoint (RFC 6749 §5). Throws `KeyServiceError`. */
export function readTokenResponse(response: Pick<JsonResponse, "status" | "json">): AccessToken {
  const { access_token: token, expires_in: lifetime } = response.json;
  if (typeof token === "string") return { token, lifetimeSeconds: Number(lifetime ?? 0) };
  throw tokenRefusal(response);
}

export function tokenRefusal({ status, json }: Pick<JsonResponse, "status" | "json">): KeyServiceError {
  const { error, error_description: description } = json;
  const reason = [error, description].filter((text) => typeof text === "string").join(": ");
  const problem = status >= 500 || status === 429 ? problemOf(status) : "denied";
  return new KeyServiceError(problem, `no access token: ${status} ${reason.slice(0, 200)}`);
}
