/** Calls to a provider's JSON API: their limits, the pauses that throttling asks for, and errors that a client may see. */
import { LogicalError } from "@strongroom/logical";
import { HttpCallError } from "@strongroom/logical/http";
import { isLinkLocal, type NetworkError } from "@strongroom/network";
import { HttpClient, type HttpResponse } from "@strongroom/network/http";
import { asError, backoffMs, sleep } from "@strongroom/runtime";
import { nodeClock, nodeRandom, nodeTimers } from "@strongroom/runtime/node";
import { type AccessToken, AccessTokens } from "../../tokens/access-token.ts";
import { parseObject } from "../../tokens/json-client.ts";
import { type Json, objectOf, textOf } from "./json-members.ts";

export interface ProviderCall {
  readonly method: "DELETE" | "GET" | "PATCH" | "POST" | "PUT";
  readonly url: string;
  /** Sent as JSON. */
  readonly body?: object | undefined;
  readonly headers?: Readonly<Record<string, string>> | undefined;
  /** The call may be repeated after a server error. Default: true for GET. */
  readonly isRepeatable?: boolean | undefined;
}

export interface ProviderAnswer extends HttpResponse {
  /** The provider's name for the error, or "". */
  readonly code: string;
  /** The body, which may be an array. It is empty unless the body is JSON. */
  readonly json: Json;
}

export interface Retries {
  readonly count: number;
  readonly firstPauseMs: number;
  /** A call fails at once if the provider asks for a longer pause. */
  readonly longestPauseMs: number;
}

export interface ProviderOptions {
  /** Names the provider in errors. */
  readonly name: string;
  /** Requests the bearer token of the calls. */
  readonly token?: (signal: AbortSignal, http: HttpClient) => Promise<AccessToken>;
  readonly retries?: Retries | undefined;
  /** Default: 1 MiB. */
  readonly maxResponseBytes?: number;
}

const RETRIES: Retries = { count: 3, firstPauseMs: 200, longestPauseMs: 5000 };

/** Each instance has connections of its own, so calls that hang in one mount take none from another. */
export class ProviderApi {
  readonly #options: ProviderOptions;
  readonly #http = new HttpClient({ forbids: isLinkLocal });
  readonly #tokens: AccessTokens | undefined;

  constructor(options: ProviderOptions) {
    const { token } = options;
    this.#options = options;
    this.#tokens = token && new AccessTokens(nodeClock, (signal) => token(signal, this.#http));
  }

  /** Returns the body of a success. Throws `LogicalError`. */
  async require(call: ProviderCall, signal: AbortSignal): Promise<Json> {
    return this.bodyOf(await this.send(call, signal));
  }

  /** Returns the body of a resource, or undefined if the provider has none at `url`. Throws `LogicalError`. */
  async find(url: string, signal: AbortSignal): Promise<Json | undefined> {
    const answer = await this.send({ method: "GET", url }, signal);
    return answer.status === 404 ? undefined : this.bodyOf(answer);
  }

  /** Returns the last answer, whatever its status. Throws `HttpCallError` if there is none. */
  async send(call: ProviderCall, signal: AbortSignal): Promise<ProviderAnswer> {
    const { count, firstPauseMs: minMs, longestPauseMs: maxMs } = this.#options.retries ?? RETRIES;
    const { isRepeatable = call.method === "GET" } = call;
    for (let failures = 0; ; failures++) {
      const answer = await this.#exchange(call, signal);
      const { status, headers } = answer;
      if (status === 401) this.#tokens?.forget();
      // A throttled call has had no effect. GitHub throttles with 403.
      const isThrottled = status === 429 || (status === 403 && headers["retry-after"] !== undefined);
      if (failures >= count || !(isThrottled || (status >= 500 && isRepeatable))) return answer;
      const pauseMs =
        Number(headers["retry-after"]) * 1000 || backoffMs({ random: nodeRandom }, { failures, minMs, maxMs });
      if (pauseMs > maxMs) return answer;
      await sleep(nodeTimers, pauseMs, signal);
      if (signal.aborted) return answer;
    }
  }

  /** Throws the `failure` unless the answer is a success. */
  bodyOf(answer: ProviderAnswer): Json {
    if (answer.status < 300) return answer.json;
    throw this.failure(answer);
  }

  failure({ status, code }: Pick<ProviderAnswer, "code" | "status">): LogicalError {
    const advice = status === 429 ? ": it limits the rate of requests, so try again later" : "";
    return new LogicalError(
      "external_error",
      `${this.#options.name} answered ${status}${code && ` (${code})`}${advice}`,
    );
  }

  async #exchange({ body, ...call }: ProviderCall, signal: AbortSignal): Promise<ProviderAnswer> {
    const { name, maxResponseBytes } = this.#options;
    const bearer = await this.#tokens?.header(signal).catch((error: unknown) => {
      if (error instanceof LogicalError) throw error;
      throw new HttpCallError(undefined, `${name}: ${asError(error).message}`, { unsent: true });
    });
    const headers = {
      accept: "application/json",
      "user-agent": "strongroom",
      ...(body && { "content-type": "application/json" }),
      ...bearer,
      ...call.headers,
    };
    const response = await this.#http
      .send({ ...call, headers, body: body && JSON.stringify(body), followsRedirects: false, maxResponseBytes, signal })
      .catch((error: NetworkError) => {
        throw new HttpCallError(undefined, `${name}: ${error.message}`, error);
      });
    const json = parseObject(response.body);
    return { ...response, json, code: response.status < 300 ? "" : errorCodeOf(json) };
  }
}

/** Reads the member of Google, Azure or Okta. Other text of a response could repeat a credential. */
function errorCodeOf(json: Json): string {
  const { status, code } = objectOf(json["error"]);
  const given = textOf(status) || textOf(code) || textOf(json["errorCode"]);
  return /^\w{1,64}$/.test(given) ? given : "";
}
