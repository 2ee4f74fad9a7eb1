/** The client of a transfer. It sends at most a certain number of requests a second, since the server has other work. */
import { nodeClock } from "@strongroom/runtime/node";
import { DEFAULT_ADVICE } from "../http/advice.ts";
import { apiPath } from "../http/api-path.ts";
import type { Connection } from "../http/connection.ts";
import { type ApiRequest, type ApiResponse, ServerApi } from "../http/server-api.ts";
import { pause } from "../wait.ts";
import { RefusedError } from "./failures.ts";

/** A long transfer survives an election and a short outage. */
const RETRIES = 10;

export class PacedApi extends ServerApi {
  readonly address: string;
  /** True if the requests go to a namespace below the root. */
  readonly inNamespace: boolean;
  /** "" for the root. */
  readonly namespace: string;
  readonly #tokenAdvice: string;
  readonly #intervalMs: number;
  #nextMs = 0;

  /** `rate`: requests a second; 0 for no limit. */
  constructor(connection: Connection, rate: number) {
    super({ ...connection, retries: connection.retries ?? RETRIES, keepAlive: true, wrapTtl: undefined });
    this.address = connection.address.href;
    this.namespace = apiPath(connection.namespace ?? "").replace(/^root$/, "");
    this.inNamespace = this.namespace !== "";
    this.#tokenAdvice = (connection.advice ?? DEFAULT_ADVICE).token;
    this.#intervalMs = rate === 0 ? 0 : 1000 / rate;
  }

  override async send(request: ApiRequest): Promise<ApiResponse> {
    const nowMs = nodeClock.monotonicMs();
    const startMs = Math.max(nowMs, this.#nextMs);
    this.#nextMs = startMs + this.#intervalMs;
    if (startMs > nowMs) await pause(startMs - nowMs);
    return super.send(request);
  }

  override failure(request: ApiRequest, response: ApiResponse): RefusedError {
    // Vault begins a list of errors with their number.
    const words = [response.json?.errors ?? []]
      .flat()
      .join(" ")
      .replace(/^\d+ errors? occurred:/, "");
    const reason = words.replace(/\t\* /g, "").replace(/\s+/g, " ").trim() || `status ${response.status}`;
    const advised = `${request.method} ${request.path}: ${reason}. ${this.#tokenAdvice}`;
    return new RefusedError(super.failure(request, response), response.status === 403 ? advised : reason);
  }
}
