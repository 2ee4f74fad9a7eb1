/**
 * Determines the client of a request that came through a proxy. `X-Forwarded-For` is trusted only from known proxies,
 * since any client can send it. The rules and defaults are Vault's.
 */
import { isIP } from "node:net";
import { assert, Networks } from "@strongroom/runtime";
import { clientAddress } from "./client-address.ts";
import { forwardedCertificates } from "./forwarded-certificates.ts";

export interface ForwardedForOptions {
  /** Addresses and networks of proxies; at least one. */
  readonly authorized: readonly string[];
  /** Number of addresses at the end of the header that belong to proxies. */
  readonly hopSkips: number;
  /** Refuses requests with the header from other addresses instead of ignoring it. */
  readonly rejectNotAuthorized: boolean;
  /** Refuses requests without the header. */
  readonly rejectNotPresent: boolean;
  /** The header, in lower case, in which proxies send the certificate of their client. */
  readonly clientCertHeader?: string | undefined;
}

/** The client's address, or the reason why the request is refused. */
export type ForwardedClient = { readonly address: string } | { readonly refusal: string };

export class ForwardedFor {
  readonly #options: ForwardedForOptions;
  readonly #authorized: Networks;

  constructor(options: ForwardedForOptions) {
    const authorized = Networks.parse(options.authorized);
    assert(authorized !== undefined && options.authorized.length > 0, "proxies are given as addresses and networks");
    this.#options = options;
    this.#authorized = authorized;
  }

  /** True if connections from this address come from a proxy. */
  isProxy(address: string): boolean {
    return this.#authorized.admit(address);
  }

  /**
   * The certificates of a proxy's client; undefined unless `peer` is a proxy that sends them. The proxy's own certificate
   * then never counts, or all its clients could log in with it.
   */
  certificates(peer: string, header: (name: string) => readonly string[]): readonly Uint8Array[] | undefined {
    const { clientCertHeader } = this.#options;
    return clientCertHeader && this.isProxy(peer) ? forwardedCertificates(header(clientCertHeader)) : undefined;
  }

  /** Determines the client. `headers` are the values of all `X-Forwarded-For` headers, in order. */
  client(peer: string, headers: readonly string[]): ForwardedClient {
    const { hopSkips, rejectNotAuthorized, rejectNotPresent } = this.#options;
    if (headers.length === 0) {
      return rejectNotPresent ? { refusal: "the request has no X-Forwarded-For header" } : { address: peer };
    }
    if (!this.isProxy(peer)) {
      return rejectNotAuthorized ? { refusal: "X-Forwarded-For is not accepted from this address" } : { address: peer };
    }
    const hops = headers.flatMap((header) => header.split(",")).map((hop) => hop.trim());
    const hop = hops.at(-1 - hopSkips);
    if (hop === undefined) {
      return { refusal: `X-Forwarded-For has ${hops.length} addresses, and ${hopSkips} are to be skipped` };
    }
    const address = withoutPort(hop);
    return isIP(address) === 0
      ? { refusal: "X-Forwarded-For does not name an IP address" }
      : { address: clientAddress(address) };
  }
}

/** Removes the client's port and the brackets around IPv6, which some proxies add. */
function withoutPort(hop: string): string {
  const match = /^\[([^\]]+)\](?::\d+)?$|^(\d+\.\d+\.\d+\.\d+):\d+$/.exec(hop);
  return match?.[1] ?? match?.[2] ?? hop;
}
