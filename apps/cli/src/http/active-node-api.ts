/**
 * Client of a Vault or OpenBao that the URL may reach through a standby. A standby forwards most requests, but redirects
 * some, such as those for a snapshot or for the configuration. These go to the active node that `sys/leader` names, with
 * the same checks of TLS.
 */
import { RemoteError } from "../errors.ts";
import type { Connection } from "./connection.ts";
import { type ApiRequest, type ApiResponse, ServerApi } from "./server-api.ts";

const REDIRECT = 307;
/** All nodes may announce one load balancer, which may choose a standby again. */
const ATTEMPTS_MAX = 20;

export class ActiveNodeApi extends ServerApi {
  readonly #connection: Connection;

  constructor(connection: Connection) {
    super(connection);
    this.#connection = connection;
  }

  /** Returns the redirect if the active node cannot be reached. */
  override async send(request: ApiRequest): Promise<ApiResponse> {
    const response = await super.send(request);
    if (response.status !== REDIRECT) return response;
    const answer = await this.#atActiveNode(async (api) => {
      const again = await api.send(request);
      return again.status === REDIRECT ? undefined : again;
    });
    return answer ?? response;
  }

  override async download(request: ApiRequest): Promise<AsyncIterable<Uint8Array>> {
    const bytes =
      (await unlessRedirected(super.download(request))) ??
      (await this.#atActiveNode((api) => unlessRedirected(api.download(request))));
    if (bytes !== undefined) return bytes;
    throw new RemoteError(
      `${this.#connection.address.origin} leads to a standby, and the address that it names for the active node did not answer or has a certificate that is not trusted. Give a URL of the active node.`,
      REDIRECT,
    );
  }

  /** `ask` returns undefined for another redirect. */
  async #atActiveNode<T>(ask: (api: ServerApi) => Promise<T | undefined>): Promise<T | undefined> {
    const { json } = await super.send({ method: "GET", path: "sys/leader", inRoot: true });
    const address = URL.parse(String(json?.["leader_address"]));
    if (address === null || ![this.#connection.address.protocol, "https:"].includes(address.protocol)) return undefined;
    // Each attempt needs a new connection, since a load balancer chooses once for each.
    const { keepAlive: _, ...connection } = this.#connection;
    const api = new ServerApi({ ...connection, address, fallbacks: [], retries: 0 });
    try {
      for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
        const answer = await ask(api);
        if (answer !== undefined) return answer;
      }
    } catch (error) {
      if (!(error instanceof RemoteError) || error.status !== 0) throw error;
    }
    return undefined;
  }
}

function unlessRedirected<T>(answer: Promise<T>): Promise<T | undefined> {
  return answer.catch((error: unknown) => {
    if (error instanceof RemoteError && error.status === REDIRECT) return undefined;
    throw error;
  });
}
