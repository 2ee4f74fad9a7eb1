/** Requests with JSON to the API of a key service. */
import { HttpClient } from "@strongroom/network/http";
import type { ClientTls } from "@strongroom/network/tls";
import { asError } from "@strongroom/runtime";
import { KeyServiceError, type KeyServiceProblem } from "./errors.ts";

export interface JsonRequest {
  readonly method: "GET" | "POST" | "PUT";
  readonly url: string;
  readonly headers?: Readonly<Record<string, string>>;
  /** Sent as JSON, or as a form if it is `URLSearchParams`. */
  readonly body?: object;
  readonly tls?: ClientTls;
  /** False for a metadata server, which no proxy can reach. */
  readonly usesProxy?: boolean;
}

export interface JsonResponse {
  readonly status: number;
  /** Names are in lower case. */
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>;
  /** An empty object unless the body is a JSON object. */
  readonly json: Readonly<Record<string, unknown>>;
}

export class JsonClient {
  readonly #client: HttpClient;

  constructor(client: HttpClient = new HttpClient()) {
    this.#client = client;
  }

  /**
   * Sends a request. Throws `KeyServiceError` if there is no response. Every call to a key service can be repeated
   * without harm.
   */
  async send({ headers, body, ...request }: JsonRequest, signal: AbortSignal): Promise<JsonResponse> {
    const form = body instanceof URLSearchParams;
    const type = form ? "application/x-www-form-urlencoded" : "application/json";
    try {
      const response = await this.#client.send({
        ...request,
        headers: { Accept: "application/json", ...(body && { "Content-Type": type }), ...headers },
        body: body && (form ? body.toString() : JSON.stringify(body)),
        followsRedirects: false,
        isRepeatable: true,
        signal,
      });
      return { status: response.status, headers: response.headers, json: parseObject(response.body) };
    } catch (cause) {
      const ended = signal.aborted ? ` (${asError(signal.reason).message})` : "";
      throw new KeyServiceError("unreachable", asError(cause).message + ended, { cause });
    }
  }

  close(): void {
    this.#client.close();
  }
}

/** What a response without success means. Services that are overloaded or about to fail answer 429 or 5xx. */
export function problemOf(status: number): KeyServiceProblem {
  if (status === 401 || status === 403) return "denied";
  if (status === 429 || status >= 500) return "unreachable";
  return "wrong_key";
}

export function parseObject(bytes: Uint8Array): Readonly<Record<string, unknown>> {
  try {
    const value: unknown = JSON.parse(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString());
    return typeof value === "object" && value !== null ? (value as Readonly<Record<string, unknown>>) : {};
  } catch {
    return {};
  }
}
