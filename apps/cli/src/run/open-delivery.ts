/** Connects a delivery with the settings of the command line, and words its errors like those of other commands. */
import { CallError, ClientOptionsError, Delivery, type DeliveryOptions, replyOf } from "@strongroom/delivery";
import { describeNetworkFailure, NetworkError } from "@strongroom/network";
import { HttpClient, type HttpRequest } from "@strongroom/network/http";
import { fromUtf8, StrongroomError } from "@strongroom/runtime";
import { LocalError, RemoteError } from "../errors.ts";
import { type Connection, MAX_TIMER_MS } from "../http/connection.ts";
import { parseBody, ServerApi, TIMEOUT_MS, tlsOf, unreachable } from "../http/server-api.ts";

/** `fallbacks` are further nodes. Each is tried once for a request, unless the connection has retries. */
export function openDelivery(
  connection: Connection,
  fallbacks: readonly URL[],
  options: Omit<DeliveryOptions, "connection">,
): Delivery {
  const { address, namespace, headers = [], timeoutMs = TIMEOUT_MS, retries = 0, proxy } = connection;
  const addresses = [address, ...fallbacks].map(({ href }) => href);
  const withTls = async (request: HttpRequest): Promise<HttpRequest> => {
    try {
      return { ...request, tls: await tlsOf({ ...connection, address: new URL(request.url) }, request.signal) };
    } catch (cause) {
      throw cause instanceof LocalError
        ? cause
        : new NetworkError(describeNetworkFailure(cause), { unsent: true, cause });
    }
  };
  const http = (): Pick<HttpClient, "send" | "open" | "close"> => {
    const client = new HttpClient({ proxyFor: () => proxy });
    return {
      send: async (request) => client.send(await withTls(request)),
      open: async (request) => client.open(await withTls(request)),
      close: () => client.close(),
    };
  };
  const settings = {
    addresses,
    namespace,
    headers: { "user-agent": "strongroom", ...Object.fromEntries(headers) },
    deadlineMs: timeoutMs || MAX_TIMER_MS,
    maxTries: addresses.length * (retries + 1),
  };
  return new Delivery({ ...options, connection: settings }, { http });
}

/** Returns a `RemoteError` or `LocalError` for an error of a delivery. `path` names the secret that was wanted. */
export async function commandError(error: Error, connection: Connection, path?: string): Promise<Error> {
  if (error instanceof LocalError || error instanceof RemoteError || !(error instanceof StrongroomError)) return error;
  if (error instanceof ClientOptionsError) return new LocalError(`Cannot read the secrets: ${error.message}.`);
  const { cause } = error;
  if (cause instanceof LocalError) return cause;
  const node = {
    ...connection,
    address: (error instanceof CallError && URL.parse(error.address)) || connection.address,
  };
  if (cause instanceof NetworkError)
    return unreachable(node, cause.cause instanceof Error ? cause.cause : new Error(cause.reason));
  const reply = replyOf(error);
  if (reply === undefined)
    return new RemoteError(`Cannot read the secrets: ${error.message}.`, error instanceof CallError ? 0 : 200);
  if (path === undefined) return new RemoteError(error.message, reply.status);
  const text = fromUtf8(reply.body);
  return new ServerApi(node).failure({ method: "GET", path }, { status: reply.status, text, json: parseBody(text) });
}
