/**
 * HTTP calls of engines and auth methods: `@strongroom/network` with errors that a client can be shown. It is an entry
 * point of its own, so that importing the contract loads no TLS.
 */
import type { NetworkError } from "@strongroom/network";
import { HttpClient, type HttpRequest, type HttpResponse, parseHttpUrl } from "@strongroom/network/http";
import { LogicalError } from "@strongroom/runtime";

export { type HttpRequest, type HttpResponse, parseHttpUrl } from "@strongroom/network/http";
export type { ProviderApi, ProviderCall } from "@strongroom/network/provider";

/** A `NetworkError` as the error of a request. */
export class HttpCallError extends LogicalError {
  /** The message without the origin. */
  readonly reason: string;
  /** True if the server certainly has not received the request. */
  readonly unsent: boolean;

  constructor(url: URL | undefined, reason: string, { unsent }: { readonly unsent: boolean } = { unsent: false }) {
    super("external_error", url === undefined ? reason : `${url.origin}: ${reason}`);
    this.reason = reason;
    this.unsent = unsent;
  }
}

/** Loads the client for the APIs of providers, for a caller that every node loads. */
export function loadProviders(): Promise<typeof import("@strongroom/network/provider")> {
  return import("@strongroom/network/provider");
}

const client = new HttpClient();

/** Returns the response, whatever its status. Throws `HttpCallError`. */
export function sendHttp(request: HttpRequest): Promise<HttpResponse> {
  return client.send(request).catch((error: NetworkError) => {
    throw new HttpCallError(parseHttpUrl(request.url), error.reason, error);
  });
}
