/** The settings and messages of the HTTP transport. */
import type { IncomingMessage } from "node:http";
import type { Readable } from "node:stream";
import type { HttpResponse } from "@strongroom/network/http";
import type { ClientTls } from "@strongroom/network/tls";

/** The way to a cluster's HTTP API. Nothing is taken from the environment. */
export interface HttpConnection {
  /** The URLs of the nodes or of a load balancer, at least one. Requests fail over between them. */
  readonly addresses: readonly string[];
  readonly namespace?: string | undefined;
  /** The trusted CAs in PEM. Default: those of the system. A function is called for each request. */
  readonly caCert?: string | (() => string) | undefined;
  /** The client certificate in PEM. */
  readonly clientCert?: string | (() => string) | undefined;
  readonly clientKey?: string | (() => string) | undefined;
  /** The name that the server's certificate must have. Default: the host of the address. */
  readonly serverName?: string | undefined;
  readonly skipVerify?: boolean | undefined;
  /** Replaces the TLS settings above. It is called for each attempt. */
  readonly tls?: ((url: URL, signal: AbortSignal) => ClientTls | Promise<ClientTls>) | undefined;
  /** Headers for every request, such as those that a proxy needs. */
  readonly headers?: Readonly<Record<string, string>> | undefined;
  /** The time limit of a request, including its retries. The time of a slow route is added. Default: 10 s. */
  readonly deadlineMs?: number | undefined;
  /** The most attempts of a request, on all given nodes together. Each learned member adds one. Default: as many as fit into its time. */
  readonly maxTries?: number | undefined;
  /** The limits of the first and of the longest pause after all nodes have failed. */
  readonly backoff?: { readonly firstDelayMs: number; readonly maxDelayMs: number } | undefined;
  /** Begins with the first address. By default each client has its own order, which spreads the load. */
  readonly inOrder?: boolean | undefined;
  /** A request fails rather than wait longer for a node that has sent `Retry-After`. */
  readonly retryAfterMsMax?: number | undefined;
}

export interface RawRequest {
  readonly method: string;
  /** The encoded path and query, such as `/v1/secret/data/app?version=2`. */
  readonly target: string;
  /** The names are in lower case. The connection's namespace is added unless `x-vault-namespace` is given. */
  readonly headers?: Readonly<Record<string, string>> | undefined;
  readonly body?: Uint8Array | string | undefined;
  /** Replaces `body` by a stream of any length, opened for each attempt. */
  readonly upload?: (() => Readable) | undefined;
}

export type RawReply = HttpResponse;

/** The body of an error is complete. That of a success is a stream, which the caller must read or destroy. */
export type OpenReply = { readonly address: string } & (
  | RawReply
  | (Omit<RawReply, "body"> & { readonly message: IncomingMessage })
);
