/** The client of a transfer. It sends at most a certain number of requests a second, since the server has other work. */
import { type Api, type ApiRequest, type ApiResponse, apiPath, RemoteError } from "@strongroom/client/commands";
import { sleep } from "@strongroom/runtime";
import { nodeClock, nodeTimers } from "@strongroom/runtime/node";
import { RefusedError } from "./failures.ts";

interface Server {
  readonly address: string;
  readonly namespace: string | undefined;
  /** Follows a refusal with status 403. */
  readonly tokenAdvice: string;
  /** Requests a second; 0 for no limit. */
  readonly rate: number;
}

export class PacedApi implements Api {
  readonly address: string;
  /** True if the requests go to a namespace below the root. */
  readonly inNamespace: boolean;
  /** "" for the root. */
  readonly namespace: string;
  readonly #api: Api;
  readonly #server: Server;
  #nextMs = 0;

  constructor(api: Api, server: Server) {
    this.#api = api;
    this.#server = server;
    this.address = server.address;
    this.namespace = apiPath(server.namespace ?? "").replace(/^root$/, "");
    this.inNamespace = this.namespace !== "";
  }

  async send(request: ApiRequest): Promise<ApiResponse> {
    await this.#awaitTurn();
    return this.#api.send(request);
  }

  /** Throws `RefusedError` for an error of the server. */
  async call(request: ApiRequest, accepted?: readonly number[]): Promise<ApiResponse> {
    await this.#awaitTurn();
    return this.#api.call(request, accepted).catch((error: unknown) => {
      throw error instanceof RemoteError && error.refusal
        ? new RefusedError(error, this.reasonOf(request, error))
        : error;
    });
  }

  /** Describes a refusal in one line. */
  reasonOf({ method, path }: ApiRequest, { status, refusal }: Pick<ApiResponse, "status" | "refusal">): string {
    // Vault begins a list of errors with their number.
    const words = (refusal?.errors ?? []).join(" ").replace(/^\d+ errors? occurred:/, "");
    const reason = words.replace(/\t\* /g, "").replace(/\s+/g, " ").trim() || `status ${status}`;
    return status === 403 ? `${method} ${path}: ${reason}. ${this.#server.tokenAdvice}` : reason;
  }

  async #awaitTurn(): Promise<void> {
    const { rate } = this.#server;
    const nowMs = nodeClock.monotonicMs();
    const startMs = Math.max(nowMs, this.#nextMs);
    this.#nextMs = startMs + (rate === 0 ? 0 : 1000 / rate);
    if (startMs > nowMs) await sleep(nodeTimers, startMs - nowMs);
  }
}
