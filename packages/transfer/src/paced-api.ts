/** The client of a transfer. It sends at most a certain number of requests a second, since the server has other work. */
import { type Api, type ApiRequest, type ApiResponse, apiPath, RemoteError } from "@strongroom/client/commands";
import { nodeClock, nodeTimers } from "@strongroom/runtime/node";
import { RefusedError } from "./failures.ts";
import { Pace } from "./pace.ts";

const TOO_MANY_REQUESTS = 429;
const OPEN_TO_ALL_TOKENS = { method: "GET", path: "sys/internal/ui/mounts" } as const;

interface Server {
  readonly address: string;
  readonly namespace: string | undefined;
  /** Follows a refusal with status 403. */
  readonly tokenAdvice: string;
  /** A refusal ends the work if the token is no longer valid. Otherwise it would count against each further object. */
  readonly endsWithToken?: boolean;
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
  readonly #pace: Pace;
  #isStrongroom: Promise<boolean> | undefined;

  constructor(api: Api, server: Server, pace: Pace = new Pace(server.rate, { clock: nodeClock, timers: nodeTimers })) {
    this.#pace = pace;
    this.#api = api;
    this.#server = server;
    this.address = server.address;
    this.namespace = apiPath(server.namespace ?? "").replace(/^root$/, "");
    this.inNamespace = this.namespace !== "";
  }

  send(request: ApiRequest): Promise<ApiResponse> {
    return this.#paced(() => this.#api.send({ ...request, isPaced: true }));
  }

  /** Throws `RefusedError` for an error of the server. */
  call(request: ApiRequest, accepted: readonly number[] = []): Promise<ApiResponse> {
    const send = (): Promise<ApiResponse> =>
      this.#api.call({ ...request, isPaced: true }, accepted).catch((error: unknown) => {
        if (!(error instanceof RemoteError) || error.status !== TOO_MANY_REQUESTS) throw error;
        return { status: error.status, refusal: error.refusal, text: "", json: undefined };
      });
    return this.#paced(send).catch(async (error: unknown) => {
      if (!(error instanceof RemoteError && error.refusal)) throw error;
      if (error.status === 403 && this.#server.endsWithToken && (await this.send(OPEN_TO_ALL_TOKENS)).status === 403) {
        const problem = `${this.address} does not accept the token, which may have expired.`;
        throw new RemoteError(`${problem} ${this.#server.tokenAdvice} Then repeat the command.`, 0);
      }
      throw new RefusedError(error, this.reasonOf(request, error));
    });
  }

  /** Works like `call`, but does not repeat a request that the server refuses for its rate. Throws `RemoteError`. */
  async callOnce(request: ApiRequest): Promise<ApiResponse> {
    await this.#pace.awaitTurn();
    return this.#api.call({ ...request, isPaced: true });
  }

  /** False for Vault and OpenBao. */
  isStrongroom(): Promise<boolean> {
    this.#isStrongroom ??= this.send({ method: "GET", path: "sys/seal-status" }).then(
      ({ json }) => json?.["strongroom_version"] !== undefined,
    );
    return this.#isStrongroom;
  }

  /** Describes a refusal in one line. */
  reasonOf({ method, path }: ApiRequest, { status, refusal }: Pick<ApiResponse, "status" | "refusal">): string {
    // Vault begins a list of errors with their number.
    const words = (refusal?.errors ?? []).join(" ").replace(/^\d+ errors? occurred:/, "");
    const reason = words.replace(/\t\* /g, "").replace(/\s+/g, " ").trim() || `status ${status}`;
    return status === 403 ? `${method} ${path}: ${reason}. ${this.#server.tokenAdvice}` : reason;
  }

  /** Repeats a request while the server refuses it for its rate. */
  async #paced(send: () => Promise<ApiResponse>): Promise<ApiResponse> {
    for (;;) {
      const turn = await this.#pace.awaitTurn();
      const response = await send();
      if (response.status !== TOO_MANY_REQUESTS) {
        this.#pace.accepted();
        return response;
      }
      if (!this.#pace.refused(turn, response.refusal?.retryAfterMs)) {
        const message = `${this.address} has refused all requests for ten minutes with the status 429. Raise its rate limit quota, and repeat the command.`;
        throw new RemoteError(message, 0);
      }
    }
  }
}
